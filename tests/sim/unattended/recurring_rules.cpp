#include "recurring_rules.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>

#include "rules.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double disturbed_factor = 1.25;  // on the twin's mean count, plus extra_in_the_mean
constexpr double calm_factor = 1.1;        // a fleet may be this far above its twin without any symptom
constexpr double extra_in_the_mean = 1.0;
constexpr double extra_in_a_trial = 3.0;  // a few requests size the trial of a small fleet
constexpr double headroom = 1.25;         // on a load
constexpr double extra_in_the_ceiling = 4.0;
constexpr double peak_window_s =
    30.0 * minute_s;  // the twin may have the same peak this much earlier or later
constexpr double recovery_s = 90.0 * minute_s;
constexpr double error_budget = 1.0;  // percent
constexpr double extra_misses = 2.0;  // percentage points
constexpr double chance_misses =
    1.5;  // factor on the twin's misses beyond the budget, which are a few incidents
constexpr double drain_factor = 10.0;  // a tenth of headroom works a queue off in 10 times its length
constexpr double fewest_judged_s = 45.0 * minute_s;
constexpr double runaway_factor = 6.0;  // on the allowed mean
constexpr double runaway_replicas = 2000.0;

}  // namespace

std::string Figure::describe() const { return sentence(value, what, ", twin ", twin, ", allowed ", allowed); }

double ceiling_for(double load) { return 2.0 * std::ceil(headroom * load) + extra_in_the_ceiling; }

RecurringRules::RecurringRules(const RecurringCase& c, const Run& twin)
    : case_{c}, p_{c.deployment()}, trouble_{c.disturbances().front()}, twin_{twin} {
    p_.length_s = time_of(twin.steps.size());
    const double factor = trouble_.kind == Kind::spike ? trouble_.size
                          : trouble_.on_top            ? 1.0 / (1.0 - trouble_.size)
                                                       : 1.0;
    for (std::size_t end = step_at(minute_s); end <= step_at(recurs_until_s); ++end) {
        double arrived = 0.0;
        for (std::size_t i = end - step_at(minute_s); i < end; ++i)
            arrived += twin.steps.at(i).requests.arrived;
        const bool troubled = trouble_.active(time_of(end - 1), minute_s);
        highest_rate_ = std::max(highest_rate_, (troubled ? factor : 1.0) * arrived / minute_s);
    }
    // A planner cannot tell the queue of a wrong gauge from a real one.
    if (trouble_.is_gauge()) highest_rate_ += trouble_.size / minute_s;
}

Run RecurringRules::run_case() const {
    const Span disturbed = span_of(twin_, warm_up_s, recurs_until_s);
    PerRole<double> left;  // replica-seconds
    for (const Role role : roles_in(p_.mode))
        left[role] =
            runaway_factor * disturbed.length_s() * allowed_mean(role, disturbed.mean_target(twin_, role));
    return run(p_, case_.disturbances(), [&](const Run& so_far) {
        const double now_s = time_of(so_far.steps.size() - 1);
        if (now_s < warm_up_s) return false;
        bool runs_away = false;
        for (const Role role : roles_in(p_.mode)) {
            const double target = so_far.steps.back().role[role].target;
            if (now_s < recurs_until_s) left[role] -= target * step_s;
            runs_away = runs_away || left[role] < 0.0 || target > runaway_replicas;
        }
        return runs_away;
    });
}

double RecurringRules::highest_load(Role role) const { return highest_rate_ / p_.capacity(role); }

double RecurringRules::allowed_mean(Role role, double twin_mean) const {
    if (case_.trouble != Trouble::bursts) return disturbed_factor * twin_mean + extra_in_the_mean;
    // A static fleet for the peak, with the headroom that an undisturbed fleet may have.
    return most_replicas_for(highest_load(role));
}

template <class F>
Figure RecurringRules::worst_role(const F& figure_of) const {
    std::vector<Figure> figures;
    for (const Role role : roles_in(p_.mode)) figures.push_back(figure_of(role));
    return std::ranges::max(figures, {}, &Figure::share_of_allowed);
}

Figure RecurringRules::mean(const Run& r) const {
    const Span span = span_of(r, warm_up_s, recurs_until_s);
    return worst_role([&](Role role) {
        const double usual = span.mean_target(twin_, role);
        // A count that is too large to simulate is taken to stay.
        if (const double last = r.steps[span.steps.back()].role[role].target; last > runaway_replicas)
            return Figure{last, usual, allowed_mean(role, usual),
                          sentence(' ', to_string(role), " replicas at the end")};
        return Figure{span.mean_target(r, role), usual, allowed_mean(role, usual),
                      sentence(' ', to_string(role), " replicas in the mean", span.name())};
    });
}

// The peak of one window.
Figure RecurringRules::peak_of(Role role, const Run& r, double from_s) const {
    const Span span = span_of(r, from_s, from_s + peak_window_s);
    const double usual =
        span_of(twin_, from_s - peak_window_s, from_s + 2.0 * peak_window_s).highest_target(twin_, role);
    const double one_trial = calm_factor * trouble_.trial * usual + extra_in_a_trial;
    const bool by_load = case_.trouble == Trouble::bursts || case_.restarts == Restarts::loop;
    // After the trouble, the load may still rise.
    const double allowed =
        by_load ? std::max(ceiling_for(highest_load(role)), from_s < recurs_until_s ? 0.0 : one_trial)
                : one_trial;
    return {span.highest_target(r, role), usual, allowed,
            sentence(' ', to_string(role), " replicas at the peak", span.name())};
}

Figure RecurringRules::peak(const Run& r) const {
    return worst_role([&](Role role) {
        std::vector<Figure> figures;
        for (std::size_t i = step_at(warm_up_s); i < r.steps.size(); i += step_at(peak_window_s))
            figures.push_back(peak_of(role, r, time_of(i)));
        return std::ranges::max(figures, {}, &Figure::share_of_allowed);
    });
}

Figure RecurringRules::misses_in(const Span& span, const Run& r) const {
    if (span.length_s() < fewest_judged_s) return {.what = "% missed: too little time to judge"};
    const double usual = 100.0 - span.percent_in_time(twin_);
    return {100.0 - span.percent_in_time(r), usual,
            error_budget + extra_misses + chance_misses * std::max(0.0, usual - error_budget),
            "% missed" + span.name()};
}

Figure RecurringRules::misses(const Run& r) const {
    // No fleet serves in time what a router's limit holds back, or what waits behind its queue.
    const auto judged = [&](double at_s) {
        return !trouble_.limits_router() || !trouble_.active(at_s, drain_factor * trouble_.queue_s);
    };
    return misses_in(span_of(r, warm_up_s, recurs_until_s, judged), r);
}

std::vector<std::string> RecurringRules::broken(const Run& r) const {
    // A load that wanders needs more headroom than the rules of a twin allow.
    std::vector<std::string> rules =
        p_.wander > 0.0 ? broken_rules_of_any_twin(twin_) : broken_rules_of_twin(p_, twin_);
    const auto check = [&](const char* rule, const Figure& figure) {
        if (!figure.holds()) rules.push_back(sentence(rule, ": ", figure.describe()));
    };
    if (!r.violation.empty()) rules.push_back(r.violation);
    if (r.steps.size() < twin_.steps.size())
        rules.push_back(
            sentence("runaway: stopped in minute ", std::floor(time_of(r.steps.size()) / minute_s)));
    check("bounded peak", peak(r));
    if (case_.restarts == Restarts::loop) return rules;
    check("bounded mean", mean(r));
    if (case_.trouble == Trouble::bursts) return rules;
    check("in time", misses(r));

    const Span after = span_of(r, recurs_until_s + recovery_s, run_s);
    if (after.steps.empty()) return rules;
    check("forgets", worst_role([&](Role role) {
              const double usual = after.mean_target(twin_, role);
              return Figure{after.mean_target(r, role), usual, calm_factor * usual + extra_in_the_mean,
                            sentence(' ', to_string(role), " replicas in the mean", after.name())};
          }));
    check("forgets", misses_in(after, r));
    return rules;
}

}  // namespace dynaplan::unattended
