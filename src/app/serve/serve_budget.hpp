// The budget that the deployments of one process share, with its journal and its timer.
//
// The loop's thread. The deployments must outlive this object, and be started after it was opened.
#pragma once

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
    // The budget as the configuration has it now; what cannot be is told in the log.
    void reconfigure(const DeploymentShare&);
    [[nodiscard]] runtime::GpuBudgets budgets() const;
    Result<void> change(const runtime::GpuBudgets&);
    void quiet();
    void finish();

    [[nodiscard]] const runtime::SharedBudget& shared() const { return *shared_; }
    [[nodiscard]] const port::Journal& journal() const;

private:
    Result<void> open_journal(const LoadedDeployments&);
    void arm();

    boost::asio::io_context& io_;
    std::vector<std::unique_ptr<ServedDeployment>>& deployments_;
    ServeClock clock_;
    std::optional<runtime::SharedBudget> shared_;
    port::NullJournal no_journal_;
    std::unique_ptr<observe::JournalFolder> folder_;
    boost::asio::steady_timer wake_;
    std::optional<TimePoint> armed_;
    bool stopping_ = false;
};

}  // namespace dynaplan::app
