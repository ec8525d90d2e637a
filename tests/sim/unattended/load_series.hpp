// The load history that a planner would have kept of a run without pools.
#pragma once

#include "backtest/series.hpp"
#include "run.hpp"

namespace dynaplan::unattended {

inline backtest::Series series_of(const Deployment& deployment, const Run& run, double from_s = 0.0) {
    const PlannerConfig config = deployment.config();
    backtest::Terms terms{config.slo_attainment / 100.0, deployment.startup_s};
    backtest::History history;
    for (auto i = static_cast<std::size_t>(from_s / step_s); i < run.steps.size(); ++i) {
        const Step& step = run.steps[i];
        backtest::Step seen;
        if (const auto attainment = step.role.decode.capacity.attainment) seen.missed = 1.0 - *attainment;
        bool known = true;
        for (const Role role : roles_in(deployment.mode)) {
            const RoleStep& own = step.role[role];
            known = known && own.demand.load;
            seen.role[role] = {own.demand.load.value_or(0.0), own.ready};
            seen.gpus += own.target;
            terms.role[role] = {static_cast<double>(deployment.min_replicas),
                                static_cast<double>(deployment.max_replicas.value_or(INT32_MAX)), 1.0, 0.0,
                                backtest::headroom_of(own.demand.forecast.value_or(0.0),
                                                      own.capacity.utilization.value_or(1.0))};
        }
        const double now_s = step_s * static_cast<double>(i);
        if (known) backtest::record(history, now_s, now_s + step_s, seen, terms);
    }
    backtest::Series series;
    for (const auto& [index, block] : history) series.add(block, backtest::Control::planner);
    return series;
}

}  // namespace dynaplan::unattended
