#include "plan/pipeline/batch/deadline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double peak_window_s = 600.0;  // replicas do not follow a shorter change of the load
constexpr double slack_share = 0.1;      // of the time that is left; leases pause, and loads rise
constexpr double least_working_s = 120.0;

}  // namespace

double working_time_s(double left_s, double request_s, double startup_s) {
    constexpr double last_request_factor = 4.0;  // on the mean time of one
    return std::max(least_working_s,
                    (1.0 - slack_share) * left_s - 2.0 * startup_s - last_request_factor * request_s);
}

void DeadlinePlan::measure(double peak, double elapsed_s) {
    measured_s_ = std::min(peak_window_s, measured_s_ + elapsed_s);
    peak_ += (peak - peak_) * std::min(1.0, ratio(elapsed_s, measured_s_));
}

double DeadlinePlan::plan(const BacklogLoad& backlogs, const RoleOutcome& outcome, double usable_share) {
    if (backlogs.planned <= 0.0) {
        need_ = {};
        return 1.0;
    }
    const RoleTick& tick = outcome.facts->tick;
    const Capacity& capacity = outcome.facts->capacity;
    const auto replicas_with = [&](double load) {
        return std::min(capacity.engines_for((peak_ + load) / usable_share) / tick.ranks, most_replicas);
    };
    // Dispatchers must use what they have before they get much more.
    const double wanted = replicas_with(std::min(backlogs.planned, 2.0 * backlogs.running + tick.ranks));
    const auto ordered = static_cast<double>(need_.replicas.count());
    if (wanted > ordered) need_.replicas = Replicas{std::max(1LL, std::llround(wanted))};
    // A scale-down pauses the leases, for which the last minutes have no time.
    if (wanted <= ordered - 1.0 && backlogs.shortest_working_s > peak_window_s)
        need_.replicas = Replicas{std::llround(std::ceil(wanted))};
    need_.replicas = std::min(need_.replicas, outcome.most);

    const auto share_with = [&](Replicas count) {
        const double engines = static_cast<double>(count.count()) * tick.ranks;
        return ratio(std::max(0.0, usable_share * load_within_targets(engines, capacity) - peak_),
                     backlogs.least, 1.0);
    };
    // A backlog that cannot end in time takes no GPU that the load of another model needs.
    const Replicas least{std::llround(replicas_with(backlogs.least))};
    need_.urgent = share_with(outcome.most) >= 1.0 && least >= need_.replicas ? need_.replicas : Replicas{0};
    return share_with(outcome.refused ? outcome.replicas : outcome.most);
}

}  // namespace dynaplan::plan::pipeline
