#include "global/global_planner.hpp"

#include <algorithm>
#include <numeric>

#include "core/assert.hpp"
#include "core/result.hpp"
#include "core/text.hpp"

namespace dynaplan::global {

namespace {

Ruling refusal(RulingKind kind, std::string message) { return {kind, std::move(message), {}}; }

// What makes no sense for any graph.
std::optional<std::string> fault_of(const std::vector<PoolTarget>& targets) {
    if (targets.empty()) return "target_replicas is empty";
    PerRole<bool> seen;
    for (const PoolTarget& target : targets) {
        const std::string role{to_string(target.role)};
        if (target.desired < Replicas{0}) return role + ": replica count must not be negative";
        if (std::exchange(seen[target.role], true)) return role + " is listed twice in target_replicas";
    }
    return std::nullopt;
}

// The pool that has the role; else the one of this name, if nothing says what its role is.
std::optional<std::size_t> pool_of(const GraphReading& graph, const PoolTarget& target) {
    const auto found = [&](auto&& is) -> std::optional<std::size_t> {
        const auto pool = std::find_if(graph.pools.begin(), graph.pools.end(), is);
        if (pool == graph.pools.end()) return std::nullopt;
        return static_cast<std::size_t>(pool - graph.pools.begin());
    };
    const auto of_role = found([&](const PoolReading& p) { return p.role == target.role; });
    if (of_role || !target.component_name) return of_role;
    return found([&](const PoolReading& p) { return !p.role && p.name == *target.component_name; });
}

Result<std::vector<PoolChange>> changes_of(const ScaleRequest& request, std::size_t number,
                                           const GraphReading& graph) {
    std::vector<PoolChange> changes;
    for (const PoolTarget& target : request.targets) {
        const auto pool = pool_of(graph, target);
        if (!pool)
            return failure(to_string(graph.id) + " has no pool for " + std::string{to_string(target.role)});
        const bool taken = std::ranges::any_of(changes, [&](const PoolChange& c) { return c.pool == *pool; });
        if (taken)
            return failure(to_string(graph.id) + ": both roles refer to pool " + graph.pools[*pool].name);
        const PoolReading& now = graph.pools[*pool];
        changes.push_back(
            {number, *pool, target.role, now.replicas, target.desired, now.gpus_each.value_or(Gpus{0})});
    }
    return changes;
}

// Why nobody can tell what a graph takes; empty when it can be told.
std::string unknown_part(const GraphReading& graph) {
    if (graph.state == GraphState::unreadable) return to_string(graph.id) + ": " + graph.trouble;
    for (const PoolReading& pool : graph.pools) {
        // A pool without a role may well take none, as a frontend does.
        if (!pool.gpus_each || *pool.gpus_each < Gpus{pool.role ? 1 : 0})
            return to_string(graph.id) + ": " + pool.name + " does not specify GPUs per replica";
    }
    return {};
}

Gpus gpus_of(const std::vector<GraphReading>& graphs) {
    Gpus total{};
    for (const GraphReading& graph : graphs) {
        for (const PoolReading& pool : graph.pools)
            total = total + pool.replicas * pool.gpus_each.value_or(Gpus{0});
    }
    return total;
}
Gpus gpus_of(const std::vector<PoolChange>& changes) {
    return std::accumulate(changes.begin(), changes.end(), Gpus{0},
                           [](Gpus sum, const PoolChange& change) { return sum + change.gpus(); });
}

Gpus largest_replica(const std::vector<PoolChange>& changes, Gpus largest = Gpus{0}) {
    for (const PoolChange& change : changes) {
        if (change.to != change.from) largest = std::max(largest, change.gpus_each);
    }
    return largest;
}

bool grows_and_shrinks(const std::vector<PoolChange>& changes) {
    return std::ranges::any_of(changes, [](const PoolChange& c) { return c.to > c.from; }) &&
           std::ranges::any_of(changes, [](const PoolChange& c) { return c.to < c.from; });
}

// Alone a request may not cross a bound; but the ceiling never forbids to take less, nor the floor to take
// more (G-3).
bool fits_alone(const BudgetBand& band, Gpus before, Gpus after, Gpus slack) {
    BudgetBand asked = band;
    if (after < before) asked.ceiling.reset();
    if (after > before) asked.floor.reset();
    return asked.holds(after, slack);
}

std::string budget_message(const BudgetBand& band, Gpus before, Gpus after) {
    std::string text = "total GPU count would be " + std::to_string(after.count()) + " (currently " +
                       std::to_string(before.count()) + "); allowed: ";
    if (band.floor) text += std::to_string(band.floor->count()) + " to ";
    return text + (band.ceiling ? std::to_string(band.ceiling->count()) : "unlimited");
}

Ruling granted(const ScaleRequest& request, std::size_t own, const std::vector<PoolChange>& partners,
               const std::vector<PoolChange>& changes, const std::vector<GraphReading>& graphs) {
    struct Step {
        GraphStep step;
        Gpus change{};
    };
    std::vector<std::pair<std::size_t, Step>> steps{
        {own, {{request.graph, request.targets}, gpus_of(changes)}}};
    for (const PoolChange& partner : partners) {
        const GraphReading& graph = graphs[partner.graph];
        auto step = std::ranges::find_if(steps, [&](const auto& s) { return s.first == partner.graph; });
        if (step == steps.end()) step = steps.insert(steps.end(), {partner.graph, {{graph.id, {}}, Gpus{0}}});
        step->second.step.targets.push_back({partner.role, graph.pools[partner.pool].name, partner.to});
        step->second.change = step->second.change + partner.gpus();
    }
    std::ranges::stable_sort(steps, {}, [](const auto& s) { return s.second.change; });
    Ruling ruling{RulingKind::scaled, to_string(request.graph) + " scaled", {}};
    if (!partners.empty()) ruling.message += ", together with pending requests for other pools";
    for (auto& [number, step] : steps) ruling.steps.push_back(std::move(step.step));
    return ruling;
}

// Whatever its pools take, the total sinks.
bool only_shrinks(const std::vector<PoolChange>& changes) {
    return std::ranges::none_of(changes, [](const PoolChange& c) { return c.to > c.from; }) &&
           std::ranges::any_of(changes, [](const PoolChange& c) { return c.to < c.from; });
}

}  // namespace

std::string_view to_string(RulingKind kind) {
    return enum_name(
        kind, {"scaled", "no_operation", "not_authorized", "budget_exceeded", "invalid", "graph_unknown"});
}

ScaleStatus Ruling::status() const {
    switch (kind) {
        case RulingKind::scaled:
        case RulingKind::no_operation: return ScaleStatus::success;
        case RulingKind::budget_exceeded: return ScaleStatus::rejected;
        case RulingKind::not_authorized:
        case RulingKind::invalid:
        case RulingKind::graph_unknown: break;
    }
    return ScaleStatus::error;
}

ScaleAnswer answer_of(const Ruling& ruling, const GraphReading& graph) {
    ScaleAnswer answer{ruling.status(), ruling.message, {}};
    if (ruling.kind != RulingKind::scaled) return answer;
    for (const PoolReading& pool : graph.pools) {
        if (pool.role) answer.current_replicas[*pool.role] = pool.replicas;
    }
    return answer;
}

GlobalPlanner::GlobalPlanner(GlobalPlannerConfig config, std::string k8s_namespace)
    : config_{std::move(config)}, k8s_namespace_{std::move(k8s_namespace)} {}

bool GlobalPlanner::may_ask(const ScaleRequest& request) const {
    const auto holds = [&](const std::vector<std::string>& list) {
        return std::ranges::find(list, request.caller_namespace) != list.end();
    };
    if (holds(config_.trusted_namespaces)) return true;
    if (config_.managed_namespaces && !holds(*config_.managed_namespaces)) return false;
    return request.caller_namespace == request.graph.k8s_namespace + '-' + request.graph.name;
}

std::optional<Ruling> GlobalPlanner::admit(const ScaleRequest& request) const {
    if (!may_ask(request)) {
        return refusal(RulingKind::not_authorized, "namespace " + request.caller_namespace +
                                                       " is not authorized to scale " +
                                                       to_string(request.graph));
    }
    if (config_.no_operation) {
        return refusal(RulingKind::no_operation,
                       "no-operation mode: " + to_string(request.graph) + " was not scaled");
    }
    if (auto fault = fault_of(request.targets)) return refusal(RulingKind::invalid, std::move(*fault));
    return std::nullopt;
}

GraphScope GlobalPlanner::scope(const ScaleRequest& request) const {
    GraphScope scope{{request.graph}, std::nullopt};
    if (!config_.budget.limits()) return scope;
    scope.graphs.insert(asked_.begin(), asked_.end());
    scope.graphs.insert(config_.listed_graphs.begin(), config_.listed_graphs.end());
    if (!config_.managed_namespaces) {
        scope.whole_namespace = k8s_namespace_;
        return scope;
    }
    const std::string prefix = k8s_namespace_ + '-';
    for (const std::string& name : *config_.managed_namespaces) {
        if (name.size() > prefix.size() && name.starts_with(prefix))
            scope.graphs.insert({k8s_namespace_, name.substr(prefix.size())});
    }
    return scope;
}

void GlobalPlanner::remember(const GraphReading& graph, const std::vector<PoolChange>& changes,
                             TimePoint now) {
    asked_.insert(graph.id);
    std::erase_if(wishes_, [&](const auto& wish) { return now - wish.second.at > config_.intent_ttl; });
    for (const PoolChange& change : changes)
        wishes_[{graph.id, graph.pools[change.pool].name}] = {change.role, change.to, now};
}

std::vector<PoolChange> GlobalPlanner::wishes_against(const std::vector<PoolChange>& request, std::size_t own,
                                                      const std::vector<GraphReading>& graphs) const {
    const Gpus change = gpus_of(request);
    std::vector<PoolChange> wishes;
    const auto look_at = [&](std::size_t number) {
        const GraphReading& graph = graphs[number];
        for (std::size_t p = 0; p < graph.pools.size(); ++p) {
            const auto wish = wishes_.find({graph.id, graph.pools[p].name});
            if (wish == wishes_.end()) continue;
            if (number == own && std::ranges::any_of(request, [&](const auto& c) { return c.pool == p; }))
                continue;
            const PoolReading& pool = graph.pools[p];
            const PoolChange wished{number,
                                    p,
                                    wish->second.role,
                                    pool.replicas,
                                    wish->second.desired,
                                    pool.gpus_each.value_or(Gpus{0})};
            const bool against = change > Gpus{0} ? wished.gpus() < Gpus{0} : wished.gpus() > Gpus{0};
            if (against) wishes.push_back(wished);
        }
    };
    look_at(own);  // of equal changes those of the same graph come first
    for (std::size_t number = 0; number < graphs.size(); ++number) {
        if (number != own) look_at(number);
    }
    return wishes;
}

Ruling GlobalPlanner::rule(const ScaleRequest& request, TimePoint now,
                           const std::vector<GraphReading>& graphs) {
    for (const GraphReading& graph : graphs) {
        if (graph.state == GraphState::gone) asked_.erase(graph.id);
    }
    const auto found = std::ranges::find(graphs, request.graph, &GraphReading::id);
    DYNAPLAN_ASSERT(found != graphs.end());
    const auto own = static_cast<std::size_t>(found - graphs.begin());
    if (found->state != GraphState::known)
        return refusal(RulingKind::graph_unknown, to_string(request.graph) + ": " + found->trouble);
    const auto changes = changes_of(request, own, *found);
    if (!changes) return refusal(RulingKind::invalid, changes.error().message);
    remember(*found, *changes, now);

    const BudgetBand& band = config_.budget;
    if (!band.limits()) return granted(request, own, {}, *changes, graphs);
    for (const GraphReading& graph : graphs) {
        const std::string unknown = unknown_part(graph);
        if (unknown.empty()) continue;
        if (!band.floor && only_shrinks(*changes)) return granted(request, own, {}, *changes, graphs);
        return refusal(RulingKind::graph_unknown, "failed to check the GPU budget: " + unknown);
    }

    const Gpus before = gpus_of(graphs);
    const Gpus after = before + gpus_of(*changes);
    if (config_.pairing && after != before) {
        std::vector<PoolChange> wishes = wishes_against(*changes, own, graphs);
        const Gpus slack = largest_replica(wishes, largest_replica(*changes));
        const Partners partners = find_partners(std::move(wishes), after, band, slack);
        if (!partners.changes.empty() && band.holds(partners.total, slack))
            return granted(request, own, partners.changes, *changes, graphs);
    }
    const Gpus slack = grows_and_shrinks(*changes) ? largest_replica(*changes) : Gpus{0};
    if (fits_alone(band, before, after, slack)) return granted(request, own, {}, *changes, graphs);
    return refusal(RulingKind::budget_exceeded, budget_message(band, before, after));
}

}  // namespace dynaplan::global
