#include "schedule/calendar.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

#include <cctz/civil_time.h>
#include <cctz/time_zone.h>

#include "schedule/cron.hpp"

namespace dynaplan::schedule {

namespace {

using Instant = cctz::time_point<cctz::seconds>;

constexpr double year_3000_s = 32'503'680'000.0;
constexpr Seconds end_search{32 * 86'400.0};  // longer than any duration_s

Instant instant_of(TimePoint time) {
    const double seconds = std::floor(std::fmin(std::fmax(seconds_of(time), 0.0), year_3000_s));
    return Instant{cctz::seconds{static_cast<std::int64_t>(seconds)}};
}

TimePoint time_of(Instant instant) {
    return at_seconds(static_cast<double>(instant.time_since_epoch().count()));
}

cctz::time_zone zone_of(const std::optional<std::string>& name) {
    cctz::time_zone zone;
    if (name) cctz::load_time_zone(*name, &zone);
    return zone;
}

// Sorted. The days before and after are included, because a change of the clocks can cross midnight.
std::vector<TimePoint> cron_times(const Cron& cron, const cctz::time_zone& zone, TimePoint from,
                                  TimePoint to) {
    constexpr std::size_t hours = 24;
    constexpr std::size_t minutes = 60;
    constexpr std::int64_t last_minute = hours * minutes - 1;
    std::vector<std::int64_t> of_day;
    for (std::size_t minute = 0; minute < hours * minutes; ++minute) {
        if (cron.hours[minute / minutes] && cron.minutes[minute % minutes])
            of_day.push_back(static_cast<std::int64_t>(minute));
    }
    std::vector<TimePoint> times;
    const cctz::civil_day last = cctz::civil_day{cctz::convert(instant_of(to), zone)} + 1;
    for (auto day = cctz::civil_day{cctz::convert(instant_of(from), zone)} - 1; day <= last; ++day) {
        const auto weekday = (static_cast<std::size_t>(cctz::get_weekday(day)) + 1) % 7;  // from Monday
        if (!cron.matches_day(static_cast<std::size_t>(day.month()), static_cast<std::size_t>(day.day()),
                              weekday))
            continue;
        // Lookups are slow, and a day without a change of the clocks needs only two.
        const Instant midnight = zone.lookup(day).pre;
        const Instant late = zone.lookup(cctz::civil_minute{day} + last_minute).post;
        const bool regular = late - midnight == std::chrono::minutes{last_minute};
        for (const std::int64_t minute : of_day) {
            if (regular) {
                times.push_back(time_of(midnight + std::chrono::minutes{minute}));
                continue;
            }
            const auto found = zone.lookup(cctz::civil_minute{day} + minute);
            using Lookup = cctz::time_zone::civil_lookup;
            times.push_back(time_of(found.kind == Lookup::SKIPPED ? found.trans : found.pre));
            if (found.kind == Lookup::REPEATED && cron.hours.count() == hours)
                times.push_back(time_of(found.post));
        }
    }
    if (!std::ranges::is_sorted(times)) std::ranges::sort(times);
    return times;
}

void add_ranges(const Entry& entry, TimePoint from, TimePoint to, std::vector<ScheduleRange>& out) {
    const std::size_t first = out.size();
    const auto add = [&](TimePoint begin, TimePoint end) {
        if (end <= from || begin >= to) return;
        if (out.size() > first && begin <= out.back().end) {
            out.back().end = end;
        } else {
            out.push_back({entry.name,
                           begin,
                           end,
                           {entry.minimum(Role::prefill), entry.minimum(Role::decode)},
                           entry.requests_per_second,
                           false,
                           {entry.maximum(Role::prefill), entry.maximum(Role::decode)}});
        }
    };
    const Seconds duration = entry.duration.value_or(Seconds{0.0});
    if (const auto begin = parse_time(entry.begin.value_or(""), entry.time_zone)) {
        add(*begin, parse_time(entry.end.value_or(""), entry.time_zone).value_or(*begin + duration));
    } else if (const auto cron = parse_cron(entry.cron.value_or(""))) {
        for (const TimePoint at : cron_times(*cron, zone_of(entry.time_zone), from - duration, to))
            add(at, at + duration);
    }
}

}  // namespace

bool is_time_zone(const std::string& name) {
    // The library would also open a path.
    const auto allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '/' ||
               c == '_' || c == '+' || c == '-';
    };
    constexpr std::size_t max_length = 64;
    cctz::time_zone zone;
    return !name.empty() && name.size() <= max_length && name.front() != '/' &&
           std::ranges::all_of(name, allowed) && cctz::load_time_zone(name, &zone);
}

std::optional<TimePoint> parse_time(const std::string& text, const std::optional<std::string>& zone) {
    if (text.find('\0') != std::string::npos) return std::nullopt;
    std::string written = text;
    constexpr std::size_t date_length = 10;
    if (written.size() > date_length && written[date_length] == ' ') written[date_length] = 'T';
    for (const char* rest : {":%E*S%Ez", "%Ez", ":%E*S", ""}) {
        const std::string format = std::string{"%E4Y-%m-%dT%H:%M"} + rest;
        Instant instant;
        if (!cctz::parse(format, written, zone_of(zone), &instant)) continue;
        const TimePoint time = time_of(instant);
        if (seconds_of(time) >= 0.0 && seconds_of(time) < year_3000_s) return time;
    }
    return std::nullopt;
}

std::string format_time(TimePoint time, const std::optional<std::string>& zone) {
    return cctz::format(zone ? "%Y-%m-%dT%H:%M:%S%Ez" : "%Y-%m-%dT%H:%M:%SZ", instant_of(time),
                        zone_of(zone));
}

std::vector<ScheduleRange> ranges_between(std::span<const Entry> entries, TimePoint from, TimePoint to) {
    std::vector<ScheduleRange> ranges;
    for (const Entry& entry : entries) add_ranges(entry, from, to, ranges);
    return ranges;
}

std::optional<ScheduleRange> next_range(const Entry& entry, TimePoint now) {
    // February 29 on a given day of the week can be 40 years away.
    constexpr int doublings = 14;
    for (int i = 1; i <= doublings; ++i) {
        const TimePoint to = entry.cron ? now + Seconds{std::ldexp(86'400.0, i)} : at_seconds(year_3000_s);
        auto ranges = ranges_between({&entry, 1}, now, to);
        if (ranges.empty()) continue;
        ScheduleRange range = std::move(ranges.front());
        if (!entry.cron || range.end < to) return range;
        // Starts after the end of the search may extend it.
        const TimePoint horizon = std::max(now, range.begin) + end_search;
        range.end = ranges_between({&entry, 1}, now, horizon).front().end;
        if (range.end >= horizon) range.end = unknown_end;
        return range;
    }
    return std::nullopt;
}

ScheduleSet refreshed(ScheduleSet set, std::span<const Entry> entries, TimePoint now) {
    const TimePoint wall = now + set.clock_offset;
    std::vector<ScheduleRange>& ranges = set.ranges;
    std::erase_if(ranges, [&](const ScheduleRange& range) { return !range.one_off || range.end <= wall; });
    const auto by_begin = [](const ScheduleRange& a, const ScheduleRange& b) {
        return std::tie(a.begin, a.name, a.one_off) < std::tie(b.begin, b.name, b.one_off);
    };
    // The latest ranges give way; a later refresh has room for them.
    std::vector<ScheduleRange> added = ranges_between(entries, wall, wall + lookahead);
    std::ranges::sort(added, by_begin);
    added.resize(
        std::min(added.size(), ScheduleSet::max_ranges - std::min(ranges.size(), ScheduleSet::max_ranges)));
    ranges.insert(ranges.end(), added.begin(), added.end());
    std::ranges::stable_sort(ranges, by_begin);
    return set;
}

}  // namespace dynaplan::schedule
