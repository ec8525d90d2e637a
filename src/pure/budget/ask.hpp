// What a deployment tells the arbiter (arbiter.hpp): what it runs, what it has promised, what it would run if
// GPUs were unlimited, and what a GPU is worth to it.
#pragma once

#include <cstdint>
#include <optional>

#include "core/reasons.hpp"
#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan::budget {

struct RoleAsk {
    Gpus each{1};        // GPUs per replica
    Replicas minimum{};  // as configured
    Replicas wanted{};   // what the planner would propose without a budget
    Replicas running{};  // ready now
    Replicas target{};   // of the newest decision, where it stands or may still be carried out
    bool operator==(const RoleAsk&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(each, minimum, wanted, running, target);
    }
};

struct Ask {
    PerRole<std::optional<RoleAsk>> role;  // of the roles that the deployment has
    std::optional<Gpus> most;              // its own maximum, where it has one
    // Of the target that stands until the newest decision has been acknowledged: a decrease that fails leaves
    // it in force.
    Gpus earlier{};
    Reason reason = Reason::no_change;  // why it wants that
    // SLO loss avoided per GPU: the share of the deployment's requests that miss their targets for each GPU
    // that it wants and does not have, times its weight.
    double value = 0.0;
    bool fixed = false;  // cannot give anything back now: paused, standing by, or only advising
    bool operator==(const Ask&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(role, most, earlier, reason, value, fixed);
    }
};

// More than any budget: larger sums are told as this.
inline constexpr Gpus unlimited_gpus{std::int64_t{1} << 50};

// GPUs of both roles.
[[nodiscard]] Gpus minimum_of(const Ask&);
[[nodiscard]] Gpus wanted_of(const Ask&);  // at least the minimum, at most its own maximum
[[nodiscard]] Gpus targets_of(const Ask&);
// What running replicas and targets hold: the largest of the sums, since a decision that moves GPUs from one
// role to the other is one decision.
[[nodiscard]] Gpus held_by(const Ask&);

// The GPUs that the deployment's planner would use of `limit`: replicas are whole, and its own clamp
// (plan/sizing/budget.hpp) says how many of each role it would run.
[[nodiscard]] Gpus usable(const Ask&, Gpus limit);
// What of `limit` is worth giving: no more than is used, unless the planner's clamp would then use less
// still. It shares in proportion and rounds down, so that some of a pair's GPUs can lie idle.
[[nodiscard]] Gpus trimmed(const Ask&, Gpus limit);
// The smallest limit above `limit` that buys at least one replica more; empty where it has all that it wants.
[[nodiscard]] std::optional<Gpus> next_useful(const Ask&, Gpus limit);

// The value of an ask. Requests beyond what the replicas can carry miss their targets, so that each GPU of
// what is wanted carries the same share of them.
[[nodiscard]] double loss_avoided_per_gpu(const Ask&, double weight);

}  // namespace dynaplan::budget
