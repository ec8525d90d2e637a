#include "runtime/fleet_events.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/plural.hpp"
#include "core/role_name.hpp"
#include "explain/explanation.hpp"
#include "explain/pool_text.hpp"
#include "explain/trial_text.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::runtime {

namespace {

// Each event with the key of its episode.
using KeyedEvents = std::vector<std::pair<std::string, FleetEvent>>;

void add_fallbacks(Role role, const std::vector<PoolResult>& pools, KeyedEvents& found) {
    for (const PoolResult& pool : pools) {
        if (pool.reason != PoolReason::fallback) continue;
        FleetEvent event{"PoolFallback", true, role, {pool.name}, ""};
        event.message = fmt::format("Pool {} stands in for replicas that have not started, and is set to {}.",
                                    pool.name, pluralized(pool.replicas.count(), "replica"));
        for (const PoolResult& other : pools) {
            if (&other == &pool || (!other.unavailable_since && other.unavailable == Replicas{0})) continue;
            event.pools.push_back(other.name);
            event.message +=
                other.replicas == Replicas{0}
                    ? fmt::format(" Pool {} is unavailable; check its pods, quota and free GPUs.", other.name)
                    : fmt::format(" Pool {} has {} of {} ready; check its pods, quota and free GPUs.",
                                  other.name, other.ready.count(), other.replicas.count());
        }
        found.emplace_back("fallback " + pool.name, std::move(event));
    }
}

// A cause begins with its kind, and another kind is a new episode.
void add_obstacles(Role role, const std::vector<ObstacleResult>& obstacles, KeyedEvents& found) {
    for (const ObstacleResult& obstacle : obstacles) {
        const std::string_view reason = obstacle.unschedulable > Replicas{0} ? "ReplicasCannotStart"
                                        : obstacle.disrupted > Replicas{0}   ? "ReplicasDisrupted"
                                                                             : "ScaleNotApplied";
        found.emplace_back(
            fmt::format("{} {} {} {}", reason, to_string(role), obstacle.pool,
                        obstacle.cause.substr(0, obstacle.cause.find(':'))),
            FleetEvent{reason, true, role, {obstacle.pool}, explain::obstacle_finding(obstacle)});
    }
}

void add_limits(RoleName name, const RoleWhy& why, TimePoint now, KeyedEvents& found) {
    const auto add = [&](std::string_view cause, const std::string& text) {
        FleetEvent event{"ScalingDoesNotHelp", true, name.role, {}, name.prefix() + text};
        if (why.stages) {
            for (const PoolResult& pool : why.stages->pools) {
                if (pool.replicas > Replicas{0}) event.pools.push_back(pool.name);
            }
        }
        found.emplace_back(fmt::format("{} {}", to_string(name.role), cause), std::move(event));
    };
    if (why.load_reason == Reason::sla_unreachable && why.best_reachable) {
        const std::string code = why.stages ? "" : " (sla_unreachable)";  // as in explanations
        add("target", "Scaling does not help" + code + ": an idle replica already takes " +
                          wire::brief(*why.best_reachable) +
                          ". Raise the latency target, or use faster replicas.");
    }
    if (!why.stages) return;
    constexpr double most_requests = 0.5;
    const CapacityResult& capacity = why.stages->capacity;
    if (capacity.attainment_source == AttainmentSource::measured &&
        capacity.attainment.value_or(1.0) < most_requests) {
        add("attainment", "Only " + wire::percent(capacity.attainment.value_or(0.0)) +
                              " of the requests meet the latency targets. See dynaplan status.");
        found.back().second.reason = "TargetsMissed";
    }
    for (const BaselineResult& baseline : why.stages->baselines)
        add(to_string(baseline.symptom), explain::baseline_finding(baseline, now, why.stages->demand));
}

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

std::vector<FleetEvent> FleetWarnings::update(Mode mode, const Why& why, TimePoint now) {
    KeyedEvents found;
    for (const Role role : all_roles) {
        const std::optional<RoleWhy>& own = why.role[role];
        if (own && own->stages) add_obstacles(role, own->stages->obstacles, found);
        if (own && own->stages) add_fallbacks(role, own->stages->pools, found);
        if (own) add_limits({mode, role}, *own, now, found);
    }
    std::vector<FleetEvent> events;
    for (auto& [key, event] : found) {
        const auto [entry, fresh] = episodes_.try_emplace(key);
        Episode& episode = entry->second;
        episode.seen = now;
        if (!fresh && now - episode.told < repeat_after) continue;
        episode.told = now;
        events.push_back(std::move(event));
    }
    std::erase_if(episodes_, [now](const auto& entry) { return now - entry.second.seen > episode_gap; });
    return events;
}

std::vector<FleetEvent> FleetEvents::look() {
    if (!service_.leading() || service_.planner().config().advisory) return {};
    const decision::DecisionRecord* open = service_.coordinator().open();
    if (open != nullptr && std::exchange(decision_, open->decision_id) != open->decision_id) {
        reason_ = open->reason;
        proposal_ = service_.last_proposal();
        if (proposal_ && proposal_->proposal != open->proposal) proposal_.reset();
    }
    const std::optional<DiagnosticsReport>& tick = service_.diagnostics();
    const TimePoint at = service_.diagnostics_at();
    if (!tick || std::exchange(last_tick_, at) == at) return {};
    return warnings_.update(service_.planner().config().mode, tick->why, at);
}

void FleetEvents::observe(const InventoryRead& read) {
    if (!read.expected) return;
    Count& count = counts_.try_emplace({read.role, read.pool}, Count{*read.expected}).first->second;
    if (count.replicas != *read.expected) count = {*read.expected, *read.expected > count.replicas};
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
    if (before.raised_by_hand && to < from &&
        std::ranges::count(limits, reason_.value_or(Reason::scale)) > 0) {
        event.warning = true;
        event.message += " A manual change was cut to what the budget and the maximum allow.";
    }
    return event;
}

}  // namespace dynaplan::runtime
