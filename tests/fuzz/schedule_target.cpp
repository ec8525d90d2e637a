#include <algorithm>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "schedule/calendar.hpp"

namespace dynaplan::fuzz {

std::string try_schedule(std::string_view text) {
    std::vector<NamedValue> values{{"name", "a"}, {"min_endpoint", "2"}};
    for (const char* field : {"cron", "begin", "end", "duration_s", "time_zone"}) {
        const std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(text.size(), line.size() + 1));
        if (!line.empty()) values.emplace_back(field, std::string{line});
    }
    const auto entry = schedule::read_entry(values, PlannerConfig{});
    if (!entry) {
        const Problem& first = entry.error().at(0);
        return first.field == "duration_s" ? ""
                                           : one_line_problem(first.message);  // that one quotes its input
    }
    // Times begin in 1970. A single event can be that early, but a cron range in progress must not be.
    const auto range = schedule::next_range(*entry, at_seconds(entry->cron ? 2e9 : 0.0));
    if (!range) return "a valid schedule without a range";
    if (range->end <= range->begin) return "an empty range";
    return schedule::parse_time(schedule::format_time(range->begin), {}) == range->begin
               ? ""
               : "does not read back";
}

}  // namespace dynaplan::fuzz
