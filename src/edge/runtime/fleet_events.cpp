#include "runtime/fleet_events.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/plural.hpp"
#include "core/role_name.hpp"
#include "explain/explanation.hpp"
#include "explain/pool_text.hpp"

namespace dynaplan::runtime {

namespace {

// Why the role, and then the pool, has its new count.
std::string cause_of_change(const ScaleTo& proposal, Role role, const std::string& pool, Replicas to) {
    const std::optional<RoleWhy>& why = proposal.why.role[role];
    if (!why) return "";
    const Replicas total = (role == Role::prefill ? proposal.prefill : proposal.decode).value_or(to);
    RoleWhy plain = *why;
    plain.clamps.clear();  // their names mean nothing to the owner of a workload
    std::string text = ": " + explain::change_detail(role, plain, total);
    if (!why->stages) return text;
    const std::vector<PoolResult>& pools = why->stages->pools;
    const auto own = std::ranges::find(pools, pool, &PoolResult::name);
    if (own == pools.end()) return text;
    const std::string_view cause = explain::pool_cause(*own);
    if (text.find(cause) != std::string::npos) text.clear();  // the next sentence would repeat it
    return fmt::format("{}. Pool {} has this count because {}", text, pool, cause);
}

}  // namespace

explain::Conditions FleetWarnings::update(const explain::Conditions& conditions, TimePoint now) {
    explain::Conditions events;
    for (const explain::Condition& one : conditions) {
        const bool is_slight =
            one.type == explain::ConditionType::targets_missed && one.severity != explain::Severity::critical;
        if (explain::kind_of(one.type).event.empty() || is_slight) continue;
        const auto [entry, fresh] = episodes_.try_emplace(one.key());
        Episode& episode = entry->second;
        episode.seen = now;
        if (!fresh && now - episode.told < repeat_after) continue;
        episode.told = now;
        events.push_back(one);
    }
    std::erase_if(episodes_, [now](const auto& entry) { return now - entry.second.seen > episode_gap; });
    return events;
}

void FleetEvents::look() {
    const decision::DecisionRecord* open = service_.coordinator().open();
    if (open != nullptr && std::exchange(decision_, open->decision_id) != open->decision_id) {
        reason_ = open->reason;
        proposal_ = service_.last_proposal();
        if (proposal_ && proposal_->proposal != open->proposal) proposal_.reset();
    }
}

void FleetEvents::observe(const InventoryRead& read) {
    if (!read.expected) return;
    Count& count = counts_.try_emplace({read.role, read.pool}, Count{*read.expected}).first->second;
    if (*read.expected > count.replicas) count.raised_to = read.expected;
    count.replicas = *read.expected;
}

FleetEvent FleetEvents::scaled(Role role, const std::string& pool, Replicas from, Replicas to) {
    FleetEvent event{"Scaled", false, role, {}, ""};
    if (!pool.empty()) event.pools.push_back(pool);
    const RoleName name{service_.planner().config().mode, role};
    event.message = fmt::format("Scaled{} from {} to {} (decision {}, {}){}.",
                                pool.empty() ? name.between(" ", "") : " pool " + pool, from.count(),
                                pluralized(to.count(), "replica"), decision_.value_or(0),
                                to_string(reason_.value_or(Reason::scale)),
                                proposal_ ? cause_of_change(*proposal_, role, pool, to) : "");
    const Count before = std::exchange(counts_[{role, pool}], {to});
    const auto limits = {Reason::budget_capped, Reason::maximum_applied, Reason::gpu_budget_reconcile,
                         Reason::power_budget_clamped};
    if (before.raised_to == from && to < from &&
        std::ranges::count(limits, reason_.value_or(Reason::scale)) > 0) {
        event.warning = true;
        event.message += " A manual change was cut to what the budget and the maximum allow.";
    }
    return event;
}

}  // namespace dynaplan::runtime
