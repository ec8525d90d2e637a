#include "wire/trace/history_scope.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>

#include "core/duration.hpp"
#include "wire/base/cell_text.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::wire {

namespace {

std::optional<double> period_time(std::string_view text) {
    const bool iso = text.size() > 4 && text[4] == '-';
    const auto time = iso ? parse_cell_date(text, false) : parse_cell_number(text, '.');
    return time && *time >= 1e9 && *time < 1e10 ? time : std::nullopt;
}

// Removes a label value from `text`, and returns it as a PromQL string.
std::optional<std::string> take_matcher_value(std::string_view& text) {
    const bool has_quotes = text.starts_with('"') || text.starts_with('\'');
    std::size_t end = std::min(text.find_first_of(", \"'\\{}"), text.size());
    if (has_quotes) {
        for (end = 1; end < text.size() && text[end] != text.front();) end += text[end] == '\\' ? 2U : 1U;
        ++end;
    }
    if (end == 0 || end > text.size()) return std::nullopt;
    const std::string value{text.substr(0, end)};
    text.remove_prefix(end);
    return has_quotes ? value : '"' + value + '"';
}

}  // namespace

std::optional<double> parse_duration(std::string_view text) { return duration_in("s", text); }

Result<HistoryPeriod> parse_history_period(std::string_view text, std::int64_t now) {
    const std::size_t slash = text.find('/');
    const std::string_view left = text.substr(0, slash);
    std::optional<double> start;
    std::optional<double> end = static_cast<double>(now);
    if (slash != std::string_view::npos) {
        const std::string_view right = text.substr(slash + 1);
        start = period_time(left);
        end = period_time(right);
        if (const auto length = parse_duration(right); length && start) end = *start + *length;
    }
    if (const auto length = parse_duration(left); length && end) start = *end - *length;
    if (!start || !end) {
        return failure(in_quotes(text) +
                       " is not a period; use a duration (7d), a duration and its end "
                       "(12h/2026-03-08T18:00:00Z) or START/END (2026-03-01/2026-03-08)");
    }
    const double length = std::floor(*end) - std::floor(*start);
    if (length < static_cast<double>(HistoryPeriod::min_seconds))
        return failure(in_quotes(text) + " must end at least 1 minute after it starts");
    if (length > static_cast<double>(HistoryPeriod::max_seconds))
        return failure(in_quotes(text) + " is longer than the limit of 90 days");
    if (*start >= static_cast<double>(now)) return failure(in_quotes(text) + " starts in the future");
    return HistoryPeriod{static_cast<std::int64_t>(*start), static_cast<std::int64_t>(*end)};
}

Result<std::string> parse_label_selector(std::string_view text) {
    const std::string invalid =
        in_quotes(text) +
        R"( is not a list of label matchers such as model_name="llama",namespace=~"prod.*")";
    if (text.starts_with('{') && text.ends_with('}')) text = text.substr(1, text.size() - 2);
    std::string matchers;
    for (take_run(text, " "); !text.empty();) {
        const auto name = take_run(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789");
        take_run(text, " ");
        const auto relation = take_run(text, "=!~");
        take_run(text, " ");
        const auto value = take_matcher_value(text);
        const bool separated = take_run(text, ", ").find(',') != std::string_view::npos || text.empty();
        const bool known = relation == "=" || relation == "!=" || relation == "=~" || relation == "!~";
        if (name.empty() || name == "__name__" || !known || !value || !separated) return failure(invalid);
        matchers.append(matchers.empty() ? "" : ",").append(name).append(relation).append(*value);
    }
    if (matchers.empty()) return failure(invalid);
    return matchers;
}

}  // namespace dynaplan::wire
