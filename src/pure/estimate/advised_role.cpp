#include "estimate/advised_role.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "backtest/advice.hpp"

namespace dynaplan::estimate {

AdvisedRole advise_role(const RoleModel& model, std::span<const std::size_t> steps,
                        const AdviceTerms& terms) {
    constexpr double least_curable_share = 0.5;            // of the error budget
    const double unit = terms.hidden_limit.value_or(1.0);  // of the shadow's load
    const double saturation = terms.hidden_limit ? 1.0 : model.load.saturation;
    std::vector<double> load = model.load.load;
    for (double& replicas : load) replicas /= unit;
    const std::vector<double> headroom = model.load.headroom(terms.slo_attainment);
    backtest::Series series{
        .points = {}, .attainment = terms.slo_attainment / 100.0, .startup_s = terms.startup_s};
    series.points.reserve(steps.size());
    std::size_t last = steps.front();
    for (const std::size_t i : steps) {
        backtest::Series::Point point{.step = {.seconds = terms.step_s}, .role = {}};
        point.gap_s = i > last ? static_cast<double>(i - last - 1) * terms.step_s : 0.0;
        point.step.role.decode.load = load[i];
        point.role.decode = {.minimum = terms.min_replicas,
                             .maximum = terms.max_replicas,
                             .replica_gpus = 1.0,
                             .headroom = headroom[i]};
        // The planner decides many times within a step, when it has seen half of it on average.
        point.first_load.decode = std::midpoint(load[std::exchange(last, i)], load[i]);
        series.points.push_back(point);
    }
    const double incurable = model.incurable();
    const double budget = series.error_budget();
    backtest::Course course{series, Role::decode, 1.0};
    for (backtest::Moment& moment : course.moments) moment.demand /= saturation;
    backtest::ShadowRun run = backtest::run_default_policy(
        course, std::max(budget - incurable, least_curable_share * budget),
        [&](double utilization) { return std::max(0.0, model.late.at(unit * utilization) - incurable); });
    return {std::move(run.replicas), (1.0 - incurable) * (1.0 - run.missed)};
}

double scaled_replicas(const RoleModel& model, const AdvisedRole& advised, std::span<const std::size_t> steps,
                       double factor, double least, double most) {
    constexpr double rounding = 0.5;       // replicas that are there only because they are whole
    constexpr double usual_reserve = 1.3;  // the replicas that a load asks for, over that load
    double sum = 0.0;
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const double replicas = advised.replicas[i];
        const double planned = replicas > least
                                   ? replicas - rounding
                                   : std::min(replicas - rounding, usual_reserve * model.load.load[steps[i]]);
        sum += std::clamp(factor * planned + rounding, least, std::max(least, most));
    }
    return sum;
}

}  // namespace dynaplan::estimate
