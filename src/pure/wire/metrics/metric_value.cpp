#include "wire/metrics/metric_value.hpp"

#include <charconv>
#include <limits>

namespace dynaplan::wire {

namespace {

// std::from_chars knows more words than Prometheus does ("nan(1)"), and no leading plus.
bool is_plain_number(std::string_view text) {
    return !text.empty() && text.find_first_not_of("0123456789.eE+-") == std::string_view::npos;
}

}  // namespace

std::optional<double> parse_metric_value(std::string_view text) {
    constexpr double infinity = std::numeric_limits<double>::infinity();
    if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
    if (text == "+Inf" || text == "Inf") return infinity;
    if (text == "-Inf") return -infinity;
    if (text.starts_with('+')) {
        text.remove_prefix(1);
        if (text.starts_with('-')) return std::nullopt;
    }
    if (!is_plain_number(text)) return std::nullopt;
    double value = 0.0;
    const char* end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, value);
    if (error != std::errc{} || stopped != end) return std::nullopt;
    return value;
}

}  // namespace dynaplan::wire
