#include "schedule/cron.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "core/text.hpp"

namespace dynaplan::schedule {

namespace {

struct CronField {
    const char* name;
    std::size_t first;
    std::size_t last;
    std::size_t count;       // of distinct values: the weekday 7 repeats 0
    std::string_view words;  // three letters for each value
    Cron::Values Cron::*values;
};
constexpr std::array cron_fields{
    CronField{"minute", 0, 59, 60, "", &Cron::minutes}, CronField{"hour", 0, 23, 24, "", &Cron::hours},
    CronField{"day of month", 1, 31, 31, "", &Cron::days},
    CronField{"month", 1, 12, 12, "janfebmaraprmayjunjulaugsepoctnovdec", &Cron::months},
    CronField{"day of week", 0, 7, 7, "sunmontuewedthufrisat", &Cron::weekdays}};

std::vector<std::string_view> split_at(std::string_view text, std::string_view separators) {
    std::vector<std::string_view> parts;
    for (std::size_t from = 0; from <= text.size();) {
        const std::size_t to = std::min(text.find_first_of(separators, from), text.size());
        parts.push_back(text.substr(from, to - from));
        from = to + 1;
    }
    return parts;
}

std::optional<std::size_t> number_within(std::string_view text, std::size_t first, std::size_t last) {
    const auto value = parse_exact<std::size_t>(text);
    return value >= first && value <= last ? value : std::nullopt;
}

std::optional<std::size_t> cron_value(std::string_view text, const CronField& field) {
    for (std::size_t i = 0; 3 * i < field.words.size(); ++i) {
        if (ascii_lower(text) == field.words.substr(3 * i, 3)) return field.first + i;
    }
    return number_within(text, field.first, field.last);
}

bool is_open(std::string_view field) { return field.starts_with('*') || field.starts_with('?'); }

// One item of a list: *, ?, N or N-M, with an optional /STEP.
Result<void> add_item(std::string_view item, const CronField& field, Cron::Values& values) {
    const auto parts = split_at(item, "/");
    const auto bounds = split_at(parts.front(), "-");
    const bool all = parts.front() == "*" || parts.front() == "?";
    const auto first = all ? field.first : cron_value(bounds.front(), field);
    auto last = all ? field.last : cron_value(bounds.back(), field);
    const std::string range = std::to_string(field.first) + " to " + std::to_string(field.last);
    if (!first || !last || bounds.size() > 2 || parts.size() > 2)
        return failure("must be *, or a list of values and ranges from " + range);
    if (parts.size() == 2 && bounds.size() == 1) last = std::max(*first, field.first + field.count - 1);
    if (field.values == &Cron::weekdays && *first > 0 && *last == 0) last = field.last;  // fri-sun
    if (*last < *first) return failure("has a range that runs backwards; list two ranges instead");
    const auto step = parts.size() == 2 ? number_within(parts.back(), 1, field.count) : 1;
    if (!step) return failure("needs a step from 1 to " + std::to_string(field.count));
    for (std::size_t value = *first; value <= *last; value += *step) values.set(value);
    return {};
}

bool has_a_date(const Cron& cron) {
    constexpr std::array<std::size_t, 12> lengths{31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    for (std::size_t month = 1; month <= lengths.size(); ++month) {
        for (std::size_t day = 1; day <= lengths[month - 1]; ++day) {
            if (cron.months[month] && (cron.days[day] || cron.either_day)) return true;
        }
    }
    return false;
}

}  // namespace

Result<Cron> parse_cron(std::string_view text) {
    auto words = split_at(text, " \t");
    std::erase(words, "");
    if (words.size() != cron_fields.size())
        return failure(
            "must have 5 fields (minute, hour, day of month, month, day of week), such as "
            "\"0 9 * * mon-fri\"; it has " +
            std::to_string(words.size()));
    Cron cron;
    for (std::size_t i = 0; i < words.size(); ++i) {
        const CronField& field = cron_fields[i];
        for (const std::string_view item : split_at(words[i], ",")) {
            if (const auto added = add_item(item, field, cron.*field.values); !added)
                return failure(std::string{"the "} + field.name + " " + added.error().message);
        }
    }
    if (cron.weekdays[7]) cron.weekdays.set(0);
    cron.either_day = !is_open(words[2]) && !is_open(words[4]);
    if (!has_a_date(cron)) return failure("never matches: the months do not have that day");
    return cron;
}

}  // namespace dynaplan::schedule
