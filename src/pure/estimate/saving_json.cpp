#include "estimate/saving_json.hpp"

#include <cmath>

#include "wire/base/figures.hpp"

namespace dynaplan::estimate {

namespace {

// A fleet that scales to zero can cost almost nothing, and a share of that says nothing.
bool is_substantial(double gpu_s, double seconds) {
    constexpr double least_gpus = 0.1;  // on average
    return gpu_s > least_gpus * seconds;
}

std::optional<double> attained(double in_time, double requests) {
    return requests > 0.0 ? std::optional{in_time / requests} : std::nullopt;
}

// `unit` is gpu_hours or cost.
void write_unit(wire::JsonWriter& w, const std::string& unit, const std::optional<Amounts>& known,
                bool substantial) {
    const Amounts amounts = known.value_or(Amounts{});
    const auto write = [&](const std::string& key, double value, bool shown = true) {
        w.member_or_null(key, known && shown ? std::optional{value} : std::nullopt);
    };
    const bool has_share = substantial && amounts.baseline > 0.0 && -amounts.saved() <= amounts.baseline;
    write("baseline_" + unit, amounts.baseline);
    write("baseline_" + unit + "_low", amounts.low);
    write("baseline_" + unit + "_high", amounts.high);
    write("real_" + unit, amounts.real);
    write("saved_" + unit + "_over_baseline", amounts.saved());
    write("saved_" + unit + "_over_baseline_ratio", has_share ? amounts.saved() / amounts.baseline : 0.0,
          has_share);
}

// The GPU-hours beyond those of the best HPA, as a share of those.
std::optional<double> over_best_hpa(const Saving& saving) {
    if (!is_substantial(saving.best_hpa_gpu_s, saving.scaled.seconds)) return std::nullopt;
    return saving.scaled.gpu_s / saving.best_hpa_gpu_s - 1.0;
}

std::string whole_percent(double share) { return wire::brief(std::round(100.0 * share)) + "%"; }

std::string rules_text(const ledger::Baseline& rules) {
    std::string text;
    for (const Role role : all_roles) {
        const std::optional<ledger::RoleBaseline>& own = rules[role];
        if (!own) continue;
        text += text.empty() ? "" : " + ";
        text += own->rule.is_fixed() ? "fixed " + wire::brief(own->rule.fewest)
                                     : "HPA " + whole_percent(own->rule.utilization);
    }
    return text;
}

std::string baseline_name(const ChosenBaseline& chosen) {
    const std::string rules = rules_text(chosen.rules);
    switch (chosen.source) {
        case BaselineSource::stated: return "as stated: " + rules;
        case BaselineSource::before: return "as before: " + rules;
        case BaselineSource::smallest_fixed: break;
    }
    return rules.empty() ? "smallest fixed fleet" : "smallest fleet: " + rules;
}

std::string baseline_note(BaselineMark mark, const ChosenBaseline& chosen) {
    const std::string remedy = "; to compare with it, set baseline";
    switch (mark) {
        case BaselineMark::seen_too_briefly:
            return "the load of the earlier fleet is known for only " +
                   wire::brief(chosen.seen_before_s / ledger::hour_s) + " hours, and a day is needed" +
                   remedy;
        case BaselineMark::no_rule_fits:
            return "the earlier fleet resembles no fixed count and no HPA" + remedy;
        case BaselineMark::roles_changed: return "the earlier fleet had other roles" + remedy;
        case BaselineMark::limits_unknown:
            return "the baseline is a range, because the earlier fleet never had such a load, so its limits "
                   "are unknown";
        case BaselineMark::load_revised:
            return "the baseline is a range, because a token is more or less load than it was before, as "
                   "with "
                   "new targets, engines or prompts";
        case BaselineMark::misses_setting: return "the baseline would have been below slo_attainment";
        case BaselineMark::sized_for_served:
            return "the smallest fleet is sized only for the load that the real fleet served";
        case BaselineMark::shortage_left_out:
            return "the time of an outage or an overload saves nothing, and is left out of both fleets";
    }
    return {};
}

void write_rule(wire::JsonWriter& w, const backtest::FleetRule& rule) {
    if (rule.is_fixed()) {
        w.member("replicas", rule.fewest);
        return;
    }
    w.member("utilization", rule.utilization).member("window_s", rule.window_s);
    if (rule.has_minimum) w.member("minimum", rule.fewest);
    if (rule.has_maximum) w.member("maximum", rule.most);
}

}  // namespace

void write_saving(wire::JsonWriter& w, const std::optional<Saving>& known) {
    const Saving saving = known.value_or(Saving{});
    const bool substantial = is_substantial(saving.gpu_hours.baseline * ledger::hour_s, saving.seconds);
    w.member_or_null("baseline_hours", known ? std::optional{saving.seconds / ledger::hour_s} : std::nullopt);
    write_unit(w, "gpu_hours", known ? std::optional{saving.gpu_hours} : std::nullopt, substantial);
    write_unit(w, "cost", saving.cost, substantial);
    w.member_or_null("baseline_attainment", attained(saving.baseline_in_time, saving.scaled.requests));
    w.member_or_null("real_attainment",
                     attained(saving.scaled.requests_in_time, saving.scaled.judged_requests));
    w.member_or_null("over_best_hpa_ratio", over_best_hpa(saving));
    w.member("saving_reliable", saving.reliable);
}

void write_chosen_baseline(wire::JsonWriter& w, const std::optional<ChosenBaseline>& known) {
    const ChosenBaseline chosen = known.value_or(ChosenBaseline{});
    w.member("baseline_source", known ? to_string(chosen.source) : std::string_view{"none"});
    w.member("baseline_name", known ? baseline_name(chosen) : std::string{"none"});
    w.key("baseline_settings").begin_object();
    for (const Role role : all_roles) {
        const std::optional<ledger::RoleBaseline>& own = chosen.rules[role];
        if (!own) continue;
        write_rule(w.key(to_string(role)).begin_object(), own->rule);
        w.end_object();
    }
    w.end_object().key("baseline_marks").begin_array();
    for (const BaselineMark mark : chosen.marks) w.value(to_string(mark));
    w.end_array().key("baseline_notes").begin_array();
    for (const BaselineMark mark : chosen.marks) w.value(baseline_note(mark, chosen));
    w.end_array();
}

std::string yardstick_text(const std::optional<Saving>& known) {
    const Saving saving = known.value_or(Saving{});
    const std::optional<double> over = over_best_hpa(saving);
    const std::optional<double> attainment = attained(saving.best_hpa_in_time, saving.scaled.requests);
    if (!over || !attainment) return {};
    const std::string distance =
        *over > 0.0 ? "within " + wire::brief(std::ceil(100.0 * *over)) + "% of" : "no more than";
    return "The real GPU-hours are " + distance +
           " those of the best possible HPA, which is tuned in hindsight and attains " +
           wire::percent(*attainment) + ".";
}

}  // namespace dynaplan::estimate
