// Cron expressions with the five fields of crontab(5): minute, hour, day of month, month and day of week.
#pragma once

#include <bitset>
#include <cstddef>
#include <string_view>

#include "core/result.hpp"

namespace dynaplan::schedule {

struct Cron {
    using Values = std::bitset<64>;
    Values minutes;
    Values hours;
    Values days;              // from 1
    Values months;            // from 1
    Values weekdays;          // 0 is Sunday
    bool either_day = false;  // neither day field starts with * or ?, so one of them is enough

    [[nodiscard]] bool matches_day(std::size_t month, std::size_t day, std::size_t weekday) const {
        return months[month] &&
               (either_day ? days[day] || weekdays[weekday] : days[day] && weekdays[weekday]);
    }
};

// An expression that no date matches is an error. The message does not quote the text.
[[nodiscard]] Result<Cron> parse_cron(std::string_view text);

}  // namespace dynaplan::schedule
