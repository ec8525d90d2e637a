#include "connector/kube/kube_fleet.hpp"

#include <algorithm>
#include <utility>

#include "connector/kube/clocks.hpp"
#include "core/assert.hpp"
#include "core/role_name.hpp"
#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

using port::FleetOutcome;
using std::chrono::milliseconds;

constexpr int attempts_max = 4;            // to plan on a graph that keeps changing
constexpr milliseconds look_again{1'000};  // after a change: to see what the operator makes of it

std::string list_of(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
    return text;
}

std::string why_not_ready(const std::string& subject, const wire::WorkerGraph& graph) {
    std::string text = subject + " is not ready";
    if (cluster::is_rolling(graph)) text += ", its rolling update is in phase " + graph.rollout;
    const std::vector<std::string> unstable = cluster::unstable_pools(graph);
    if (!unstable.empty()) text += ", replica counts differ from the spec in " + list_of(unstable);
    return text;
}

}  // namespace

// The least count, and the least positive one.
std::pair<Replicas, Replicas> KubeFleet::minimums_of(const wire::GraphPool& pool) const {
    if (!options_.keeps_min_available) return {};
    const bool stays = wire::runs_on_grove(pool) && !options_.grove_scale_to_zero;
    return {Replicas{stays ? std::max<std::int64_t>(1, pool.min_available) : 0},
            Replicas{pool.min_available}};
}

bool KubeFleet::passes(const port::FleetTargets& targets, const wire::WorkerGraph& graph) const {
    if (!options_.named_pools.empty() || cluster::is_ready(graph)) return true;
    if (!options_.grow_when_not_ready && !options_.shrink_when_not_ready) return false;
    return std::ranges::all_of(targets, [&](const port::FleetTarget& target) {
        const wire::GraphPool* pool =
            wire::find_pool(graph, target.role, options_.pools.fallback_name[target.role]);
        const Replicas desired{pool != nullptr ? pool->replicas : 0};
        if (target.replicas.value_or(desired) == desired) return true;
        return target.replicas > desired ? options_.grow_when_not_ready : options_.shrink_when_not_ready;
    });
}

KubeFleet::Part* KubeFleet::part_of(const port::FleetTarget& target) {
    const auto found = std::ranges::find_if(
        parts_, [&](const Part& part) { return part.role == target.role && part.name == target.pool; });
    return found == parts_.end() ? nullptr : &*found;
}

// A fleet that only carries out the requests of other planners has no parts.
KubeFleet::Part* KubeFleet::part_of(const cluster::PoolChange& change) {
    const auto found = std::ranges::find(parts_, change.pool, &Part::object);
    return found == parts_.end() ? nullptr : &*found;
}

// The roles and pools share the budgets, so a higher cost of any one invalidates a scale-up.
const port::FleetTarget* KubeFleet::costlier_target() {
    for (const port::FleetTarget& target : work_->order.targets) {
        const Part* part = part_of(target);
        if (part == nullptr) continue;
        if (target.cost.gpus && part->inventory.cost().gpus > target.cost.gpus) return &target;
        if (target.cost.watts && part->inventory.cost().watts > target.cost.watts) return &target;
    }
    return nullptr;
}

// A pool that is gone takes its count without a write.
std::vector<cluster::GraphTarget> KubeFleet::targets_in(const wire::WorkerGraph& graph) {
    std::vector<cluster::GraphTarget> targets;
    for (const port::FleetTarget& target : work_->order.targets) {
        if (!target.replicas) continue;
        if (const Part* own = part_of(target); own != nullptr && own->gone && target.pool.empty()) continue;
        Part* named = target.pool.empty() ? nullptr : part_of(target);
        DYNAPLAN_ASSERT(target.pool.empty() || named != nullptr);
        const wire::GraphPool* pool = named != nullptr ? wire::find_by_key(graph, named->key) : nullptr;
        if (named == nullptr || pool != nullptr) {
            const std::string& fallback = options_.pools.fallback_name[target.role];
            Replicas count = *target.replicas;
            // A budget or a maximum may ask for a count that the graph would not accept.
            if (const wire::GraphPool* own =
                    pool != nullptr ? pool : wire::find_pool(graph, target.role, fallback)) {
                const auto [least, least_positive] = minimums_of(*own);
                count = std::max(count, count > Replicas{0} ? least_positive : least);
            }
            targets.push_back({target.role, count, fallback, pool});
        } else if (named->inventory.order(*target.replicas)) {
            report("nothing in the missing pool '" + named->name + "'");
        }
    }
    return targets;
}

std::optional<port::FleetRefusal> KubeFleet::refusal(const port::FleetTargets& targets) const {
    if (!trouble_.empty()) return port::FleetRefusal{false, trouble_};
    if (passes(targets, *last_)) return std::nullopt;
    return port::FleetRefusal{true, why_not_ready(subject(), *last_)};
}

void KubeFleet::apply(port::FleetOrder order, std::function<void(const FleetOutcome&)> done) {
    DYNAPLAN_ASSERT(!busy());
    work_ = std::make_shared<Work>();
    work_->order = std::move(order);
    work_->done = std::move(done);
    plan();
}

void KubeFleet::plan() {
    read([this](const net::KubeResult<wire::WorkerGraph>& graph) {
        if (!graph) return fail(graph.error().message);
        plan_on(*graph);
    });
}

void KubeFleet::plan_on(const wire::WorkerGraph& graph) {
    using Kind = FleetOutcome::Kind;
    if (graph.pools.empty()) {
        return finish(Kind::failed,
                      options_.workloads.any()
                          ? "nothing to scale: all workloads are gone"
                          : "nothing to scale: the graph has neither spec.services nor spec.components");
    }
    // Once a part is carried out, the graph is not ready because of us.
    if (!passes(work_->order.targets, graph) && work_->report.empty())
        return finish(Kind::not_ready, why_not_ready(subject(), graph));
    auto changes = cluster::changes_for(graph, targets_in(graph));
    if (!changes) return finish(Kind::failed, cluster::text_of(changes.error()));
    work_->scaling.emplace(source_->address(), std::move(*changes));
    if (work_->scaling->state() == cluster::GraphScaling::State::writing) return send();
    if (work_->report.empty())
        return finish(Kind::unchanged, subject() + " already has these replica counts");
    finish(Kind::applied, work_->report);
}

void KubeFleet::send() {
    const cluster::PoolChange& next = work_->scaling->changes()[work_->scaling->applied()];
    patch_pods(deletion_costs(next));
}

void KubeFleet::write() {
    if (!work_->order.may_write()) return fail("this planner is no longer the leader");
    const cluster::PoolChange& next = work_->scaling->changes()[work_->scaling->applied()];
    if (const auto* costlier = costlier_target(); costlier != nullptr && next.to > next.from) {
        const RoleName role{apparent_mode(options_.pools.needed.prefill), costlier->role};
        const std::string kind =
            costlier->pool.empty() ? role.with("replica") : "'" + costlier->pool + "' replica";
        return fail(next.pool + " was not scaled up: a " + kind +
                    " now takes more GPUs or watts than the decision assumed");
    }
    if (Part* part = part_of(next)) part->inventory.history().sent(next.to);
    client_.call(work_->scaling->call(),
                 [this, alive = std::weak_ptr{alive_}](const net::KubeResult<std::string>& answer) {
                     if (alive.expired()) return;
                     answered(answer ? net::http_status::ok : answer.error().status,
                              answer ? std::string{} : answer.error().message);
                 });
}

void KubeFleet::answered(unsigned status, const std::string& message) {
    using State = cluster::GraphScaling::State;
    cluster::GraphScaling& scaling = *work_->scaling;
    const std::size_t before = scaling.applied();
    const cluster::PoolChange change = scaling.changes()[before];
    const bool refused = wire::is_admission_failure(message);
    if (Part* part = part_of(change); part != nullptr && refused)
        part->inventory.history().refused(change.to, message, uptime());
    // The scale-ups of other pools go on. After a refused scale-down, they might exceed the budget.
    if (refused && (options_.named_pools.empty() || change.to < change.from)) return fail(message);
    scaling.answered(refused ? net::http_status::ok : status);
    if (refused) {
        report("nothing in " + change.pool + ", whose scale-up was refused");
    } else if (scaling.applied() > before) {
        note(change);
    }
    switch (scaling.state()) {
        case State::writing: return send();
        case State::done: return finish(FleetOutcome::Kind::applied, work_->report);
        case State::stale:
            if (++work_->attempts < attempts_max) return plan();
            break;
        case State::failed: break;
    }
    fail(message);
}

void KubeFleet::fail(const std::string& why) {
    const std::string part = work_->report.empty() ? "" : "; already applied: " + work_->report;
    finish(FleetOutcome::Kind::failed, why + part);
}

void KubeFleet::report(const std::string& text) {
    work_->report += (work_->report.empty() ? "" : ", ") + text;
}

// For a workload that was read before the count was written. Its surplus replicas have yet to terminate.
void KubeFleet::take_count(wire::GraphPool& pool, Replicas count) {
    pool.replicas = count.count();
    if (!pool.scale || pool.has_old_replicas || pool.serving <= pool.replicas) return;
    pool.terminating += pool.serving - pool.replicas;
    pool.updated = pool.serving = pool.replicas;
}

void KubeFleet::note(const cluster::PoolChange& change) {
    requested_[change.pool] = {change.to, Clock::now()};
    for (wire::GraphPool& pool : last_->pools) {
        if (pool.name == change.pool) take_count(pool, change.to);
    }
    Part* part = part_of(change);
    if (part != nullptr) part->inventory.history().written(change.from, change.to, uptime());
    report(change.pool + " from " + std::to_string(change.from.count()) + " to " +
           std::to_string(change.to.count()) + " replicas");
    if (callbacks_.on_scaled) callbacks_.on_scaled(part != nullptr ? part->name : "", change);
}

void KubeFleet::finish(FleetOutcome::Kind kind, std::string text) {
    ++outcomes_[std::string{to_string(kind)}];
    look_after(std::min(look_again, options_.poll_every));
    const std::weak_ptr alive{alive_};
    // The core hears of the new counts before it hears that the decision is through.
    if (!work_->report.empty()) tell(Tell::all);
    if (alive.expired()) return;
    const auto work = std::exchange(work_, nullptr);
    work->done({kind, std::move(text)});
}

}  // namespace dynaplan::connector
