// An operator takes load out of what the policy has learned. The fleet is still sized for that load while it
// lasts.
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

void Pipeline::forget_load(const LoadForgotten& order, TimePoint now) {
    if (!order.from || !order.until) {
        for (const Role role : roles_) {
            state(role).tuner = {};
            state(role).losses = {};
            state(role).cache.forget_collapse();
        }
        return;
    }
    if (*order.from < measured_at_) {
        for (const Role role : roles_) {
            state(role).tuner.leave_out(seconds_of(*order.from), seconds_of(*order.until));
            state(role).losses.forget(*order.from, *order.until);
            state(role).cache.forget_collapse();
        }
        leave_out_of_patterns(*order.from, std::min(*order.until, now), now);
    }
    if (*order.until <= now) return;
    if (left_out_ && left_out_->first < now) leave_out_of_patterns(left_out_->first, now, now);
    left_out_ = {*order.from, *order.until};
}

void Pipeline::leave_out_of_patterns(TimePoint from, TimePoint until, TimePoint now) {
    // The patterns end with the last measuring interval.
    const TimePoint end = std::min(now, measured_at_.value_or(now));
    for (const Role role : roles_) state(role).demand.leave_out((end - from).count(), (end - until).count());
}

// The patterns take no load until the level has settled after the period. Then they bridge the gap.
void Pipeline::end_left_out_period(TimePoint now) {
    if (!left_out_ || now < left_out_->second + Seconds{level_window_s}) return;
    leave_out_of_patterns(left_out_->first, left_out_->second, now);
    left_out_.reset();
}

std::optional<Seconds> Pipeline::left_out_for(TimePoint now) const {
    if (!left_out_ || now < left_out_->first || now >= left_out_->second) return std::nullopt;
    return left_out_->second - now;
}

LoadMemory Pipeline::load_memory(TimePoint from, TimePoint until) const {
    return {Seconds{state(roles_.back()).tuner.record().known_s(seconds_of(from), seconds_of(until))},
            left_out_};
}

}  // namespace dynaplan::plan::pipeline
