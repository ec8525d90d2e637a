#include "cluster/pool_inventory.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/graph_state.hpp"
#include "cluster/removal_order.hpp"
#include "core/plural.hpp"
#include "core/printable.hpp"

namespace dynaplan::cluster {

namespace {

std::string shown(const wire::Obstacle& cause) {
    constexpr std::size_t longest = 400;  // the scheduler's has a part for each kind of node
    return printable(cause.text(), longest);
}

}  // namespace

Gpus PoolInventory::each() const {
    return options_.stated_gpus.value_or(cost_.gpus.value_or(options_.costs.configured.value_or(Gpus{1})));
}

std::optional<Holding> PoolInventory::holding() const {
    if (!table_) return std::nullopt;
    const Holding holding = table_->holding(each(), read_at_);
    // Pods that name no GPUs count as replicas, so it must be known how many make up one.
    const bool known = table_->knows_replicas() || holding.gpus > Gpus{0} || table_->pods().empty();
    return known ? std::optional{holding} : std::nullopt;
}

// A custom resource may publish a selector that misses its pods.
void PoolInventory::read_pods(const wire::GraphPool& pool, Sources& sources) {
    table_.reset();
    read_at_ = sources.unix_time;
    if (!sources.selected) return;
    const bool fixed_size = options_.stated_gpus || (!options_.costs.count_nodes && pool.nodes > 1);
    PodTable table{pool, std::move(*sources.selected), sources.claims, fixed_size};
    const bool finds_all = !pool.serving_known || std::ssize(table.pods()) >= pool.serving;
    selector_works_ = selector_works_ || (finds_all && pool.serving > 0);
    if (finds_all || selector_works_) table_ = std::move(table);
}

// The operator of a graph has its own idea of when a replica is available.
wire::GraphPool PoolInventory::counted_by_pods(wire::GraphPool pool) const {
    if (!table_ || !table_->knows_replicas() || !pool.scale) return pool;
    pool.serving_known = true;
    pool.serving = table_->ready().count();
    if (!pool.has_old_replicas) pool.updated = pool.serving = std::min(pool.serving, pool.replicas);
    return pool;
}

InventoryRead PoolInventory::update(Sources sources) {
    obstacles_.clear();
    warnings_.clear();
    expired_notices_ = Replicas{0};
    InventoryRead read{options_.role, Replicas{0}, Replicas{0}};
    read.pool = options_.pool;
    if (sources.pool != nullptr) {
        last_found_ = *sources.pool;
        read_pods(*sources.pool, sources);
        const wire::GraphPool pool = counted_by_pods(*sources.pool);
        cost_ = tracker_.update(sources.graph, pool);
        // Claims and admission webhooks give a pod GPUs that its template does not show.
        if (table_) cost_.gpus = std::max(cost_.gpus, table_->largest_replica());
        read.expected = expected_ = Replicas{pool.replicas};
        read.ready =
            has_ready_count(sources.graph, pool) ? std::optional{Replicas{pool.serving}} : std::nullopt;
        read.rolling = is_rolling(sources.graph, pool);
        add_gpus(pool, sources, read);
        add_obstacles(pool, sources, read);
        add_warnings(pool, sources.now);
        if (table_) warn_of_stuck_pods(pool, *table_, sources.unix_time);
    } else {
        wire::GraphPool gone = last_found_.value_or(wire::GraphPool{});
        gone.replicas = gone.serving = gone.terminating = 0;
        read_pods(gone, sources);
        add_gpus(gone, sources, read);
        // Beside other pools, it counts as out of stock, so that they stand in.
        if (!sources.role_found) expected_ = Replicas{0};
        read.missing = !sources.role_found;
        read.expected = read.unschedulable = expected_;
        read.expected_gpus.reset();
    }
    read_gpu_types();
    read.gpus = cost_.gpus;
    read.watts = cost_.watts;
    return read;
}

// Claims and admission webhooks give a pod a type that its template does not show. Such a type stays until no
// pod has it any more, and while there are no pods.
void PoolInventory::read_gpu_types() {
    gpu_types_.held.clear();
    std::set<std::string> staying;
    for (const wire::Pod& pod : table_ ? std::span{table_->pods()} : std::span<const wire::Pod>{}) {
        if (pod.gpus == Gpus{0}) continue;
        if (!pod.terminating) staying.insert(pod.gpu_type);
        if (!pod.node.empty() && !pod.gpu_type.empty())
            gpu_types_.held[pod.gpu_type] = gpu_types_.held[pod.gpu_type] + pod.gpus;
    }
    std::string& next = gpu_types_.next;
    if (last_found_ && !last_found_->gpu_type.empty()) {
        next = last_found_->gpu_type;
    } else if (!staying.empty() && (next.empty() || !staying.contains(next))) {
        next = *staying.rbegin();
    }
}

void PoolInventory::add_gpus(const wire::GraphPool& pool, const Sources& sources, InventoryRead& read) {
    read.terminating = Replicas{pool.terminating};
    if (!table_ || !table_->knows_replicas()) return;
    const Replicas expected{pool.replicas};
    PodTable::Division division = table_->divide(expected, Replicas{pool.serving}, each(), sources.unix_time);
    // The list of pods may lag behind the status. If they differ for longer, it is the status that is old.
    constexpr Seconds longest_lag{30.0};
    const Replicas unlisted = read.terminating - table_->leaving(std::max(expected, Replicas{pool.serving}));
    unlisted_since_ =
        unlisted > Replicas{0} ? std::optional{unlisted_since_.value_or(sources.now)} : std::nullopt;
    if (unlisted_since_ && sources.now - *unlisted_since_ < longest_lag) {
        division.surplus = division.surplus + unlisted;
        division.surplus_gpus = division.surplus_gpus + unlisted * each();
    }
    read.terminating = division.surplus;
    if (division.expected_gpus != expected * each()) read.expected_gpus = division.expected_gpus;
    if (division.surplus_gpus != division.surplus * each()) read.terminating_gpus = division.surplus_gpus;
}

void PoolInventory::add_obstacles(const wire::GraphPool& pool, const Sources& sources, InventoryRead& read) {
    const std::span<const wire::Pod> pods = table_ ? std::span{table_->pods()} : std::span<const wire::Pod>{};
    pending_.update(pool, sources.now, options_.grace);
    pending_.update(pods, sources.now, options_.grace);
    read.unschedulable = pending_.unschedulable(pool);
    if (const auto obstacle = pending_.obstacle(); obstacle && read.unschedulable > Replicas{0}) {
        obstacles_.push_back(*obstacle);
    } else if (obstacle && pool.has_old_replicas) {  // the old pods serve, so no replica is missing
        warnings_.push_back({"UpdateStalled", "the update of " + pool.name + " does not advance (" +
                                                  shown(*obstacle) + "); fix it, or roll it back"});
    }

    // A drain may wait for the replacements, so notices age only from the time that those are ready.
    if (const TimePoint oldest = sources.unix_time - sources.notice_lifetime; replacing_at_ <= oldest)
        oldest_notice_ = oldest;
    const Disruptions disruptions = find_disruptions(pool, read.rolling, pods, sources.nodes, oldest_notice_);
    if (disruptions.replicas > Replicas{0} && pool.serving_known && pool.serving < pool.replicas)
        replacing_at_ = sources.unix_time;
    read.disrupted = disruptions.replicas;
    if (disruptions.cause) obstacles_.push_back(*disruptions.cause);
    expired_notices_ = disruptions.expired;
    if (expired_notices_ > Replicas{0}) {
        warnings_.push_back(
            {"NoticeExpired", pool.name + " no longer keeps replacements for " +
                                  pluralized(expired_notices_.count(), "replica") + ", because " +
                                  disruptions.expired_cause +
                                  ", but has not been drained; drain the node, or return it to service"});
    }

    if (const auto obstacle = history_.obstacle()) obstacles_.push_back(*obstacle);
    if (!options_.pool.empty())
        read.unschedulable = read.unschedulable + history_.blocked(expected_, sources.now, options_.grace);
    const bool complete = pool.serving_known && pool.serving >= pool.replicas;
    read.unready_removed_first = (complete ? RemovalOrder{} : RemovalOrder{pods}).unready_removed_first(pool);
    // Kubernetes chooses by the probes, so it may remove a pod that serves before one that starts.
    if (std::ranges::any_of(pods, [](const wire::Pod& pod) { return pod.serves.has_value(); }))
        read.unready_removed_first = Replicas{0};

    for (const wire::Obstacle& cause : obstacles_)
        read.obstacle += (read.obstacle.empty() ? "" : "; ") + shown(cause);
}

void PoolInventory::warn_of_probes(const wire::GraphPool& pool, const PodTable& table, TimePoint now) {
    constexpr Seconds first_scrape{4.0};  // of a pod that has just appeared
    const bool contradicted =
        std::ranges::any_of(table.pods(), [](const wire::Pod& pod) { return pod.serves.has_value(); });
    contradicted_since_ = contradicted ? std::optional{contradicted_since_.value_or(now)} : std::nullopt;
    if (now - contradicted_since_.value_or(now) < first_scrape) return;
    const auto loading = std::ranges::find_if(
        table.pods(), [](const wire::Pod& pod) { return pod.serves == false && !pod.probed; });
    if (loading != table.pods().end()) {
        warnings_.push_back(
            {"NoReadinessProbe",
             "pod " + loading->name + " of " + pool.name +
                 " is Ready, but its engine does not answer, so it does not count as serving; "
                 "add a readiness probe, or requests reach pods that load or have died"});
    }
    const auto busy =
        std::ranges::find_if(table.pods(), [](const wire::Pod& pod) { return pod.serves == true; });
    if (busy != table.pods().end()) {
        warnings_.push_back({"ReadinessProbeFails",
                             "pod " + busy->name + " of " + pool.name +
                                 " is not Ready, but runs requests, so it counts as serving; if its "
                                 "readiness probe fails under load, raise the probe's timeoutSeconds"});
    }
}

void PoolInventory::warn_of_stuck_pods(const wire::GraphPool& pool, const PodTable& table,
                                       TimePoint unix_time) {
    const auto is_stuck = [&](const wire::Pod& pod) {
        return wire::is_stuck_terminating(pod.gone_by, unix_time);
    };
    const auto first = std::ranges::find_if(table.pods(), is_stuck);
    if (first == table.pods().end()) return;
    warnings_.push_back(
        {"PodsStuckTerminating", pool.name + " has " +
                                     pluralized(std::ranges::count_if(table.pods(), is_stuck), "pod") +
                                     " terminating past the grace period, such as " + first->name +
                                     (first->node.empty() ? "" : " on node " + first->node) +
                                     "; check the node and the pod's finalizers"});
}

void PoolInventory::warn_of_pods(const wire::GraphPool& pool, const PodTable& table) {
    // After the grace time, the pod is named as an obstacle.
    const auto failing =
        std::ranges::find_if(table.pods(), [](const wire::Pod& pod) { return pod.failure.has_value(); });
    if (failing != table.pods().end() && !pending_.obstacle()) {
        warnings_.push_back({"PodFails", "pod " + failing->name + " of " + pool.name + " fails (" +
                                             shown(failing->failure.value_or(wire::Obstacle{})) +
                                             "); see kubectl describe pod and kubectl logs --previous"});
    }
    const auto& pod = table.pod_without_gpus();
    if (pod && !cost_.gpus && !options_.stated_gpus && !options_.costs.configured) {
        warnings_.push_back(
            {"ClaimsWithoutGpus",
             "the claims of pod " + *pod + " give it no known accelerator, so a replica of " + pool.name +
                 " counts as 1 GPU; set the annotation dynaplan/gpus, or add the device class to "
                 "kubernetes.gpu_resources in the planner's configuration"});
    }
}

void PoolInventory::add_warnings(const wire::GraphPool& pool, TimePoint now) {
    const std::optional<std::string> claim = table_ ? table_->unallocated_claim() : std::nullopt;
    unallocated_since_ = claim ? std::optional{unallocated_since_.value_or(now)} : std::nullopt;
    constexpr Seconds allocation_time{10.0};  // the scheduler allocates a claim when it finds the pod a node
    // After the grace time, the scheduler's own message about the pod is shown.
    if (claim && !pending_.obstacle() &&
        unallocated_since_ <= now - std::min(allocation_time, options_.grace)) {
        warnings_.push_back({"ClaimPending", "the ResourceClaim " + *claim + " of " + pool.name +
                                                 " is not allocated, so it counts with the GPUs that it asks "
                                                 "for; see the Events of its pod, and check the DRA driver"});
    }
    if (const auto changed = history_.warning(pool.name)) warnings_.push_back(*changed);
    if (table_) warn_of_pods(pool, *table_);
    if (table_) warn_of_probes(pool, *table_, now);
    if (table_ && !table_->foreign().empty()) {
        warnings_.push_back(
            {"ForeignPods", "the selector of " + pool.name + " also matches " +
                                pluralized(std::ssize(table_->foreign()), "pod") +
                                " of other workloads, such as " + table_->foreign().front() +
                                ", which are not counted; give each workload labels of its own"});
    }
}

}  // namespace dynaplan::cluster
