// The parsers behind Prometheus history: results are within their bounds, and errors are one line.
#include <string>

#include <nlohmann/json.hpp>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/metrics/prometheus_range.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::fuzz {

namespace {

std::string try_range_answer(std::string_view bytes) {
    using nlohmann::json;
    const auto answer = wire::parse_prometheus_range(bytes);
    if (!answer) return one_line_problem(answer.error().message);
    for (const std::string& warning : answer->warnings) {
        if (std::string problem = one_line_problem(warning); !problem.empty()) return problem;
    }
    json result = json::array();
    for (const wire::RangeSeries& series : answer->series) {
        json values = json::array();
        for (const wire::RangePoint& point : series.points)
            values.push_back(json::array({point.at, json(point.value).dump()}));
        result.push_back({{"metric", series.labels}, {"values", values}});
    }
    const auto again =
        wire::parse_prometheus_range(json{{"status", "success"}, {"data", {{"result", result}}}}.dump());
    return again && again->series == answer->series ? "" : "the series change when written and parsed again";
}

std::string try_history_period(std::string_view text) {
    const auto period = wire::parse_history_period(text, 1'800'000'000);
    if (!period) return one_line_problem(period.error().message);
    const auto length = period->end - period->start;
    return length >= wire::HistoryPeriod::min_seconds && length <= wire::HistoryPeriod::max_seconds
               ? ""
               : "the period is out of bounds";
}

std::string try_label_selector(std::string_view text) {
    const auto matchers = wire::parse_label_selector(text);
    if (!matchers) return one_line_problem(matchers.error().message);
    return wire::parse_label_selector(*matchers).value_or("") == *matchers
               ? ""
               : "the matchers change when parsed again";
}

}  // namespace

std::string try_history(std::string_view bytes) {
    return try_range_answer(bytes) + try_history_period(bytes) + try_label_selector(bytes);
}

}  // namespace dynaplan::fuzz
