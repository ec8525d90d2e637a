#include "wire/metrics/metric_value.hpp"

#include <algorithm>
#include <limits>

#include "core/text.hpp"

namespace dynaplan::wire {

namespace {

// std::from_chars knows more words than Prometheus does ("nan(1)"), and no leading plus.
bool is_plain_number(std::string_view text) {
    return !text.empty() && std::ranges::all_of(text, [](char c) {
        return (c >= '0' && c <= '9') || c == '.' || c == 'e' || c == 'E' || c == '+' || c == '-';
    });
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
    return is_plain_number(text) ? parse_exact<double>(text) : std::nullopt;
}

}  // namespace dynaplan::wire
