#include "estimate/summary_json.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "estimate/saving_json.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::estimate {

namespace {

std::string hour_text(std::int64_t hour) {
    return wire::utc_text(hour * static_cast<std::int64_t>(ledger::hour_s));
}

std::optional<double> known_if(bool known, double value) {
    return known ? std::optional{value} : std::nullopt;
}

std::optional<double> share_of(double part, double whole) {
    return whole > 0.0 ? std::optional{part / whole} : std::nullopt;
}

void write_totals(wire::JsonWriter& w, const ledger::Totals& totals) {
    const bool any = totals.seconds > 0.0;
    w.member("hours", totals.seconds / ledger::hour_s)
        .member("priced_hours", totals.priced_s / ledger::hour_s);
    w.member_or_null("gpu_hours", known_if(any, totals.gpu_s / ledger::hour_s));
    w.member_or_null("need_gpu_hours", known_if(any, totals.need_gpu_s / ledger::hour_s));
    w.member_or_null("cost", known_if(totals.priced_s > 0.0, totals.cost));
    w.member_or_null("requests", known_if(any, std::round(totals.requests)));
    w.member_or_null("requests_in_time",
                     known_if(totals.judged_requests > 0.0, std::round(totals.requests_in_time)));
    w.member_or_null("attainment", share_of(totals.requests_in_time, totals.judged_requests));
    w.member_or_null("tokens", known_if(any, std::round(totals.tokens)));
}

void write_work(wire::JsonWriter& w, const ledger::Totals& totals) {
    w.member_or_null("useful_ratio", share_of(totals.useful_gpu_s, totals.measured_gpu_s));
    w.member_or_null("batch_ratio", share_of(totals.batch_gpu_s, totals.measured_gpu_s));
    w.member_or_null("batch_tokens", known_if(totals.seconds > 0.0, std::round(totals.batch_tokens)));
}

// `name` is gpu_hours or cost.
void write_amounts(wire::JsonWriter& w, const std::string& name, const std::string& baseline,
                   const std::string& over, std::optional<double> amount, double saved) {
    w.member_or_null(baseline + "_" + name, amount);
    w.member_or_null("saved_" + name + over, known_if(amount.has_value(), saved));
    w.member_or_null("saved_" + name + over + "_ratio", share_of(saved, amount.value_or(0.0)));
}

void write_baseline(wire::JsonWriter& w, const std::string& name, const std::string& over,
                    const std::optional<Comparison>& known) {
    const Comparison values = known.value_or(Comparison{});
    write_amounts(w, "gpu_hours", name, over, known_if(known.has_value(), values.gpu_hours),
                  values.saved_gpu_hours);
    write_amounts(w, "cost", name, over, values.cost, values.saved_cost);
    w.member_or_null(name + "_attainment", known_if(known.has_value(), values.attainment));
}

std::string note_of(Mark mark, const Summary& summary) {
    switch (mark) {
        case Mark::below_setting:
            return "the attainment is below slo_attainment, so any saving came at the cost of missed "
                   "requests";
        case Mark::attainment_unknown: return "the attainment of most requests is unknown";
        case Mark::too_short: return "less than a day is too short for a saving";
        case Mark::advice_below_setting:
            return "with Dynaplan, the attainment would have been below slo_attainment";
        case Mark::advice_too_short: return "less than a day of advisory mode is too short for an estimate";
        case Mark::advisory:
            return "others scaled it for " + wire::brief(summary.advised_s / ledger::hour_s) +
                   " hours of advisory mode, which save nothing";
        case Mark::paused: return "the time of a pause or a pin saves nothing";
        case Mark::backlog: return "the time in which a batch backlog had replicas of its own saves nothing";
        case Mark::coarse: return "some hours have no load history, so their baselines are rough";
    }
    return {};
}

std::string startup_note(const AdvisedStartup& startup) {
    const std::string time = "a startup time of " + wire::brief(startup.seconds) + " s";
    return startup.is_measured
               ? "the advice has " + time + ", as measured on the replicas that others started"
               : "no start was seen in advisory mode, so the advice assumes " + time +
                     "; try yours with --if-startup-time";
}

// New keys come last, because their order is that of the columns in CSV files.
void write_summary(wire::JsonWriter& w, const Summary& summary, double length_s) {
    constexpr double million = 1e6;
    write_totals(w, summary.totals);
    w.member("hours_without_data", std::max(0.0, length_s - summary.totals.seconds) / ledger::hour_s);
    w.member_or_null("cost_per_million_tokens",
                     share_of(million * summary.totals.cost, summary.priced_tokens));
    write_baseline(w, "fixed", "", summary.fixed);
    write_baseline(w, "hpa", "_over_hpa", summary.hpa);
    w.member("compared_hours", summary.compared_s / ledger::hour_s)
        .member("advisory_hours", summary.advised_s / ledger::hour_s);
    const Comparison advice = summary.advice.value_or(Comparison{});
    w.member_or_null("advised_gpu_hours", known_if(summary.advice.has_value(), advice.gpu_hours));
    w.member_or_null("advised_cost", advice.cost);
    w.member_or_null("advised_attainment", known_if(summary.advice.has_value(), advice.attainment));
    w.member_or_null("attainment_setting", summary.setting)
        .member("reliable", summary.is_reliable())
        .member("advice_reliable", summary.is_advice_reliable())
        .key("marks")
        .begin_array();
    for (const Mark mark : summary.marks) w.value(to_string(mark));
    w.end_array();
    write_saving(w, summary.saving);
    write_work(w, summary.totals);
}

void write_what_ifs(wire::JsonWriter& w, const Summary& summary, const std::vector<WhatIf>& asked) {
    if (asked.empty()) return;
    const bool known = summary.compared_s + summary.advised_s > 0.0;
    w.key("what_if").begin_array();
    for (std::size_t i = 0; i < asked.size(); ++i) {
        const Comparison other = known ? summary.what_ifs[i] : Comparison{};
        asked[i].write_members(w.begin_object());
        w.member_or_null("gpu_hours", known_if(known, other.gpu_hours)).member_or_null("cost", other.cost);
        w.member_or_null("attainment", known_if(known, other.attainment)).end_object();
    }
    w.end_array();
}

void write_settings(wire::JsonWriter& w, const backtest::Baselines& baselines) {
    w.key("fixed_replicas").begin_object();
    for (const Role role : all_roles) {
        if (const auto count = baselines.fixed_replicas[role])
            w.member(to_string(role), static_cast<std::int64_t>(*count));
    }
    w.end_object().key("hpa_settings").begin_object();
    for (const Role role : all_roles) {
        const std::optional<backtest::HpaSettings>& hpa = baselines.hpa_settings[role];
        if (!hpa) continue;
        w.key(to_string(role)).begin_object().member("utilization", hpa->utilization);
        w.member("window_s", hpa->window_s).member("minimum", hpa->minimum).end_object();
    }
    w.end_object();
}

}  // namespace

std::int64_t Period::last_hour() const {
    return static_cast<std::int64_t>(std::ceil(end / ledger::hour_s)) - 1;
}

Period period_of(const ledger::TimeRange& range, double now) {
    return {ledger::hour_of(range.from),
            std::min(now, ledger::hour_s * std::ceil(range.to / ledger::hour_s))};
}

UsageJson::UsageJson(Period period) : period_{std::move(period)} {
    w_.begin_object().member("from", hour_text(period_.first_hour));
    w_.member("to", wire::utc_text(std::llround(period_.end))).member("baseline", baseline_text);
    w_.key("deployments").begin_array();
}

double UsageJson::length_s() const {
    return period_.end - static_cast<double>(period_.first_hour) * ledger::hour_s;
}

void UsageJson::add(const std::string& deployment, const Excerpt& excerpt) {
    const Summary summary = summarize(excerpt.hours, excerpt.history, period_.what_ifs, excerpt.baselines);
    total_.add(summary);
    deployments_ += 1.0;
    longest_s_ = std::max(longest_s_, summary.totals.seconds);
    auto& [models, of_namespace] = namespaces_[excerpt.name_space];
    ++models;
    of_namespace.add(summary.totals);
    w_.begin_object().member("name", deployment).member("namespace", excerpt.name_space);
    write_summary(w_, summary, length_s());
    write_what_ifs(w_, summary, period_.what_ifs);
    write_settings(w_, summary.baselines.value_or(backtest::Baselines{}));
    write_chosen_baseline(w_, summary.chosen);
    if (const auto& startup = summary.advised_startup) {
        w_.key("advised_startup").begin_object().member("seconds", startup->seconds);
        w_.member("measured", startup->is_measured).end_object();
    }
    w_.key("notes").begin_array();
    for (const Mark mark : summary.marks) w_.value(note_of(mark, summary));
    if (summary.advised_startup) w_.value(startup_note(*summary.advised_startup));
    if (!excerpt.note.empty()) w_.value(excerpt.note);
    if (!excerpt.running) w_.value("this planner does not run the model now");
    w_.end_array().key("warnings").begin_array();
    for (const std::string& warning : excerpt.warnings) w_.value(warning);
    w_.end_array();
    if (!excerpt.hours.empty()) {
        const ledger::Hour& first = excerpt.hours.begin()->second;
        w_.member("data_from", wire::utc_text(std::llround(first.counted_until - first.totals.seconds)));
    }
    write_gaps(excerpt.hours);
    if (period_.hourly) write_hours(excerpt.hours);
    w_.end_object();
}

// Runs of whole hours without data.
void UsageJson::write_gaps(const ledger::Hours& hours) {
    w_.key("gaps").begin_array();
    std::int64_t next = period_.first_hour;
    const auto write_until = [&](std::int64_t hour) {
        if (hour > next)
            w_.begin_object().member("from", hour_text(next)).member("to", hour_text(hour)).end_object();
        next = hour + 1;
    };
    for (const auto& [index, hour] : hours) write_until(index);
    write_until(ledger::hour_of(period_.end));
    w_.end_array();
}

void UsageJson::write_hours(const ledger::Hours& hours) {
    w_.key("hourly").begin_array();
    for (std::int64_t index = period_.first_hour; index <= period_.last_hour(); ++index) {
        const auto found = hours.find(index);
        w_.begin_object().member("from", hour_text(index));
        const ledger::Totals totals = found != hours.end() ? found->second.totals : ledger::Totals{};
        write_totals(w_, totals);
        write_work(w_, totals);
        w_.end_object();
    }
    w_.end_array();
}

std::string UsageJson::finish(const NodeExcerpt& nodes) {
    w_.end_array().key("namespaces").begin_array();
    for (const auto& [name, sums] : namespaces_) {
        w_.begin_object().member("namespace", name).member("models", sums.first);
        write_totals(w_, sums.second);
        w_.end_object();
    }
    write_node_usage(w_.end_array(), nodes, longest_s_);
    w_.key("total").begin_object();
    write_summary(w_, total_, deployments_ * length_s());
    write_what_ifs(w_, total_, period_.what_ifs);
    w_.end_object().member("yardstick", yardstick_text(total_.saving)).end_object();
    return std::move(text_);
}

}  // namespace dynaplan::estimate
