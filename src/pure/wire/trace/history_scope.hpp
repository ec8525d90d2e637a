// Parses the period and the label selector that choose a part of the history in Prometheus.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace dynaplan::wire {

struct HistoryPeriod {
    static constexpr std::int64_t min_seconds = 60;
    static constexpr std::int64_t max_seconds = std::int64_t{90} * 86'400;

    std::int64_t start = 0;  // Unix seconds
    std::int64_t end = 0;
};

// Accepts DURATION (until `now`), DURATION/END, START/DURATION and START/END.
Result<HistoryPeriod> parse_history_period(std::string_view text, std::int64_t now);

// Returns PromQL matchers without braces. Braces and quotes are optional in `text`.
Result<std::string> parse_label_selector(std::string_view text);

// The seconds of a duration such as 90s, 1h30m or 7d.
std::optional<double> parse_duration(std::string_view text);

}  // namespace dynaplan::wire
