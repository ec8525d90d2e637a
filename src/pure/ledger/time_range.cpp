#include "ledger/time_range.hpp"

#include <algorithm>
#include <cmath>

#include "core/text.hpp"
#include "ledger/ledger_record.hpp"
#include "wire/base/cell_text.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::ledger {

Result<double> requested_time(const std::string& name, std::string_view text, double now) {
    // A number outside of these years is no time in seconds.
    constexpr double year_2001 = 1e9;
    constexpr double year_2286 = 1e10;
    const bool year_first = text.size() > 4 && text[4] == '-';  // other orders are ambiguous
    std::optional<double> at = year_first ? wire::parse_cell_date(text, false) : parse_exact<double>(text);
    if (const auto ago = wire::parse_duration(text)) at = now - *ago;
    if (text == "now") at = now;
    if (at && *at >= year_2001 && *at < year_2286) return *at;
    return failure(name + ": " + wire::in_quotes(text) +
                   " is not a time; use 2026-03-08T22:00 (UTC), 2026-03-08T22:00+01:00, 2026-03-08, or 12h "
                   "for 12 hours ago");
}

Result<TimeRange> range_of(const RangeRequest& request, double now) {
    constexpr double longest_s = static_cast<double>(kept_days) * 24.0 * hour_s;
    const Result<double> asked_end =
        request.to ? requested_time("to", *request.to, now) : Result<double>{now};
    if (!asked_end) return tl::unexpected{asked_end.error()};
    const double end = std::min(*asked_end, now);
    if (!request.from) {
        const double length = wire::parse_duration(request.last).value_or(0.0);
        if (!(length > 0.0 && length <= longest_s))
            return failure("last: " + wire::in_quotes(request.last) +
                           " is not a duration of up to 400 days, such as 12h or 7d");
        if (*asked_end - length >= end) return failure("to: the whole period is in the future");
        return TimeRange{std::max(0.0, *asked_end - length), end};
    }
    const Result<double> begin = requested_time("from", *request.from, now);
    if (!begin) return tl::unexpected{begin.error()};
    if (*begin >= end)
        return failure("from: " + wire::utc_text(std::llround(*begin)) + " must be before " +
                       (end < now ? "the end, " : "the present time, ") + wire::utc_text(std::llround(end)));
    if (end - *begin > longest_s) return failure("from: the period is longer than the limit of 400 days");
    return TimeRange{*begin, end};
}

}  // namespace dynaplan::ledger
