#include "plan/classic/final_clamp.hpp"

#include <algorithm>

namespace dynaplan::plan {

namespace {

constexpr Seconds lower_time_needed{180.0};

}  // namespace

// Zero replicas are for traffic that is known to have stopped; any other time a minimum of zero means one.
Replicas FinalClamp::minimum(const ClampInput& in, Role role) const {
    const Replicas configured = (*in.roles)[role].minimum;
    const auto& silent = (*in.restraint)[role].minimum_at_least;
    if (silent && *silent > configured) return *silent;
    if (configured > Replicas{0}) return configured;
    const bool zero_allowed = config_.policy.scale_to_zero != ScaleToZero::never;
    return zero_allowed && (in.idle || (*in.roles)[role].standing() == Replicas{0}) ? Replicas{0}
                                                                                    : Replicas{1};
}

// What the role would get if nothing restrained it.
FinalClamp::Course FinalClamp::proposal(const ClampInput& in, Role role) const {
    const RoleFacts& facts = (*in.roles)[role];
    const std::optional<Replicas>& load = in.load->value[role];
    Course c;
    c.standing = facts.standing();
    c.wanted = c.standing;
    const bool unheard = (*in.restraint)[role].ready_unknown && facts.minimum > Replicas{0};
    if (c.standing == Replicas{0} && in.arrivals && !unheard) {
        c.wanted = std::max(Replicas{1}, facts.minimum);
        c.source = Reason::scale_from_zero;
    } else if (load && *load != facts.ready) {
        c.wanted = *load;
        c.source = *load > facts.ready ? Reason::scale_up : Reason::scale_down;
    }
    c.target = c.wanted;
    return c;
}

bool FinalClamp::lowering_sustained(const ClampInput& in, const Restraint& r) const {
    return r.lower_since && in.now - *r.lower_since >= lower_time_needed;
}

void FinalClamp::guard(const ClampInput& in, Role role, Course& c) const {
    const Restraint& r = (*in.restraint)[role];
    const RoleFacts& facts = (*in.roles)[role];
    const Replicas before = c.target;
    if (r.closed) {
        if (c.target < c.standing && lowering_sustained(in, r)) {
            // What is still pending may be taken back; what serves already may not be taken for it.
            c.target = std::max(c.target, std::min(c.standing, std::max(facts.ready, minimum(in, role))));
            c.cancels = c.target < c.standing;
        } else if (c.target < c.standing) {
            c.target = c.standing;
        } else if (r.frozen && c.source == Reason::scale_from_zero && r.closed != Reason::standby) {
            c.cancels = true;  // requests have come: the way to zero is taken back at once
        } else if (r.frozen) {
            c.target = std::min(c.target, c.standing);
        } else {
            // A step has been taken already and must not be taken twice; but a shrinking that is still under
            // way may be taken back.
            c.target = std::min(c.target, std::max(c.standing, facts.ready));
        }
        if (c.target != before || c.target == c.standing) c.held = r.closed;
    }
    // Overdue replicas are taken back once the ready ones are known to be enough.
    const auto vote = in.load->reason_of[role] ? in.load->reason_of[role] : in.load->reason;
    const bool calm = vote == Reason::no_change || vote == Reason::scale_down ||
                      vote == Reason::scale_down_refused_consolidation;
    if (r.overdue > Replicas{0} && !r.closed && !r.shrink_blocked &&
        config_.load_scaling_down_sensitivity > 0 && calm && c.target <= c.standing) {
        c.target = c.standing - r.overdue;
        c.source = Reason::scale_down;
        c.cancels = true;
    }
    if (r.shrink_blocked && c.target < c.standing && !c.cancels) {
        c.target = c.standing;
        c.held = r.shrink_blocked;
    }
    if (r.load_shrink_blocked && c.source == Reason::scale_down && c.target < c.standing && !c.cancels) {
        c.target = c.standing;
        c.held = r.load_shrink_blocked;
    }
    if (r.load_growth_blocked && c.source == Reason::scale_up && c.target > c.standing) {
        c.target = c.standing;
        c.held = r.load_growth_blocked;
    }
    if (r.growth_at_least && c.target > c.standing) {
        c.target = std::max(c.target, *r.growth_at_least + (c.target - c.standing));
    }
}

void FinalClamp::stage(Course& c, Replicas value, ClampStage name, std::vector<ClampStage>& clamps) const {
    if (value == c.target) return;
    c.target = value;
    clamps.push_back(name);
}

Reason FinalClamp::reason_of(const Course& c, const std::vector<ClampStage>& clamps) const {
    if (clamps.empty() || c.source == Reason::scale_from_zero) return c.source;
    switch (clamps.back()) {
        case ClampStage::step: return Reason::step_capped;
        case ClampStage::guard: return c.cancels ? c.source : c.held.value_or(c.source);
        case ClampStage::minimum: return Reason::minimum_applied;
        case ClampStage::floor: return Reason::floor_applied;
        case ClampStage::budget: return Reason::budget_capped;
        case ClampStage::maximum: return Reason::maximum_applied;
    }
    return c.source;
}

// What one role's growth may not take from the other: what serves, and what is on its way, which has been
// decided and counts against the budget already (case A15). Where both do not fit, what serves alone.
PerRole<Replicas> FinalClamp::kept(const ClampInput& in, const PerRole<Course>& course) {
    const PerRole<RoleFacts>& roles = *in.roles;
    const PerRole<Replicas> serving{roles.prefill.ready, roles.decode.ready};
    PerRole<Replicas> decided = serving;
    for (const Role role : all_roles) {
        decided[role] = std::max(decided[role], course[role].standing);
    }
    const PerRole<Replicas> fitted = budget_pair_shrink_only(*in.budget, decided, decided);
    return fitted.prefill == decided.prefill && fitted.decode == decided.decode ? decided : serving;
}

// What kept the role where it stands, if it would have moved.
std::optional<Reason> FinalClamp::held_by(const Course& c, const std::vector<ClampStage>& clamps) const {
    if (c.held || c.wanted == c.standing || clamps.empty()) return c.held;
    return reason_of(c, clamps);
}

ClampResult FinalClamp::apply(const ClampInput& in, Why& why) const {
    const std::int64_t step_max = config_.policy.decision_step_max.value_or(default_step_max);
    ClampResult result;
    PerRole<Course> course;
    PerRole<bool> frozen{};
    for (const Role role : roles_in(config_.mode)) {
        const Restraint& restraint = (*in.restraint)[role];
        std::vector<ClampStage>& clamps = why.role[role]->clamps;
        Course& c = course[role] = proposal(in, role);
        result.asked[role] = c.wanted;

        const Replicas lowest{step_max > 0 ? c.standing.count() - step_max : INT64_MIN};
        const Replicas highest{step_max > 0 ? c.standing.count() + step_max : INT64_MAX};
        stage(c, std::clamp(c.target, lowest, highest), ClampStage::step, clamps);
        const Replicas before_guard = c.target;
        guard(in, role, c);
        if (c.target != before_guard) clamps.push_back(ClampStage::guard);
        frozen[role] = restraint.closed && restraint.frozen && !c.cancels;
        if (frozen[role]) continue;
        const Replicas least = minimum(in, role);
        if (c.target < least && restraint.ready_unknown && c.target == c.standing) {
            c.held = restraint.shrink_blocked;  // to whoever has more, the minimum would be a shrinking
        } else {
            stage(c, std::max(c.target, least), ClampStage::minimum, clamps);
        }
    }

    for (const Role role : roles_in(config_.mode)) result.without_budget[role] = course[role].target;
    if (config_.mode == Mode::disagg) {
        const PerRole<Replicas> wanted{course.prefill.target, course.decode.target};
        PerRole<Replicas> final = budget_pair_shrink_only(*in.budget, wanted, kept(in, course));
        if (frozen.decode)
            final.prefill = budget_beside(*in.budget, Role::prefill, wanted.prefill, course.prefill.standing,
                                          course.decode.standing);
        if (frozen.prefill)
            final.decode = budget_beside(*in.budget, Role::decode, wanted.decode, course.decode.standing,
                                         course.prefill.standing);
        for (const Role role : all_roles) {
            if (!frozen[role]) stage(course[role], final[role], ClampStage::budget, why.role[role]->clamps);
        }
    } else {
        const Role role = entry_role(config_.mode);
        Course& c = course[role];
        const Replicas final = budget_single_shrink_only(*in.budget, role, c.target, (*in.roles)[role].ready);
        if (!frozen[role]) stage(c, final, ClampStage::budget, why.role[role]->clamps);
    }

    ScalingTarget target;
    bool any = false;
    for (const Role role : roles_in(config_.mode)) {
        const Course& c = course[role];
        if (c.target == c.standing) result.held[role] = held_by(c, why.role[role]->clamps);
        why.role[role]->held = result.held[role];
        if (c.target == c.standing && config_.policy.equal_decision == EqualDecision::suppress) continue;
        target[role] = c.target;
        if (c.target == c.standing) continue;
        const bool up = c.target > c.standing;
        const Reason reason = reason_of(c, why.role[role]->clamps);
        if (!any || up) result.reason = reason;
        any = true;
        result.cancels = result.cancels || c.cancels;
    }
    if (any) result.target = target;
    return result;
}

}  // namespace dynaplan::plan
