// A point in time as text (ISO 8601): a date, 'T' or a space, a time of day with any number of digits behind
// the second, and 'Z', an offset such as +02:00, or nothing, which is UTC.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/units.hpp"

namespace dynaplan::wire {

// Since the Unix epoch; a double of seconds keeps a quarter of a microsecond of today. Empty for anything
// else, dates that do not exist and leap seconds among it.
std::optional<TimePoint> read_date_time(std::string_view text);

// 2026-05-04T03:12:45Z
std::string utc_text(std::int64_t unix_seconds);
// 2026-05-04T03:12:45.120Z
std::string utc_text_ms(std::int64_t unix_ms);

}  // namespace dynaplan::wire
