#include "plan/pipeline/limits/safety.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds load_memory{30.0 * 3600.0};  // holds yesterday's peak, also if today's comes later
constexpr double growth_factor = 2.0;          // covers the margin, a backlog and a trial together
constexpr Replicas few{3};                     // a small role needs these for the same
constexpr double near_bound_share = 0.75;      // of the bound; the rest is a step that can show an effect
constexpr Seconds proof_time{150.0};  // a short pause of a symptom has left the mean of a minute by then

double capacity_with(std::span<const ReplicaGroup> groups, Replicas ReplicaGroup::*count) {
    double capacity = 0.0;
    for (const ReplicaGroup& g : groups)
        capacity += g.capacity * static_cast<double>(g.serving_with(g.*count).count());
    return capacity;
}

// Returns false if a maximum or a budget has no room.
bool raise(ReplicaGroup& group, Replicas count, Amounts& room) {
    Amounts left = room;
    for (std::size_t r = 0; r < resource_count; ++r)
        left[r] -= group.takes[r] * static_cast<double>((count - group.target).count());
    if (count > group.most || std::ranges::min(left) < 0.0) return false;
    group.target = count;
    room = left;
    return true;
}

bool keep_needed_replicas(std::span<ReplicaGroup> groups, double load, Amounts& room) {
    const double needed = std::min(load, capacity_with(groups, &ReplicaGroup::desired)) - replica_rounding;
    bool changed = false;
    for (ReplicaGroup& g : groups) {
        while (g.serving_with(g.target) < g.serving_with(g.desired) &&
               capacity_with(groups, &ReplicaGroup::target) < needed &&
               raise(g, std::max(g.target, g.unready_kept) + Replicas{1}, room))
            changed = true;
    }
    return changed;
}

bool start_one_replica(std::span<ReplicaGroup> groups, Amounts& room) {
    const auto will_serve = [](const ReplicaGroup& g) {
        return g.serving_with(g.target) > Replicas{0} || (g.can_start && g.target > Replicas{0});
    };
    if (std::ranges::any_of(groups, will_serve)) return false;
    return std::ranges::any_of(groups,
                               [&](ReplicaGroup& g) { return g.can_start && raise(g, Replicas{1}, room); });
}

}  // namespace

Replicas ReplicaGroup::serving_with(Replicas count) const {
    return std::clamp(count - unready_kept, Replicas{0}, ready);
}

std::optional<SafetyLimit> keep_serving(std::span<ReplicaGroup> groups, double load, bool requests_arrive,
                                        Amounts& room) {
    if (keep_needed_replicas(groups, load, room)) return SafetyLimit::serving_replicas;
    if (requests_arrive && start_one_replica(groups, room)) return SafetyLimit::not_zero;
    return std::nullopt;
}

// Behind a bottleneck that all replicas share, more replicas only have smaller batches beside the same queue,
// which passes for a higher need. The doubt outlasts the queue, as the limits do that were learned meanwhile.
double GrowthBound::believed(double need, const ServedWork& now, bool queued) {
    const ServedWork before = believed_.value_or(now);
    const bool grew_in_vain = now.ready > before.ready && now.work <= clear_change_factor * before.work &&
                              now.at - before.at <= load_memory;
    doubted_ = grew_in_vain && (queued || doubted_);
    if (doubted_) return std::min(need, static_cast<double>(before.ready.count()));
    believed_ = now;
    return need;
}

// Each proof must last, and exceed the work of the last one, so a load that only comes and goes proves one
// step at most.
void GrowthBound::observe(TimePoint now, double need, Replicas ready, double served, bool queued) {
    need = believed(need, {now, ready, served}, queued);
    bounds_.add(now,
                Replicas{static_cast<std::int64_t>(growth_factor * std::min(need, most_replicas))} + few);
    bounds_.forget_before(now - load_memory);
    if (proved_ && now - proved_->at > load_memory) proved_.reset();
    const auto bound = static_cast<double>(most().value_or(ready).count());
    const bool near = static_cast<double>(ready.count()) > near_bound_share * bound;
    if (!near) before_ = {now, ready, served};
    const bool higher =
        before_ && ready > before_->ready &&
        served > clear_change_factor * std::max(before_->work, proved_.value_or(ServedWork{}).work);
    higher_since_ = higher ? std::optional{higher_since_.value_or(now)} : std::nullopt;
    if (higher_since_ && now - *higher_since_ >= proof_time) proved_ = {now, ready, served};
}

std::optional<Replicas> GrowthBound::most() const {
    const std::optional<Replicas> by_load = bounds_.largest(TimePoint::min());
    if (!proved_) return by_load;
    return std::max(
        by_load,
        std::optional{Replicas{std::llround(growth_factor * static_cast<double>(proved_->ready.count()))}});
}

}  // namespace dynaplan::plan::pipeline
