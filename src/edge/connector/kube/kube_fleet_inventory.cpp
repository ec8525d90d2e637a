// The reading half of the fleet: when workloads are read, and what is told of them and their pods.
#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "connector/kube/clocks.hpp"
#include "connector/kube/kube_fleet.hpp"
#include "explain/model_conditions.hpp"
#include "explain/pool_text.hpp"
#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

constexpr std::chrono::milliseconds gather_changes{100};  // they come in bursts
constexpr std::chrono::minutes read_anyway{10};           // in case a watch has missed something

WorkloadOptions tolerating_missing(WorkloadOptions options) {
    options.may_be_missing = true;
    return options;
}

}  // namespace

KubeFleet::KubeFleet(boost::asio::io_context& io, net::KubeClient& client, KubeFleetOptions options,
                     Callbacks callbacks)
    : client_{client},
      options_{std::move(options)},
      callbacks_{std::move(callbacks)},
      source_{make_pool_source(client, options_.graph, tolerating_missing(options_.workloads))},
      timer_{io},
      pods_timer_{io},
      watch_{io,
             client,
             {options_.graph.name_space, options_.poll_every, options_.pods.random,
              options_.workloads.accelerators},
             {[this] {
                  if (!std::exchange(workload_changed_, true)) look_after(gather_changes);
              },
              [this] { pods_changed(); }, [this](const std::string& text) { remark(text); }}},
      autoscalers_{client, options_.workloads.on_warning},
      trouble_{client.server() + " has not responded yet"} {
    const auto add = [this](const NamedPool& pool) {
        parts_.push_back({pool, cluster::PoolInventory{{pool.role, pool.name, pool.costs, pool.stated_gpus,
                                                        options_.pods.grace}}});
    };
    for (const NamedPool& pool : options_.named_pools) add(pool);
    for (const Role role : all_roles) {
        if (options_.named_pools.empty() && options_.pools.needed[role])
            add({role, "", "", options_.costs[role]});
    }
}

void KubeFleet::remark(const std::string& text) const {
    if (callbacks_.on_remark) callbacks_.on_remark(text);
}

void KubeFleet::start() { look(); }

void KubeFleet::read(std::function<void(net::KubeResult<wire::WorkerGraph>)> done) {
    source_->read([this, started = Clock::now(), alive = std::weak_ptr{alive_},
                   done = std::move(done)](net::KubeResult<wire::WorkerGraph> graph) {
        if (!graph) return done(std::move(graph));
        take(std::move(*graph), started);
        if (!alive.expired()) done(*last_);
    });
}

void KubeFleet::poll() {
    if (workload_changed_ || !watch_.watches_workloads() || !trouble_.empty() ||
        Clock::now() - freshest_read_at_ >= read_anyway)
        return look();
    look_after(options_.poll_every);
    publish();
}

void KubeFleet::look() {
    workload_changed_ = false;
    source_->read([this, started = Clock::now()](net::KubeResult<wire::WorkerGraph> graph) {
        // First, since what follows may end this fleet.
        look_after(options_.poll_every);
        if (graph) return take(std::move(*graph), started);
        look_failed(graph.error(), started);
    });
}

void KubeFleet::look_after(std::chrono::milliseconds delay) {
    timer_.expires_after(workload_changed_ ? std::min(delay, gather_changes) : delay);
    timer_.async_wait([this, alive = std::weak_ptr{alive_}](const boost::system::error_code& error) {
        if (!error && !alive.expired()) poll();
    });
}

void KubeFleet::look_failed(const net::KubeFailure& failure, Clock::time_point read_started) {
    has_failed_ = true;
    if (std::exchange(trouble_, failure.message) != failure.message) remark(failure.message);
    // A server that is starting also answers 404, but does not name the object.
    const bool deleted = failure.status == net::http_status::not_found && !options_.workloads.any() &&
                         failure.message.find(address().name + "\" not found") != std::string::npos;
    if (!deleted || !last_ || read_started < freshest_read_at_) return;
    freshest_read_at_ = read_started;
    graph_missing_ = true;
    last_->pools.clear();
    requested_.clear();
    publish();
}

void KubeFleet::take(wire::WorkerGraph graph, Clock::time_point read_started) {
    if (read_started >= freshest_read_at_) {
        trouble_.clear();
        freshest_read_at_ = read_started;
        graph_missing_ = false;
        last_ = std::move(graph);
        keep_requested(read_started);
    }
    publish();
}

void KubeFleet::keep_requested(Clock::time_point read_started) {
    const Clock::time_point now = Clock::now();
    for (wire::GraphPool& pool : last_->pools) {
        const auto asked = requested_.find(pool.name);
        if (asked == requested_.end()) continue;
        if (pool.scale) {  // the write takes effect at once, so only an earlier read can miss it
            if (read_started < asked->second.at) take_count(pool, asked->second.replicas);
            continue;
        }
        const bool arrived = pool.replicas == asked->second.replicas.count();
        const bool late = now - asked->second.at > options_.lag_max;
        if (late && !arrived) {
            remark(pool.name + ": " + std::to_string(asked->second.replicas.count()) +
                   " was accepted as the replica count, but the graph still specifies " +
                   std::to_string(pool.replicas) + "; using the graph's count");
        }
        if (arrived || late) {
            requested_.erase(asked);
        } else {
            pool.replicas = asked->second.replicas.count();
        }
    }
}

void KubeFleet::publish() {
    if (callbacks_.on_fresh_graph) callbacks_.on_fresh_graph(*last_);
    const bool awaited = watch_.awaits_pods();
    follow_parts();
    // Without its pods, a workload in an update may seem to exceed the budget. So its inventory waits for
    // their first list, but not beyond the next read.
    if (awaited || busy() || !watch_.awaits_pods()) tell(Tell::all);
    if (callbacks_.on_graph && !graph_missing_) callbacks_.on_graph(*last_);
}

void KubeFleet::pods_changed() {
    if (std::exchange(pods_changed_, true)) return;
    pods_timer_.expires_after(std::min(gather_changes, options_.poll_every));
    pods_timer_.async_wait([this, alive = std::weak_ptr{alive_}](const boost::system::error_code& error) {
        if (error || alive.expired()) return;
        pods_changed_ = false;
        if (!watch_.awaits_pods()) tell(Tell::changes);
    });
}

const wire::GraphPool* KubeFleet::pool_of(const Part& part) const {
    return part.name.empty() ? wire::find_pool(*last_, part.role, options_.pools.fallback_name[part.role])
                             : wire::find_by_key(*last_, part.key);
}

void KubeFleet::follow_parts() {
    std::vector<wire::WorkloadAddress> targets;
    for (Part& part : parts_) {
        const wire::GraphPool* pool = pool_of(part);
        if (pool == nullptr) continue;
        part.object = pool->name;
        const bool ours = callbacks_.owns_counts && callbacks_.owns_counts(part.role);
        if (part.inventory.history().observe(Replicas{pool->replicas}, uptime(), ours)) ++reversals_;
        if (options_.pods.enabled) watch_.follow_pods(pool->name, cluster::pod_selector_of(*last_, *pool));
        targets.push_back(source_->scale_target(pool->name));
    }
    if (options_.pods.enabled) watch_.follow_workloads(source_->objects_to_watch());
    if (options_.workloads.checks_autoscalers()) autoscalers_.check(std::move(targets));
    review_pod_access();
}

void KubeFleet::set_engine_states(const port::EngineStates& states) {
    engine_states_ = states;
    if (last_) pods_changed();
}

void KubeFleet::tell(Tell which) {
    std::vector<std::optional<InventoryRead>> found;
    const auto read_parts = [&] {
        found.clear();
        for (Part& part : parts_) found.push_back(inventory_of(part));
    };
    read_parts();
    if (callbacks_.on_pods && !watch_.awaits_pods()) {
        port::ModelPods pods;
        for (const Part& part : parts_) {
            const std::optional<cluster::PodTable>& table = part.inventory.table();
            pods.push_back({part.role, part.name, table ? std::optional{table->pods()} : std::nullopt});
        }
        // A change of a pod's readiness may be contradicted at once.
        const port::EngineStates before = engine_states_;
        callbacks_.on_pods(pods);
        if (engine_states_ != before) read_parts();
    }
    std::vector<InventoryRead> reads;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
        const std::optional<InventoryRead>& read = found[i];
        if (read && (std::exchange(parts_[i].told, read) != read || which == Tell::all))
            reads.push_back(*read);
    }
    for (const InventoryRead& read : reads) callbacks_.on_inventory(read);
}

// A workload that has not been found yet has no selector, and no pods that are known to be its own.
std::optional<std::vector<wire::Pod>> KubeFleet::pods_of(const Part& part) {
    if (!options_.pods.enabled) return std::nullopt;
    if (part.object.empty()) return std::vector<wire::Pod>{};
    auto pods = watch_.pods_of(part.object);
    for (wire::Pod& pod : pods ? std::span{*pods} : std::span<wire::Pod>{}) {
        const auto state = engine_states_.find(pod.name);
        if (state != engine_states_.end() && state->second != pod.ready && !pod.terminating)
            pod.serves = state->second;
    }
    if (!claims_ && pods &&
        std::ranges::any_of(*pods, [](const wire::Pod& pod) { return !pod.claims.empty(); }))
        claims_ = options_.pods.watch_claims();
    if (claims_ && !claims_->problem().empty() && !std::exchange(warned_of_claims_, true))
        remark(claims_->problem());
    return pods;
}

std::optional<InventoryRead> KubeFleet::inventory_of(Part& part) {
    const std::string& fallback = options_.pools.fallback_name[part.role];
    const bool named = !part.name.empty();
    const wire::GraphPool* pool = pool_of(part);
    if (pool == nullptr && !named && !options_.workloads.any() && !graph_missing_) {
        // A role whose component cannot be told keeps its last counts.
        trouble_ = cluster::text_of(cluster::pool_of(*last_, part.role, fallback).error());
        return std::nullopt;
    }
    const bool role_found = std::ranges::any_of(
        parts_, [&](const Part& other) { return other.role == part.role && pool_of(other) != nullptr; });
    static const wire::ResourceClaims no_claims;
    auto pods = pods_of(part);
    InventoryRead read = part.inventory.update(
        {*last_, pool, role_found, std::move(pods), claims_ ? claims_->claims() : no_claims,
         *options_.pods.nodes, cluster::notice_lifetime(options_.pods.startup()), wall_time(), uptime()});
    if (pool != nullptr) {
        // A planner that waits for a ready graph also waits for surplus pods to go.
        if (!named && !options_.grow_when_not_ready)
            read.rolling = cluster::counts_of(*last_, part.role, fallback).rolling;
        std::tie(read.min_replicas, read.min_available) = minimums_of(*pool);
    }
    if (const auto& table = part.inventory.table()) part.waits.update(table->pods(), wall_time());
    log_news(part, read, pool == nullptr);
    return read;
}

void KubeFleet::log_news(Part& part, const InventoryRead& read, bool gone) {
    if (!std::exchange(part.gone, gone) && gone && !graph_missing_) remark(missing(part));
    std::string reasons;
    for (const wire::Obstacle& cause : part.inventory.obstacles()) reasons += cause.reason;
    if (std::exchange(part.logged, reasons) != reasons && !reasons.empty())
        remark(part.object + ": " +
               explain::obstacle_finding({"", read.unschedulable, read.disrupted, read.obstacle}));
    const std::set<std::string> warned = std::exchange(part.warned, {});
    for (const wire::Obstacle& warning : part.inventory.warnings()) {
        part.warned.insert(warning.reason);
        if (!warned.contains(warning.reason)) remark(warning.message);
    }
}

std::string KubeFleet::missing(const Part& part) const {
    const auto not_found = [this](const std::string& name) {
        return name + " is missing: it is not found in the namespace " + address().name_space +
               "; create it, or correct or remove its entry in the configuration";
    };
    if (graph_missing_) return not_found("DynamoGraphDeployment " + address().name);
    for (const WorkloadName& workload : options_.workloads.names) {
        if (workload.role == part.role && part.name.empty()) return not_found(workload.name);
    }
    return "the pool '" + part.name + "' counts as out of stock, because its " +
           (options_.workloads.any() ? "workload" : "component") +
           " is gone; create it again, or remove the pool";
}

std::string KubeFleet::missing() const {
    const auto gone =
        std::ranges::find_if(parts_, [](const Part& part) { return part.told && part.told->missing; });
    return gone == parts_.end() ? "" : missing(*gone);
}

explain::Conditions KubeFleet::conditions_of(const Part& part) const {
    using explain::ConditionType;
    const std::optional<cluster::PodTable>& table = part.inventory.table();
    const auto pods = table ? std::span{table->pods()} : std::span<const wire::Pod>{};
    const std::string prefix = !part.name.empty()  ? "Pool " + part.name + ": "
                               : parts_.size() > 1 ? part.object + ": "
                                                   : "";
    const bool lacks_node = part.told && part.told->unschedulable > Replicas{0} &&
                            part.told->obstacle.starts_with("Unschedulable");
    explain::Conditions out =
        part.waits.conditions(pods, wall_time(),
                              {address().name_space, options_.pods.grace, options_.pods.startup(),
                               part.told && part.told->unschedulable > Replicas{0}});
    if (const auto failed = watch_.failed_pod_of(part.object);
        failed && part.told && part.told->ready < part.told->expected) {
        if (auto found = explain::failed_pod_condition(*failed, wall_time()))
            out.push_back(std::move(*found));
    }
    for (explain::Condition& one : out) one.message.insert(0, prefix);
    if (part.gone) {
        out.push_back(explain::remark("Kubernetes: " + missing(part), ConditionType::workload_missing));
        if (!graph_missing_ && !(part.told && part.told->missing))
            out.back().severity = explain::Severity::warning;
    }
    const bool is_told = lacks_node && part.inventory.obstacles().size() == 1 &&
                         std::ranges::any_of(pods, &wire::Pod::waits_for_node);
    if (part.told && !part.told->obstacle.empty() && !is_told) {
        out.push_back(explain::obstacle_condition(
            {"", part.told->unschedulable, part.told->disrupted, part.told->obstacle}));
        out.back().message.insert(0, prefix);
    }
    for (const wire::Obstacle& warning : part.inventory.warnings()) {
        const bool fails = warning.reason == "PodFails" || warning.reason == "UpdateStalled";
        const ConditionType type = fails                               ? ConditionType::pod_fails
                                   : warning.reason == "NoticeExpired" ? ConditionType::node_not_drained
                                                                       : ConditionType::remark;
        out.push_back({type, "Kubernetes: " + warning.message, "", warning.reason});
    }
    const auto aborts = [](const wire::Pod& pod) {
        return !pod.terminating && !pod.aborting_container.empty();
    };
    const auto aborting = std::ranges::find_if(pods, aborts);
    if (aborting != pods.end() && options_.workloads.any() && callbacks_.owns_counts &&
        callbacks_.owns_counts(part.role))
        out.push_back(
            explain::abort_condition(address().name_space, part.object, aborting->aborting_container));
    for (explain::Condition& one : out) {
        one.role = part.role;
        one.subject.insert(0, part.name);
        if (!part.name.empty()) one.pools = {part.name};
    }
    return out;
}

explain::Conditions KubeFleet::conditions() const {
    explain::Conditions out;
    const auto add = [&out](const std::string& text) {
        if (!text.empty()) out.push_back(explain::remark("Kubernetes: " + text));
    };
    if (!graph_missing_ && last_ && !trouble_.empty())
        out.push_back({explain::ConditionType::cluster_unavailable, "Kubernetes: " + trouble_});
    for (const Part& part : parts_) std::ranges::move(conditions_of(part), std::back_inserter(out));
    if (options_.workloads.checks_autoscalers()) std::ranges::for_each(autoscalers_.warnings(), add);
    if (trouble_.empty()) add(watch_.problem());
    if (trouble_.empty() && claims_) add(claims_->problem());
    return out;
}

std::optional<cluster::Holding> KubeFleet::holding(Role role, const std::string& pool) const {
    const auto found = std::ranges::find_if(
        parts_, [&](const Part& part) { return part.role == role && part.name == pool; });
    return found == parts_.end() ? std::nullopt : found->inventory.holding();
}

cluster::GpuTypes KubeFleet::gpu_types(Role role, const std::string& pool) const {
    const auto found = std::ranges::find_if(
        parts_, [&](const Part& part) { return part.role == role && part.name == pool; });
    return found == parts_.end() ? cluster::GpuTypes{} : found->inventory.gpu_types();
}

Replicas KubeFleet::expired_notices() const {
    Replicas count{0};
    for (const Part& part : parts_) count = count + part.inventory.expired_notices();
    return count;
}

}  // namespace dynaplan::connector
