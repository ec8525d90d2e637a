// How the symptoms between two trials confirm or refute a learned limit.
#include "plan/pipeline/trials/growth_check.hpp"

namespace dynaplan::plan::pipeline {

// One limit in front of the engines shows as any symptom but late requests.
bool GrowthCheck::limit_explains(Symptom symptom, Role role) const {
    return ended_ && limit_[role].found_at() > 0.0 &&
           (symptom == Symptom::late_requests) == (ended_->symptom == Symptom::late_requests);
}

bool GrowthCheck::at_its_limit(const GrowthInput& r) const {
    return limit_[r.tick->role].reached_at(window_.mean(0.0).utilization[r.tick->role]);
}

// The symptom had gone, and is back although every role is below its limit.
bool GrowthCheck::came_by_itself(Symptom symptom, Roles roles) const {
    bool explained = false;
    for (const GrowthInput& r : roles) {
        const Role role = r.tick->role;
        if (r.overloaded() ||
            limit_[role].reached_at(window_.utilization_with(symptom, role, swing_window_s)))
            return false;
        explained = explained || limit_explains(symptom, role);
    }
    return cured_ && explained;
}

void GrowthCheck::test_limits(Roles roles, bool calm, double seconds) {
    const bool overloaded = std::ranges::any_of(roles, &GrowthInput::overloaded);
    cured_ = cured_ || calm;
    for (const Symptom s : all_symptoms) {
        if (lasted_s_[s] < least_evidence_s || !present(s) || !came_by_itself(s, roles)) continue;
        baselines_.wait(s).extend(roles.front().tick->now, window_.mean(swing_window_s).level[s]);
        for (const Role role : all_roles) limit_[role].refute();
    }
    for (const GrowthInput& r : roles) {
        const Role role = r.tick->role;
        const bool returned = std::ranges::any_of(
            all_symptoms, [&](Symptom s) { return present(s) && limit_explains(s, role); });
        if (returned && !overloaded && at_its_limit(r)) limit_[role].confirm();
        limit_[role].age(seconds, r.demand->served);
        if (calm && r.tick->ready > Replicas{0}) limit_[role].observe(recent().utilization[role]);
    }
    const RoleTick& tick = *roles.front().tick;
    const bool has_limit = limit_.prefill.found_at() + limit_.decode.found_at() > 0.0;
    if (ended_ && !has_limit && tick.now - ended_->at > tick.startup + Seconds{level_window_s})
        ended_.reset();
}

}  // namespace dynaplan::plan::pipeline
