// The backtest against the closed loops that it stands for. tests/score/backtest_table.cpp has many more
// days.
#include <doctest/doctest.h>

#include "backtest/baselines.hpp"
#include "load_series.hpp"

namespace dynaplan::unattended::advice_test {

namespace {

Deployment wandering_day() {
    Deployment d = plain_deployment(1);
    d.shape = Shape::daily;
    d.peak_rate = 120.0;
    d.lowest_share = 0.4;
    d.peak_at_s = 8.0 * hour_s;
    d.wander = 0.1;
    d.wander_memory_s = 200.0;
    d.length_s = 16.0 * hour_s;
    return d;
}

Run run_fixed(Deployment deployment, double replicas) {
    deployment.max_replicas = deployment.min_replicas = std::llround(replicas);
    return run(deployment, {});
}

double attainment_of(const Run& r) {
    double in_time = 0.0;
    double all = 0.0;
    for (const Step& step : r.steps) {
        in_time += step.requests.in_time;
        all += step.requests.eligible;
    }
    return in_time / all;
}

}  // namespace

TEST_CASE("backtest: advice on a fixed fleet has the cost and the attainment of a closed loop") {
    constexpr double ample = 17.0;
    const Deployment day = wandering_day();
    const backtest::Series advised = series_of(day, run_fixed(day, ample));
    const backtest::Alternative advice = backtest::advice_of(advised);
    const Run closed = run(day, {});
    double replicas = 0.0;
    for (const Step& step : closed.steps)
        replicas += step.role.decode.target / static_cast<double>(closed.steps.size());
    CHECK(ample + advice.more_gpu_s / advised.seconds() == doctest::Approx(replicas).epsilon(0.1).scale(0.0));
    CHECK(std::abs(advice.attainment - attainment_of(closed)) < 0.01);
}

TEST_CASE("backtest: its fixed fleet reaches the setting, and two replicas fewer do not") {
    const Deployment day = wandering_day();
    const double replicas =
        backtest::baselines_of(series_of(day, run(day, {}))).fixed_replicas.decode.value_or(0.0);
    CHECK(attainment_of(run_fixed(day, replicas)) >= 0.9875);
    CHECK(attainment_of(run_fixed(day, replicas - 2.0)) < 0.9875);
}

}  // namespace dynaplan::unattended::advice_test
