// A planner's counts as a shared budget sees them: those of the whole deployment, of one role, or of one
// pool. The replicas of pools differ in size, so a whole role that has pools is counted in single GPUs.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "budget/ask.hpp"
#include "plan/planner.hpp"

namespace dynaplan::budget {

struct Scope {
    std::optional<Role> role{};  // empty: the whole deployment
    std::optional<std::size_t> pool{};
    bool operator==(const Scope&) const = default;
};
// One for each pool, or for each role if there are no pools.
[[nodiscard]] std::vector<Scope> workload_scopes(const PlannerConfig&);
[[nodiscard]] bool any_workload_missing(const plan::Planner&);

class ScopeCounts {
public:
    ScopeCounts(const plan::Planner& planner, Scope scope) : planner_{planner}, scope_{scope} {}

    // Of the pool or the role; empty for the whole.
    [[nodiscard]] std::string name() const;
    [[nodiscard]] std::span<const Role> roles() const;
    [[nodiscard]] Gpus unit(Role) const;
    [[nodiscard]] Replicas minimum(Role) const;
    [[nodiscard]] Replicas last(Role) const;  // as in RoleAsk
    [[nodiscard]] Replicas running(Role, TimePoint now) const;
    [[nodiscard]] std::optional<Replicas> expected(Role) const;
    // Empty before the first tick.
    [[nodiscard]] std::optional<Replicas> wanted(Role) const;
    [[nodiscard]] Needs needs(Role) const;
    // By a proposal or a decision.
    [[nodiscard]] std::optional<Replicas> ordered(Role role, const auto& order) const {
        if (pooled()) return units_in(role, order.pools);
        return role == Role::prefill ? order.prefill : order.decode;
    }
    [[nodiscard]] plan::Planner::GpuUse use(Role role) const { return planner_.gpu_use(role, scope_.pool); }
    // What a count takes. A workload that is not found takes nothing.
    [[nodiscard]] Gpus real_gpus(Role, Replicas) const;
    // A role whose replicas differ in size is counted in single GPUs.
    [[nodiscard]] Ask in_real_gpus(Ask) const;

private:
    [[nodiscard]] bool pooled() const { return !planner_.config().pools.empty(); }
    [[nodiscard]] Replicas units_in(Role, const PoolCounts&) const;

    const plan::Planner& planner_;
    Scope scope_;
};

}  // namespace dynaplan::budget
