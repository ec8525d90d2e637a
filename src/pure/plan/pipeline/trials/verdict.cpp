#include "plan/pipeline/trials/verdict.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/scales.hpp"
#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double expected_share = 0.5;     // of what the new replicas should have done counts as help
constexpr double admitted_share = 0.25;    // the same for the share of requests, since clients may retry
constexpr double work_noise_factor = 1.5;  // work varies more than requests, because lengths differ

// The relative noise of a difference between two counts of random arrivals.
double noise_between(const TrialSample& before, const TrialSample& after) {
    return symptom_deviations *
           std::sqrt(1.0 / std::max(1.0, before.requests) + 1.0 / std::max(1.0, after.requests));
}

double growth_of(const TrialSample& before, const TrialSample& after) {
    return after.replicas / before.replicas - 1.0;
}

bool serves_more_than(double work, const TrialSample& before, const TrialSample& after) {
    const double noise = after.overloaded ? 0.0 : work_noise_factor * noise_between(before, after);
    return work > 0.0 &&
           after.work > work * (1.0 + std::max(expected_share * growth_of(before, after), noise));
}

// While a limit per replica holds requests back, the new replicas are as full as the old ones were.
bool as_full(const TrialSample& before, const TrialSample& after) {
    return clear_change_factor * std::min(1.0, after.utilization) >= std::min(1.0, before.utilization) &&
           !passed_its_limit(before, after);
}

// A symptom that swings must fall at its peaks too. Levels are totals, or shares of all requests, so a
// shorter queue per engine is no fall.
bool fell(const TrialSample& before, const TrialSample& after, Symptom symptom) {
    const double drop = std::min(before.level - after.level, before.peak - after.peak);
    if (symptom == Symptom::queue || symptom == Symptom::saturation)
        return drop > expected_share * before.level;
    const double expected =
        std::min(before.level, growth_of(before, after) * std::max(1.0 - before.level, before.level));
    return drop > std::max(expected_share * expected, std::sqrt(before.level) * noise_between(before, after));
}

// The symptom lasts, and the fleet has still gained what a limit per replica would give.
bool eased(const TrialSample& before, const TrialSample& after, Symptom symptom) {
    const bool lower = after.complete && fell(before, after, symptom);
    if (symptom == Symptom::late_requests && lower) return true;
    // A quota admits the same share of a load that rises by itself.
    const bool same_share =
        symptom == Symptom::rejections &&
        1.0 - after.level < (1.0 - before.level) * (1.0 + admitted_share * growth_of(before, after));
    return as_full(before, after) && (lower || (!same_share && serves_more_than(before.work, before, after)));
}

}  // namespace

bool passed_its_limit(const TrialSample& before, const TrialSample& after) {
    return std::min(1.0, after.utilization) > clear_change_factor * before.utilization;
}

Verdict verdict_of(const TrialSample& before, const TrialSample& after, const TrialHistory& history) {
    if (history.came_and_went) return Verdict::did_not_help;
    if (after.replicas <= before.replicas || after.requests <= 0.0) return Verdict::unknown;
    if (before.replicas <= 0.0) return Verdict::helped;
    if (before.gone) return Verdict::unknown;
    // A symptom that ends proves nothing, unless it has hidden work, or would have returned.
    if (after.gone) {
        const bool uncovered = history.calm_work > 0.0 &&
                               serves_more_than(std::max(history.calm_work, before.work), before, after);
        const bool proved = uncovered || (after.complete && history.stayed_away);
        return proved && !passed_its_limit(before, after) ? Verdict::helped : Verdict::unknown;
    }
    if (eased(before, after, history.symptom)) return Verdict::helped;
    const bool other_load =
        after.work > before.work * std::max(other_load_factor, 1.0 + noise_between(before, after));
    const bool comparable =
        after.complete && !before.overloaded && !after.overloaded && !other_load && !history.refused;
    return comparable ? Verdict::did_not_help : Verdict::unknown;
}

}  // namespace dynaplan::plan::pipeline
