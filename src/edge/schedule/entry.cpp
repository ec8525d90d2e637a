#include "schedule/entry.hpp"

#include <algorithm>
#include <set>

#include "core/duration.hpp"
#include "core/fields/config_field_row.hpp"
#include "core/role_name.hpp"
#include "schedule/calendar.hpp"
#include "schedule/cron.hpp"

namespace dynaplan::schedule {

namespace {

using Problems = std::vector<Problem>;

// It stands in URLs and explanations.
bool is_entry_name(std::string_view name) {
    constexpr std::size_t max_length = 63;
    const auto alphanumeric = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
    return !name.empty() && name.size() <= max_length && alphanumeric(name.front()) &&
           std::ranges::all_of(name, [&](char c) { return alphanumeric(c) || c == '-' || c == '_'; });
}

void set_entry_fields(std::span<const NamedValue> values, Entry& entry, Problems& out) {
    std::vector<std::string> names;
    for (const auto& field : entry_fields()) names.emplace_back(field.name);
    std::set<std::string_view> seen;
    for (const auto& [name, value] : values) {
        const auto at = std::ranges::find(names, name);
        if (at == names.end()) {
            const std::string spelled =
                name.ends_with("_replicas") ? name.substr(0, name.rfind('_')) + "_endpoint" : name;
            const std::string near = name == "start"                          ? "begin"
                                     : std::ranges::count(names, spelled) > 0 ? spelled
                                                                              : nearest_name(name, names);
            out.push_back({name, "unknown field" + (near.empty() ? "" : "; did you mean " + near + "?")});
            continue;
        }
        const auto& field = entry_fields()[static_cast<std::size_t>(at - names.begin())];
        auto coerced = in_field_unit(field, value);
        if (coerced) coerced = coerce(field, *coerced);
        if (!coerced) out.push_back({name, coerced.error().message});
        if (coerced) field.set(entry, *coerced);
        if (!seen.insert(name).second) out.push_back({name, "is given twice"});
    }
}

void check_times(const Entry& e, Problems& out) {
    if (e.cron.has_value() == e.begin.has_value()) out.push_back({"", "needs either cron or begin"});
    if (e.cron && e.end) {
        out.push_back({"end", "is not allowed with cron; set duration_s"});
    } else if (e.end.has_value() == e.duration.has_value()) {
        out.push_back({"", e.cron ? "needs duration_s" : "needs either end or duration_s"});
    }
    if (const auto cron = parse_cron(e.cron.value_or("* * * * *")); !cron)
        out.push_back({"cron", cron.error().message});
    if (e.time_zone && !is_time_zone(*e.time_zone)) {
        out.push_back({"time_zone",
                       "is not in the time zone database; use a name such as Europe/Berlin, and check that "
                       "the package tzdata is installed"});
        return;
    }
    const auto read = [&](const char* field, const std::optional<std::string>& text) {
        const auto time = text ? parse_time(*text, e.time_zone) : std::nullopt;
        if (text && !time) out.push_back({field, std::string{"must be "} + time_format_help});
        return time;
    };
    const auto begin = read("begin", e.begin);
    const auto end = read("end", e.end);
    if (begin && end && *end <= *begin) out.push_back({"end", "must be after begin"});
}

void check_counts(const Entry& e, const PlannerConfig& c, Problems& out) {
    if (!e.minimum(Role::prefill) && !e.minimum(Role::decode) && !e.requests_per_second &&
        !e.maximum(Role::prefill) && !e.maximum(Role::decode))
        out.push_back(
            {"",
             "needs min_endpoint, a minimum for a role, or requests_per_second, unless it sets a maximum"});
    double gpus = 0.0;
    std::string largest;  // the last field that raises a minimum
    for (const Role role : all_roles) {
        const bool own = (role == Role::prefill ? e.prefill_min_endpoint : e.decode_min_endpoint).has_value();
        const std::string field = (own ? std::string{to_string(role)} + "_" : "") + "min_endpoint";
        if (own && (c.mode == Mode::agg || !has_role(c.mode, role)))
            out.push_back(
                {field, "is not allowed in mode " + std::string{to_string(c.mode)} + "; use min_endpoint"});
        if (!has_role(c.mode, role)) continue;
        const Replicas count = std::max(c.minimum(role), e.minimum(role).value_or(Replicas{0}));
        gpus +=
            static_cast<double>(count.count()) * static_cast<double>(c.gpus(role).value_or(Gpus{1}).count());
        if (count == c.minimum(role)) continue;
        largest = field;
        if (const auto most = c.maximum(role); most && count > *most)
            out.push_back({field, "is above the maximum of " + std::to_string(most->count()) +
                                      RoleName{c.mode, role}.between(" for ", "") +
                                      "; lower it or raise the maximum"});
    }
    if (!largest.empty() && c.max_gpu_budget >= 0 && gpus > static_cast<double>(c.max_gpu_budget))
        out.push_back({largest, "needs " + text_of(gpus) + " GPUs, and max_gpu_budget is " +
                                    std::to_string(c.max_gpu_budget) + "; lower it or raise the budget"});
}

void check_maximums(const Entry& e, const PlannerConfig& c, Problems& out) {
    for (const Role role : all_roles) {
        const std::string of_role = RoleName{c.mode, role}.between(" for ", "");
        const bool own = (role == Role::prefill ? e.prefill_max_endpoint : e.decode_max_endpoint).has_value();
        const std::string field = (own ? std::string{to_string(role)} + "_" : "") + "max_endpoint";
        if (own && (c.mode == Mode::agg || !has_role(c.mode, role)))
            out.push_back(
                {field, "is not allowed in mode " + std::string{to_string(c.mode)} + "; use max_endpoint"});
        const std::optional<Replicas> count = e.maximum(role);
        if (!count || !has_role(c.mode, role)) continue;
        if (const Replicas least = std::max(c.minimum(role), e.minimum(role).value_or(Replicas{0}));
            *count < least)
            out.push_back({field, "is below the minimum of " + std::to_string(least.count()) + of_role +
                                      "; raise it or lower the minimum"});
        if (const auto most = c.maximum(role); most && *count > *most)
            out.push_back({field, "is above the maximum of " + std::to_string(most->count()) + of_role +
                                      ", which a schedule can only lower; lower it or raise that maximum"});
    }
}

}  // namespace

std::optional<Replicas> Entry::minimum(Role role) const {
    const auto& own = role == Role::prefill ? prefill_min_endpoint : decode_min_endpoint;
    const auto& count = own ? own : min_endpoint;
    return count ? std::optional{Replicas{*count}} : std::nullopt;
}

std::optional<Replicas> Entry::maximum(Role role) const {
    const auto& own = role == Role::prefill ? prefill_max_endpoint : decode_max_endpoint;
    const auto& count = own ? own : max_endpoint;
    return count ? std::optional{Replicas{*count}} : std::nullopt;
}

std::span<const FieldOf<Entry>> entry_fields() {
    using fields::row_of;
    constexpr double month_s = 31 * 86'400.0;
    const auto replicas = [] { return fields::Traits{.unit = "replicas", .minimum = 1, .maximum = 1e6}; };
    static const std::vector<FieldOf<Entry>> rows{
        row_of<Entry, &Entry::name>("", "name", {}, "Up to 63 lowercase letters, digits, - and _."),
        row_of<Entry, &Entry::cron>("", "cron", {},
                                    "When each range begins, as a cron expression with 5 fields."),
        row_of<Entry, &Entry::begin>("", "begin", {}, "When a single range begins; instead of cron."),
        row_of<Entry, &Entry::end>("", "end", {}, "When a single range ends; instead of duration_s."),
        row_of<Entry, &Entry::duration>("", "duration_s", {.unit = "s", .minimum = 1, .maximum = month_s},
                                        "Length of a range."),
        row_of<Entry, &Entry::time_zone>(
            "", "time_zone", {}, "IANA time zone of cron, and of times without an offset. null: UTC."),
        row_of<Entry, &Entry::min_endpoint>("", "min_endpoint", replicas(), "Minimum replicas per role."),
        row_of<Entry, &Entry::prefill_min_endpoint>("", "prefill_min_endpoint", replicas(),
                                                    "Minimum prefill replicas; overrides min_endpoint."),
        row_of<Entry, &Entry::decode_min_endpoint>("", "decode_min_endpoint", replicas(),
                                                   "Minimum decode replicas; overrides min_endpoint."),
        row_of<Entry, &Entry::max_endpoint>("", "max_endpoint", replicas(), "Maximum replicas per role."),
        row_of<Entry, &Entry::prefill_max_endpoint>("", "prefill_max_endpoint", replicas(),
                                                    "Maximum prefill replicas; overrides max_endpoint."),
        row_of<Entry, &Entry::decode_max_endpoint>("", "decode_max_endpoint", replicas(),
                                                   "Maximum decode replicas; overrides max_endpoint."),
        row_of<Entry, &Entry::requests_per_second>(
            "", "requests_per_second", {.minimum = 0, .above_minimum = true, .maximum = 1e9},
            "Expected total request rate, which is sized like measured load."),
    };
    return rows;
}

tl::expected<Entry, std::vector<Problem>> read_entry(std::span<const NamedValue> values,
                                                     const PlannerConfig& config) {
    Entry entry;
    Problems problems;
    set_entry_fields(values, entry, problems);
    if (problems.empty()) {  // otherwise the rules would miss fields that were written
        if (!is_entry_name(entry.name))
            problems.push_back(
                {"name",
                 "must be 1 to 63 lowercase letters, digits, - and _, and begin with a letter or digit"});
        check_times(entry, problems);
        check_counts(entry, config, problems);
        check_maximums(entry, config, problems);
    }
    if (!problems.empty()) return tl::unexpected{std::move(problems)};
    return entry;
}

}  // namespace dynaplan::schedule
