// Prometheus' answers: what was read survives writing, what cannot be read is told in one line.
#include <cmath>
#include <string>

#include <nlohmann/json.hpp>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "wire/metrics/metric_value.hpp"
#include "wire/metrics/prometheus_answer.hpp"

namespace dynaplan::fuzz {

namespace {

using nlohmann::json;

json value_text(double value) {
    if (std::isnan(value)) return "NaN";
    if (std::isinf(value)) return value > 0.0 ? "+Inf" : "-Inf";
    return value;  // a number is as good as its text
}

std::string written(const wire::PrometheusAnswer& answer) {
    json result = json::array();
    for (const wire::PrometheusSeries& series : answer.series) {
        json labels = json::object();
        for (const auto& [name, text] : series.labels) labels[name] = text;
        result.push_back({{"metric", labels}, {"value", {series.at, value_text(series.value)}}});
    }
    return json{{"data", {{"result", result}}}}.dump();
}

bool same(double a, double b) { return a == b || (std::isnan(a) && std::isnan(b)); }

}  // namespace

std::string try_prometheus(std::string_view bytes) {
    const auto answer = wire::parse_prometheus_answer(bytes);
    if (!answer) return one_line_problem(answer.error().message);
    if (!answer->refusal.empty()) {
        if (std::string problem = one_line_problem(answer->refusal); !problem.empty()) return problem;
    }
    for (const std::string& warning : answer->warnings) {
        if (std::string problem = one_line_problem(warning); !problem.empty()) return problem;
    }
    const auto again = wire::parse_prometheus_answer(written(*answer));
    if (!again || again->malformed != 0 || again->repeated != answer->repeated ||
        again->series.size() != answer->series.size()) {
        return "what was read does not survive writing";
    }
    for (std::size_t i = 0; i < answer->series.size(); ++i) {
        const wire::PrometheusSeries& a = answer->series[i];
        const wire::PrometheusSeries& b = again->series[i];
        if (a.labels != b.labels || a.at != b.at || !same(a.value, b.value)) return "a series changes";
    }
    return "";
}

}  // namespace dynaplan::fuzz
