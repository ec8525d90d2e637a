#include "estimate/earlier_fleet.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "estimate/period_series.hpp"

namespace dynaplan::estimate {

namespace {

// Only the time in which the planner sized the fleet has levels of need.
double scaled_seconds(const ledger::Hour& hour) {
    return std::max(hour.role.prefill.seconds_with_need(), hour.role.decode.seconds_with_need());
}

// Ready or starting, at each point. The history has only the GPUs of all roles, so the roles share those that
// are not ready.
std::vector<double> replicas_held(const backtest::Series& series, Role role) {
    std::vector<double> held;
    held.reserve(series.points.size());
    for (const backtest::Series::Point& point : series.points) {
        double ready_gpus = 0.0;
        double replica_gpus = 0.0;
        for (const Role each : all_roles) {
            ready_gpus += point.step.role[each].ready * point.role[each].replica_gpus;
            replica_gpus += point.role[each].replica_gpus;
        }
        const double starting = replica_gpus > 0.0 ? (point.step.gpus - ready_gpus) / replica_gpus : 0.0;
        held.push_back(std::max(0.0, point.step.role[role].ready + starting));
    }
    return held;
}

std::optional<ledger::RoleBaseline> fit_role(const PeriodSeries& before, Role role) {
    // The planner's estimate of the load drifts, and an autoscaler knows nothing of it.
    constexpr double clearly_less = 0.9;  // of an error
    const std::vector<double> held = replicas_held(before.series(), role);
    const double load_per_token = before.load_per_token(role);
    const auto by_tokens = backtest::fit_rule(before.course(role, 1.0, load_per_token, true), held);
    const auto by_load = backtest::fit_rule(before.course(role, 1.0, load_per_token, false), held);
    if (by_load && (!by_tokens || by_load->error < clearly_less * by_tokens->error))
        return ledger::RoleBaseline{by_load->rule, load_per_token, false};
    if (by_tokens) return ledger::RoleBaseline{by_tokens->rule, load_per_token, true};
    return std::nullopt;
}

}  // namespace

std::optional<std::int64_t> takeover_hour(const ledger::Hours& hours) {
    double scaled_s = 0.0;
    double other_s = 0.0;
    for (const auto& [index, hour] : hours) {
        const double own_s = scaled_seconds(hour);
        scaled_s += own_s;
        other_s += hour.totals.seconds - own_s;
        if (scaled_s >= ledger::hour_s || (own_s > 0.0 && !is_under_a_day(other_s))) return index;
    }
    return std::nullopt;
}

ledger::EarlierFleet earlier_fleet_of(ledger::Hours hours, const backtest::History& history) {
    constexpr std::size_t week_hours = 168;  // earlier, the autoscaler may have had other settings
    while (hours.size() > week_hours + 1) hours.erase(hours.begin());
    const PeriodSeries before{hours, history, backtest::Control::others};
    ledger::EarlierFleet fleet{.seconds = before.series().seconds()};
    if (is_under_a_day(fleet.seconds)) return fleet;
    for (const Role role : all_roles) {
        if (!before.series().has(role)) continue;
        fleet.baseline[role] = fit_role(before, role);
        if (!fleet.baseline[role]) return {.seconds = fleet.seconds};
    }
    return fleet;
}

}  // namespace dynaplan::estimate
