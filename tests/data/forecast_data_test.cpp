// The quantiles of the default predictor on recorded traffic.
#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "app/input/traffic_history.hpp"
#include "data_files.hpp"
#include "forecast/backtest.hpp"

namespace dynaplan::forecast_data_test {

namespace {

std::vector<double> requests_per_window(const std::string& trace, Seconds interval) {
    const auto history =
        app::read_traffic_history((data::folder() / "traces" / trace).string(), interval, {});
    std::vector<double> values;
    if (history) {
        for (const Traffic& t : history->traffic.windows) values.push_back(t.num_req);
    }
    return values;
}

// As `dynaplan forecast` does it: one window ahead, the first quarter only learnt from.
forecast::BacktestScore score_of(LoadPredictor predictor, const std::vector<double>& values,
                                 Seconds interval) {
    PlannerConfig config = config_of(Preset::dynaplan);
    config.load_predictor = predictor;
    config.throughput_adjustment_interval = interval;
    config.policy.forecast_study = ForecastStudy::when_asked;
    const auto make = [&config](forecast::Studies) { return forecast::make_predictor(config); };
    forecast::Backtest test{values, make, {.first = std::ssize(values) / 4}};
    while (!test.done()) test.step();
    return test.score();
}

}  // namespace

TEST_CASE("data: the P90 forecast of the default predictor holds about nine times in ten") {
    struct Recording {
        std::string trace;
        Seconds interval;
    };
    for (const Recording& r : {Recording{"servegen/language_m-large_aggregate_10min.csv", Seconds{600.0}},
                               {"servegen/language_m-mid_aggregate_10min.csv", Seconds{600.0}},
                               {"azure_llm_2023_conv.csv", Seconds{5.0}},
                               {"mooncake_conversation_trace.jsonl", Seconds{5.0}},
                               {"ragpulse_first5days.jsonl", Seconds{600.0}}}) {
        CAPTURE(r.trace);
        const std::vector<double> values = requests_per_window(r.trace, r.interval);
        REQUIRE(values.size() > 400);
        const forecast::BacktestScore chosen = score_of(PlannerConfig{}.load_predictor, values, r.interval);
        CHECK(chosen.evaluated >= 300);
        CHECK(chosen.coverage > 0.85);
        CHECK(chosen.coverage < 0.95);
    }
}

}  // namespace dynaplan::forecast_data_test
