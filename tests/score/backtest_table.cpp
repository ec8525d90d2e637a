// Compares what the backtest says with closed loops on the same requests, for the days of the scoreboard.
// Usage: backtest_table
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <exception>
#include <numeric>
#include <string>
#include <vector>

#include "backtest/baselines.hpp"
#include "score/day.hpp"
#include "score/load.hpp"
#include "sim/unattended/load_series.hpp"

namespace dynaplan::score {

namespace {

struct Estimate {
    double replicas = 0.0;
    double attainment = 0.0;  // in percent
};

Estimate estimate_of(const backtest::Series& series, const backtest::Alternative& alternative) {
    double gpu_s = alternative.more_gpu_s;
    for (const backtest::Series::Point& point : series.points) gpu_s += point.step.gpus * point.step.seconds;
    return {gpu_s / series.seconds(), 100.0 * alternative.attainment};
}

backtest::Series series_of_day(const Day& day) {
    return unattended::series_of(day.deployment, unattended::run(day.deployment, day.disturbances),
                                 day.unscored_s);
}

// The advice is measured on a fleet that is fixed at a size that a cautious operator might choose.
Day with_fixed_fleet(Day day) {
    constexpr double ample_factor = 1.3;
    const double peak = day.deployment.peak_rate / day.deployment.capacity(Role::decode);
    day.deployment.max_replicas = day.deployment.min_replicas = std::llround(ample_factor * peak + 1.0);
    return day;
}

// The smallest that reaches the setting.
double fixed_replicas_of(const Day& day) {
    std::int64_t missing = 0;
    std::int64_t reaching = 2 * with_fixed_fleet(day).deployment.min_replicas;
    while (reaching - missing > 1) {
        const std::int64_t count = std::midpoint(missing, reaching);
        const Figures fixed = run_hpa(day, {.minimum = count, .maximum = count}).figures();
        (fixed.attainment >= day.deployment.slo_attainment ? reaching : missing) = count;
    }
    return static_cast<double>(reaching);
}

double median_of(std::vector<double> values) {
    std::ranges::sort(values);
    return values.at(values.size() / 2);
}

void print_table() {
    constexpr double close_share = 0.05;
    std::vector<double> hpa_ratios;
    std::vector<double> advice_ratios;
    std::vector<double> over_fixed;
    int close = 0;
    fmt::print("| Day | Tuned HPA, true | backtest | Dynaplan, true | advice |\n|---|---|---|---|---|\n");
    for (const auto days : {wandering_days, production_loads, tenant_loads}) {
        for (const Load& load : days()) {
            const Day day = load.day->seeded(1);
            const Figures hpa = run_hpa(day, tune_hpa(day)).figures();
            const Figures policy = load.run(1, 0).figures.value_or(Figures{});
            const backtest::Series own = series_of_day(day);
            backtest::Series advised = series_of_day(with_fixed_fleet(day));
            for (backtest::Series::Point& point : advised.points) {
                point.role.decode.minimum = 1.0;
                point.role.decode.maximum = backtest::RoleTerms{}.maximum;
            }
            const Estimate tuned = estimate_of(own, backtest::baselines_of(own).hpa);
            const Estimate advice = estimate_of(advised, backtest::advice_of(advised));
            if (days == tenant_loads) over_fixed.push_back(policy.cost / fixed_replicas_of(day));
            hpa_ratios.push_back(tuned.replicas / hpa.cost);
            advice_ratios.push_back(advice.replicas / policy.cost);
            close += std::abs(advice_ratios.back() - 1.0) <= close_share &&
                             std::abs(advice.attainment - policy.attainment) <= 1.0
                         ? 1
                         : 0;
            fmt::print(
                "| {} | {:.2f} at {:.1f}% | {:.2f} at {:.1f}% | {:.2f} at {:.1f}% | {:.2f} at {:.1f}% |\n",
                load.name, hpa.cost, hpa.attainment, tuned.replicas, tuned.attainment, policy.cost,
                policy.attainment, advice.replicas, advice.attainment);
        }
    }
    for (const auto& [name, ratios] :
         {std::pair{"tuned HPA", hpa_ratios}, std::pair{"advice", advice_ratios}})
        fmt::print("Replicas of the {} over the true ones: {:.2f} to {:.2f}, median {:.2f}\n", name,
                   std::ranges::min(ratios), std::ranges::max(ratios), median_of(ratios));
    fmt::print("The advice is within 5% and 1 point on {} of {} days\n", close, advice_ratios.size());
    fmt::print("On the tenants, Dynaplan has a median of {:.2f} times the smallest fixed fleet's replicas\n",
               median_of(over_fixed));
}

}  // namespace

}  // namespace dynaplan::score

int main() try {
    dynaplan::score::print_table();
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "backtest_table: {}\n", error.what());
    return 1;
}
