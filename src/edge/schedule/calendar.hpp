// Expands schedules into the ranges that the core takes, with the system's time zone database.
// All times here are Unix times.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/event.hpp"
#include "schedule/entry.hpp"

namespace dynaplan::schedule {

// The core looks up to two start-up times ahead, of at most an hour each.
inline constexpr Seconds lookahead{3 * 3600.0};
inline constexpr Seconds refresh_interval{600.0};

[[nodiscard]] bool is_time_zone(const std::string& name);

inline constexpr const char* time_format_help =
    "a date and time from 1970 to 2999, such as 2030-03-01T18:00 or 2030-03-01T18:00:00+01:00";
// A time without an offset is in `zone`, or else in UTC.
[[nodiscard]] std::optional<TimePoint> parse_time(const std::string& text,
                                                  const std::optional<std::string>& zone);
// RFC 3339, in whole seconds.
[[nodiscard]] std::string format_time(TimePoint, const std::optional<std::string>& zone = {});

// The ranges of checked entries that end after `from` and begin before `to`. Those of one entry are merged
// where they touch. A local time that the clocks skip begins at the change. One that they repeat counts once,
// unless the expression matches every hour.
[[nodiscard]] std::vector<ScheduleRange> ranges_between(std::span<const Entry>, TimePoint from, TimePoint to);
// The range in progress, or else the next one. One that lasts for more than a month has no known end.
inline constexpr TimePoint unknown_end = TimePoint::max();
[[nodiscard]] std::optional<ScheduleRange> next_range(const Entry&, TimePoint now);

// The one-off ranges of `set`, and the ranges of `entries` within the lookahead, sorted by begin. `now` is a
// time of the planner's events.
[[nodiscard]] ScheduleSet refreshed(ScheduleSet set, std::span<const Entry> entries, TimePoint now);

}  // namespace dynaplan::schedule
