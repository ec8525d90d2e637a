#include "app/watch/sizing_metrics.hpp"

#include <sstream>
#include <string>

#include <doctest/doctest.h>

namespace dynaplan::app::sizing_metrics_test {

namespace {

// The lines of a scrape that are not comments.
std::string sizing_series(const std::optional<DiagnosticsReport>& report) {
    observe::Exposition out;
    add_sizing_metrics(out, report);
    std::istringstream page{out.text()};
    std::string series;
    for (std::string line; std::getline(page, line);) {
        if (!line.starts_with('#')) series += line + '\n';
    }
    return series;
}

}  // namespace

TEST_CASE("sizing metrics: only what a tick has set has a series") {
    CHECK(sizing_series(std::nullopt).empty());
    DiagnosticsReport report;
    report.why.role.prefill.emplace();
    CHECK(sizing_series(report).empty());
    Stages& s = report.why.role.decode.emplace().stages.emplace();
    CHECK(sizing_series(report) == R"(dynaplan_safety_limit{role="decode",limit="serving_replicas"} 0
dynaplan_safety_limit{role="decode",limit="not_zero"} 0
dynaplan_safety_limit{role="decode",limit="growth"} 0
)");
    s.safety = SafetyResult{SafetyLimit::growth, Replicas{40}};
    s.demand.margin = 0.75;
    s.demand.forecast_error = 0.125;
    s.demand.burst_floor = 6.0;
    s.capacity.gain = 3.0;
    s.capacity.learned_limit = 0.5;
    s.trial = TrialResult{Symptom::late_requests, 0.1, Replicas{0}};
    s.baselines = {{Symptom::rejections, 0.125, {}}, {Symptom::queue, 12.0, {}}};
    CHECK(sizing_series(report) == R"(dynaplan_forecast_margin_replicas{role="decode",part="error"} 0.75
dynaplan_forecast_error_ratio{role="decode"} 0.125
dynaplan_burst_floor_replicas{role="decode"} 6
dynaplan_error_budget_gain{role="decode"} 3
dynaplan_learned_limit_ratio{role="decode"} 0.5
dynaplan_trial_replicas{role="decode",symptom="late_requests"} 0
dynaplan_symptom_baseline{role="decode",symptom="rejections"} 0.125
dynaplan_symptom_baseline{role="decode",symptom="queue"} 12
dynaplan_safety_limit{role="decode",limit="serving_replicas"} 0
dynaplan_safety_limit{role="decode",limit="not_zero"} 0
dynaplan_safety_limit{role="decode",limit="growth"} 1
)");
}

}  // namespace dynaplan::app::sizing_metrics_test
