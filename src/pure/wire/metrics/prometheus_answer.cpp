#include "wire/metrics/prometheus_answer.hpp"

#include <cmath>
#include <optional>
#include <set>
#include <utility>

#include "wire/base/json_at_path.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/metrics/metric_value.hpp"
#include "wire/metrics/prometheus_status.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

std::optional<double> value_of(const json& value) {
    if (value.is_number()) return value.get<double>();
    if (!value.is_string()) return std::nullopt;
    return parse_metric_value(value.get_ref<const std::string&>());
}

// {"metric": {label: value, ...}, "value": [<unix time>, "<number>"]}
std::optional<PrometheusSeries> series_of(const json& element) {
    auto labels = result_labels(value_at(element, {"metric"}));
    const auto sample = items_at(element, {"value"});
    if (!labels || sample.size() != 2 || !sample[0].is_number()) return std::nullopt;
    const auto value = value_of(sample[1]);
    if (!value) return std::nullopt;
    return PrometheusSeries{std::move(*labels), sample[0].get<double>(), *value};
}

// What the answer says of its own failure; empty for a success, and where it does not say.
std::string refusal_of(const json& body) {
    const json* status = at_path(body, {"status"});
    if (status == nullptr || *status == "success") return "";
    const std::string type = text_at(body, {"errorType"}).value_or("status is not success");
    const auto message = text_at(body, {"error"});
    return "'" + server_message(message ? type + ": " + *message : type) + "'";
}

}  // namespace

Result<PrometheusAnswer> parse_prometheus_answer(std::string_view text) {
    const json body = json_of(text);
    if (body.is_discarded()) return failure("invalid or truncated JSON response: " + in_quotes(text));
    PrometheusAnswer out;
    out.refusal = refusal_of(body);
    const json* result = at_path(body, {"data", "result"});
    if (result == nullptr || !result->is_array()) {
        return failure(out.refusal.empty() ? "response has no data.result: " + in_quotes(text) : out.refusal);
    }
    std::set<MetricLabels> seen;
    for (const json& element : *result) {
        auto series = series_of(element);
        if (!series) {
            ++out.malformed;
            continue;
        }
        if (!seen.insert(series->labels).second) ++out.repeated;
        out.series.push_back(std::move(*series));
    }
    for (const std::string& warning : server_warnings(body)) out.warnings.push_back("'" + warning + "'");
    out.partial = is_partial_response(body);
    return out;
}

}  // namespace dynaplan::wire
