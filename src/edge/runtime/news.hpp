// What the log says of the running planner: whatever an operator can do something about.
// Each is said once, until it changes. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "port/bus_counts.hpp"
#include "runtime/engine_findings.hpp"
#include "runtime/news_line.hpp"
#include "runtime/pool_log.hpp"
#include "runtime/safety_log.hpp"
#include "runtime/service.hpp"
#include "runtime/trial_log.hpp"

namespace dynaplan::runtime {

class News {
public:
    News(const Service& service, const port::BusCounts& bus) : service_{service}, bus_{bus} {}
    // What has happened since the last call; cheap while that is nothing, as after almost every report.
    [[nodiscard]] std::vector<NewsLine> look();

private:
    [[nodiscard]] RoleName name_of(Role role) const { return {service_.planner().config().mode, role}; }
    void look_at_bus(std::vector<NewsLine>&);
    void look_at_refusals(std::vector<NewsLine>&);
    void look_at_losses(std::vector<NewsLine>&);
    void look_at_interval(std::vector<NewsLine>&);
    void look_at_models(Role, std::vector<NewsLine>&);
    void look_at_silent(Role, std::vector<NewsLine>&);
    void look_at_advisory_mode(std::vector<NewsLine>&);
    void look_at_recommendation(Role, std::vector<NewsLine>&);
    void look_at_target(Role, std::vector<NewsLine>&);
    void look_at_capability(Role, std::vector<NewsLine>&);
    void look_at_sampling(Role, const DemandResult&, std::vector<NewsLine>&);
    void look_at_journal(std::vector<NewsLine>&);

    const Service& service_;
    const port::BusCounts& bus_;
    std::optional<bool> connected_;          // as it was told
    std::optional<TimePoint> connected_at_;  // now, told or not
    bool silence_told_ = false;
    std::set<std::string> logged_refusals_;  // causes
    std::size_t logged_publishers_ = 0;      // of BusCounts::rejected_publishers
    bool logged_gaps_ = false;
    bool logged_journal_drops_ = false;
    bool journal_degraded_ = false;
    PerRole<bool> logged_capability_;
    PerRole<std::set<std::string>> logged_sampling_;
    std::uint64_t stalls_ = 0;
    std::uint64_t windows_ = 0;
    bool advised_ = false;  // on the throughput interval
    PerRole<bool> models_off_;
    TimePoint next_model_check_{};
    struct Silence {  // of workers that joined
        std::optional<TimePoint> since;
        bool told = false;
    };
    PerRole<Silence> silence_;
    std::uint64_t load_ticks_ = 0;
    TimePoint tick_at_{};
    bool advisory_ = false;
    PerRole<std::optional<Replicas>> logged_recommendation_;  // empty: no change is recommended
    PerRole<std::optional<Millis>> logged_unreachable_;       // the target
    PerRole<TrialLog> trial_logs_;
    PerRole<PoolLog> pool_logs_;
    PerRole<SafetyLog> safety_logs_;
    WrongLimitLog wrong_limits_;
};

}  // namespace dynaplan::runtime
