#include "usage/summary_json.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "usage/ledger_record.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::usage {

namespace {

std::string hour_text(std::int64_t hour) { return wire::utc_text(hour * static_cast<std::int64_t>(hour_s)); }

std::optional<double> known_if(bool known, double value) {
    return known ? std::optional{value} : std::nullopt;
}

std::optional<double> share_of(double part, double whole) {
    return whole > 0.0 ? std::optional{part / whole} : std::nullopt;
}

void write_totals(wire::JsonWriter& w, const Totals& totals) {
    const bool any = totals.seconds > 0.0;
    w.member("hours", totals.seconds / hour_s).member("priced_hours", totals.priced_s / hour_s);
    w.member_or_null("gpu_hours", known_if(any, totals.gpu_s / hour_s));
    w.member_or_null("need_gpu_hours", known_if(any, totals.need_gpu_s / hour_s));
    w.member_or_null("cost", known_if(totals.priced_s > 0.0, totals.cost));
    w.member_or_null("requests", known_if(any, std::round(totals.requests)));
    w.member_or_null("requests_in_time",
                     known_if(totals.judged_requests > 0.0, std::round(totals.requests_in_time)));
    w.member_or_null("attainment", share_of(totals.requests_in_time, totals.judged_requests));
    w.member_or_null("tokens", known_if(any, std::round(totals.tokens)));
}

void write_comparison(wire::JsonWriter& w, const std::string& name,
                      const std::optional<Comparison>& comparison) {
    const Comparison values = comparison.value_or(Comparison{});
    w.member_or_null("fixed_" + name, known_if(comparison.has_value(), values.fixed));
    w.member_or_null("saved_" + name, known_if(comparison.has_value(), values.fixed - values.used));
    w.member_or_null("saved_" + name + "_ratio", share_of(values.fixed - values.used, values.fixed));
}

void write_summary(wire::JsonWriter& w, const Summary& summary, double length_s) {
    constexpr double million = 1e6;
    write_totals(w, summary.totals);
    w.member("hours_without_data", std::max(0.0, length_s - summary.totals.seconds) / hour_s);
    w.member_or_null("cost_per_million_tokens",
                     share_of(million * summary.totals.cost, summary.priced_tokens));
    write_comparison(w, "gpu_hours", summary.gpu_hours);
    write_comparison(w, "cost", summary.cost);
}

}  // namespace

Result<Period> period_of(std::string_view last, double end) {
    constexpr double longest_s = static_cast<double>(kept_days) * 24.0 * hour_s;
    const double length = wire::parse_duration(last).value_or(0.0);
    if (!(length > 0.0 && length <= longest_s))
        return failure(wire::in_quotes(last) + " is not a duration of up to 400 days, such as 12h or 7d");
    return Period{hour_of(std::max(0.0, end - length)), end};
}

UsageJson::UsageJson(const Period& period) : period_{period} {
    w_.begin_object().member("from", hour_text(period.first_hour));
    w_.member("to", wire::utc_text(std::llround(period.end))).member("baseline", baseline_text);
    w_.key("deployments").begin_array();
}

double UsageJson::length_s() const { return period_.end - static_cast<double>(period_.first_hour) * hour_s; }

void UsageJson::add(const std::string& deployment, const Excerpt& excerpt) {
    const Summary summary = summarize(excerpt.hours);
    total_.add(summary);
    deployments_ += 1.0;
    w_.begin_object().member("name", deployment);
    write_summary(w_, summary, length_s());
    w_.key("fixed_replicas").begin_object();
    for (const Role role : all_roles) w_.member_if(to_string(role), summary.fixed_replicas[role]);
    w_.end_object().key("warnings").begin_array();
    for (const std::string& warning : excerpt.warnings) w_.value(warning);
    w_.end_array();
    write_gaps(excerpt.hours);
    if (period_.hourly) write_hours(excerpt.hours);
    w_.end_object();
}

// Runs of whole hours without data.
void UsageJson::write_gaps(const Hours& hours) {
    w_.key("gaps").begin_array();
    std::int64_t next = period_.first_hour;
    const auto write_until = [&](std::int64_t hour) {
        if (hour > next)
            w_.begin_object().member("from", hour_text(next)).member("to", hour_text(hour)).end_object();
        next = hour + 1;
    };
    for (const auto& [index, hour] : hours) write_until(index);
    write_until(hour_of(period_.end));
    w_.end_array();
}

void UsageJson::write_hours(const Hours& hours) {
    w_.key("hourly").begin_array();
    for (std::int64_t index = period_.first_hour; index <= hour_of(period_.end); ++index) {
        const auto found = hours.find(index);
        w_.begin_object().member("from", hour_text(index));
        write_totals(w_, found != hours.end() ? found->second.totals : Totals{});
        w_.end_object();
    }
    w_.end_array();
}

std::string UsageJson::finish() {
    w_.end_array().key("total").begin_object();
    write_summary(w_, total_, deployments_ * length_s());
    w_.end_object().end_object();
    return std::move(text_);
}

}  // namespace dynaplan::usage
