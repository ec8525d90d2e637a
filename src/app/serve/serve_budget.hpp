// The budget that the deployments of one process share, with its journal and its timer.
//
// The loop's thread. A deployment is started after it was given its seat, and destroyed after it has lost it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "app/config/config_deployments.hpp"
#include "app/serve/serve_clock.hpp"
#include "app/serve/served_deployment.hpp"
#include "core/result.hpp"
#include "observe/journal/journal_folder.hpp"
#include "runtime/shared_budget.hpp"

namespace dynaplan::app {

class ServeBudget {
public:
    ServeBudget(boost::asio::io_context& io, std::vector<std::unique_ptr<ServedDeployment>>& deployments)
        : io_{io}, deployments_{deployments}, wake_{io} {}

    // Fails where the minimums do not fit, or the journal's folder cannot be used.
    Result<void> open(const LoadedDeployments&);
    // After a deployment's planner did something.
    void look(std::size_t deployment);
    // After a reload: the deployments of the list, running or not, and its budget.
    void reconfigure(const std::vector<LoadedConfig>&);
    // After one of them has started or failed to. The budget stays.
    void follow(const std::vector<LoadedConfig>&);
    // The deployment's number in shared().
    [[nodiscard]] std::optional<std::size_t> seat_of(std::string_view name) const;
    [[nodiscard]] runtime::GpuBudgets budgets() const;
    Result<void> change(const runtime::GpuBudgets&);
    void quiet();
    void finish();

    [[nodiscard]] const runtime::SharedBudget& shared() const { return *shared_; }
    [[nodiscard]] const port::Journal& journal() const;

private:
    std::vector<runtime::SharedBudget::Member> connect(const std::vector<LoadedConfig>&);
    void seat(const std::vector<LoadedConfig>&, budget::ArbiterConfig);
    Result<void> open_journal();
    void announce_problems();
    void arm();

    boost::asio::io_context& io_;
    std::vector<std::unique_ptr<ServedDeployment>>& deployments_;
    LoadedConfig first_;  // says where the journal is
    ServeClock clock_;
    std::optional<runtime::SharedBudget> shared_;
    port::NullJournal no_journal_;
    std::unique_ptr<observe::JournalFolder> folder_;
    boost::asio::steady_timer wake_;
    std::optional<TimePoint> armed_;
    std::map<std::string, std::vector<std::string>> announced_;  // by deployment
    std::optional<traffic::Ticker> announcer_;
    bool stopping_ = false;
};

}  // namespace dynaplan::app
