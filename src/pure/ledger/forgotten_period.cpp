#include "ledger/forgotten_period.hpp"

#include <cmath>
#include <map>
#include <string>

#include <nlohmann/json.hpp>

#include "core/tuning.hpp"
#include "wire/base/cell_text.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::ledger {

namespace {

using PeriodMembers = std::map<std::string, std::string>;

Result<PeriodMembers> period_members(std::string_view body) {
    const auto object = nlohmann::json::parse(body.empty() ? "{}" : body, nullptr, false);
    if (!object.is_object()) return failure(R"(the body must be an object such as {"last": "2h"})");
    PeriodMembers members;
    for (const auto& [name, value] : object.items()) {
        if (name != "last" && name != "next" && name != "from" && name != "to")
            return failure(wire::in_quotes(name) + ": unknown field; use last, next, from or to");
        if (!value.is_string()) return failure(name + R"(: must be a text such as "2h")");
        members[name] = value.get<std::string>();
    }
    return members;
}

Result<TimeRange> period_of_members(const PeriodMembers& members, double now) {
    const auto& [name, text] = *members.begin();
    if (members.size() == 1 && (name == "last" || name == "next")) {
        const double length = wire::parse_duration(text).value_or(0.0);
        if (!(length > 0.0))
            return failure(name + ": " + wire::in_quotes(text) +
                           " is not a duration above 0, such as 30m or 2h");
        return name == "last" ? TimeRange{now - length, now} : TimeRange{now, now + length};
    }
    if (name != "from" || members.contains("last") || members.contains("next"))
        return failure(name + ": give either last, next, or from with an optional to");
    const Result<double> from = requested_time("from", text, now);
    if (!from) return tl::unexpected{from.error()};
    const bool has_end = members.contains("to");
    const Result<double> to = has_end ? requested_time("to", members.at("to"), now) : Result<double>{now};
    if (!to) return tl::unexpected{to.error()};
    if (*from < *to) return TimeRange{*from, *to};
    return failure("from: " + wire::utc_text(std::llround(*from)) +
                   (has_end ? " must be before the end, " + wire::utc_text(std::llround(*to))
                            : " is not in the past; also give the end of the period"));
}

}  // namespace

Result<std::optional<TimeRange>> forgotten_period(std::string_view body, double now) {
    constexpr double furthest_s = 366.0 * 86'400.0;
    const Result<PeriodMembers> members = period_members(body);
    if (!members) return tl::unexpected{members.error()};
    if (members->empty()) return std::optional<TimeRange>{};
    const Result<TimeRange> period = period_of_members(*members, now);
    if (!period) return tl::unexpected{period.error()};
    const std::string& name = members->begin()->first;
    if (period->to - period->from > longest_forgotten_s || period->from < now - longest_forgotten_s)
        return failure(name +
                       ": the period must be at most 7 days long, and begin within the last 7 days or later. "
                       "To forget the whole tuning, give no period");
    if (period->from > now + furthest_s) return failure(name + ": the period is more than a year ahead");
    return std::optional{*period};
}

}  // namespace dynaplan::ledger
