// The CPU time and the state of the backtests of 100 deployments with one role: the tuning of each interval,
// and the summary of a day that the metrics get every 5 minutes. Usage: backtest_bench
#include <fmt/format.h>

#include <cmath>
#include <ctime>
#include <exception>
#include <numbers>
#include <vector>

#include "backtest/baselines.hpp"
#include "backtest/tuner.hpp"
#include "core/archive.hpp"
#include "sim/random.hpp"

namespace dynaplan::backtest {

namespace {

constexpr int deployments = 100;
constexpr double whole_day_s = 86'400.0;
constexpr double interval_s = 5.0;
constexpr double summary_every_s = 300.0;

struct TunedRole {
    forecast::Patterns patterns;
    Tuner tuner;
    History history;
};

double cpu_s() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

// A daily wave with 10% of noise.
TunedRole after_a_day(double peak, double& tuning_s) {
    TunedRole role;
    sim::Random random{1};
    const Conditions conditions{
        .startup_s = 120.0, .error_budget = 0.01, .minimum = 1.0, .headroom = 0.1, .usual_margin = 0.08};
    std::vector<double> loads(static_cast<std::size_t>(whole_day_s / interval_s));
    double now = 0.0;
    for (double& load : loads) {
        load = peak * (0.6 - 0.4 * std::cos(2.0 * std::numbers::pi * now / whole_day_s)) *
               (0.9 + 0.2 * random.uniform());
        record(role.history, now, now + interval_s,
               {.missed = 0.0, .gpus = 2.0 * peak, .role = {{}, {load, 2.0 * peak}}},
               {.role = {{}, {.minimum = 1.0, .replica_gpus = 1.0}}});
        now += interval_s;
    }
    const double before = cpu_s();
    for (const double load : loads) {
        role.patterns.add(load, load, interval_s);
        role.tuner.add({now += interval_s, interval_s, load,
                        role.patterns.forecasts(load, load, conditions.startup_s), 2.0 * peak, 0.0},
                       conditions);
    }
    tuning_s += cpu_s() - before;
    return role;
}

void print_figures() {
    double tuning_s = 0.0;
    double baselines_s = 0.0;
    double advice_s = 0.0;
    std::size_t most_bytes = 0;
    for (int i = 0; i < deployments; ++i) {
        TunedRole role = after_a_day(2.0 + i % 40, tuning_s);
        StateWriter state{0, Layout::prefixed};
        state(role.tuner, role.patterns.calendar, role.patterns.cycles, role.patterns.days);
        most_bytes = std::max(most_bytes, state.take().size());
        Series series;
        for (const auto& [index, block] : role.history) series.add(block, Control::planner);
        const double before = cpu_s();
        static_cast<void>(baselines_of(series));
        const double between = cpu_s();
        static_cast<void>(advice_of(series));
        baselines_s += between - before;
        advice_s += cpu_s() - between;
    }
    fmt::print("{} deployments of 2 to 41 replicas, in percent of a core:\n", deployments);
    fmt::print("tuning {:.3f}, baselines {:.2f}, advice {:.2f}; at most {} KB of state each\n",
               100.0 * tuning_s / whole_day_s, 100.0 * baselines_s / summary_every_s,
               100.0 * advice_s / summary_every_s, most_bytes / 1000);
}

}  // namespace

}  // namespace dynaplan::backtest

int main() try {
    dynaplan::backtest::print_figures();
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "backtest_bench: {}\n", error.what());
    return 1;
}
