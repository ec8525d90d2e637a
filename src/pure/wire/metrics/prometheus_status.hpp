// What a server says about a response, in the same words for instant and range queries.
// Only for .cpp files, because it includes nlohmann.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/printable.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/metrics/metric_labels.hpp"

namespace dynaplan::wire {

// One printable line. A long message loses its middle, because servers repeat the query before the cause.
inline std::string server_message(std::string_view text) {
    constexpr std::size_t head = 80;
    constexpr std::size_t tail = 420;
    std::string line = printable(text);
    if (line.size() > head + tail) line.replace(head, line.size() - head - tail, " ... ");
    return printable(line);  // again, because the cut may have split a character
}

// A VictoriaMetrics cluster sets this, and no warning, when it could not read a storage node.
inline bool is_partial_response(const nlohmann::json& body) {
    const auto partial = body.find("isPartial");
    return partial != body.end() && *partial == true;
}

inline std::vector<std::string> server_warnings(const nlohmann::json& body) {
    std::vector<std::string> all;
    if (const auto warnings = body.find("warnings"); warnings != body.end() && warnings->is_array()) {
        for (const nlohmann::json& warning : *warnings) {
            if (warning.is_string()) all.push_back(server_message(warning.get_ref<const std::string&>()));
        }
    }
    return all;
}

// Empty unless the `metric` of a result is an object of strings.
inline std::optional<MetricLabels> result_labels(const nlohmann::json& metric) {
    const auto is_text = [](const nlohmann::json& value) { return value.is_string(); };
    if (!metric.is_object() || !std::all_of(metric.begin(), metric.end(), is_text)) return std::nullopt;
    return metric.get<MetricLabels>();
}

}  // namespace dynaplan::wire
