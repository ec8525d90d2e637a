#include "cluster/pod_table.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "cluster/pending_pods.hpp"
#include "cluster/removal_order.hpp"

namespace dynaplan::cluster {

namespace {

// Of these kinds, it is known how the pods name their owner and their replica.
bool is_known_workload(const wire::GraphPool& pool) {
    const std::string& kind = pool.component_kind;
    return pool.scale && (kind == "Deployment" || kind == "ReplicaSet" || kind == "StatefulSet" ||
                          kind == "LeaderWorkerSet");
}

}  // namespace

PodTable::PodTable(const wire::GraphPool& pool, std::vector<wire::Pod> selected,
                   const wire::ResourceClaims& claims, bool fixed_size) {
    const std::string owner = pool.component_kind + '/' + pool.name.substr(pool.name.find('/') + 1);
    const bool by_owner = is_known_workload(pool) && std::ranges::any_of(selected, [](const wire::Pod& pod) {
                              return !pod.owners.empty();
                          });
    for (wire::Pod& pod : selected) {
        if (by_owner && std::ranges::count(pod.owners, owner) == 0) {
            foreign_.push_back(std::move(pod.name));
        } else {
            pods_.push_back(std::move(pod));
        }
    }
    const bool grouped = pool.nodes == 1 ||
                         std::ranges::none_of(pods_, [](const wire::Pod& pod) { return pod.group.empty(); });
    knows_replicas_ = grouped && (is_known_workload(pool) || !pool.scale);
    mark_incomplete_groups(pool, pods_);
    add_claims(claims);
    join_replicas(pool, fixed_size);
}

// A claim that several pods share counts once, for a pod with a node if there is one.
void PodTable::add_claims(const wire::ResourceClaims& claims) {
    std::set<std::string_view> counted;
    for (const bool placed : {true, false}) {
        for (wire::Pod& pod : pods_) {
            if (pod.node.empty() == placed) continue;
            for (const std::string& name : pod.claims) {
                const auto claim = claims.find(name);
                if (claim == claims.end()) continue;
                pod.gpus_shared = pod.gpus_shared || (counted.contains(name) && claim->second.gpus > Gpus{0});
                if (pod.gpu_type.empty() && claim->second.gpus > Gpus{0})
                    pod.gpu_type = claim->second.gpu_type;
                if (!counted.insert(name).second) continue;
                pod.gpus = pod.gpus + claim->second.gpus;
                if (!claim->second.allocated && !pod.terminating && !unallocated_) unallocated_ = name;
            }
        }
    }
    const auto is_allocated = [&claims](const std::string& name) {
        const auto claim = claims.find(name);
        return claim != claims.end() && claim->second.allocated;
    };
    const auto found = std::ranges::find_if(pods_, [&](const wire::Pod& pod) {
        return pod.gpus == Gpus{0} && !pod.gpus_shared && !pod.claims.empty() &&
               std::ranges::all_of(pod.claims, is_allocated);
    });
    if (found != pods_.end()) without_gpus_ = found->name;
}

void PodTable::join_replicas(const wire::GraphPool& pool, bool fixed_size) {
    std::map<std::string, Replica> by_key;
    for (const wire::Pod& pod : pods_) {
        Replica& replica = by_key[pod.group.empty() ? pod.uid + ' ' + pod.name : pod.group];
        const Gpus gpus = fixed_size ? Gpus{0} : pod.gpus;
        ++replica.pods;
        replica.size =
            std::max({replica.size, replica.pods, pod.group_size > 0 ? pod.group_size : pool.nodes});
        replica.gpus = replica.gpus + gpus;
        replica.sized = replica.sized || gpus > Gpus{0} || (pod.gpus_shared && !fixed_size);
        // A set counts a terminating pod as ready, and creates its successor only when it is gone.
        replica.ready =
            replica.ready && pod.serves.value_or(pod.ready) && (!pod.terminating || has_indexed_pods(pool));
        replica.terminating = replica.terminating || pod.terminating;
        if (pod.node.empty()) continue;
        // No kubelet will confirm the end of a pod on a lost node.
        if (!pod.terminating || !pod.node_lost)
            replica.gone_by = std::max(replica.gone_by, pod.gone_by.value_or(TimePoint::max()));
        ++replica.placed_pods;
        replica.placed_gpus = replica.placed_gpus + gpus;
    }
    for (auto& [key, replica] : by_key) {
        replica.ready = replica.ready && replica.pods == replica.size;
        replicas_.push_back(replica);
    }
    std::ranges::stable_sort(replicas_, {}, [](const Replica& replica) {
        return std::tuple{replica.terminating, !replica.ready, replica.placed_pods == 0,
                          -replica.gpus.count()};
    });
}

Gpus PodTable::Replica::held(Gpus each) const {
    return sized ? placed_gpus : Gpus{each.count() * placed_pods / size};
}

// Pods that are yet to be created come from the newest template.
Gpus PodTable::Replica::needed(Gpus each) const {
    return sized && pods == size && !terminating ? gpus : std::max(gpus, each);
}

Replicas PodTable::ready() const { return Replicas{std::ranges::count(replicas_, true, &Replica::ready)}; }

Replicas PodTable::leaving(Replicas staying) const {
    const Replicas terminating{std::ranges::count(replicas_, true, &Replica::terminating)};
    return terminating + std::max(Replicas{0}, Replicas{std::ssize(replicas_)} - terminating - staying);
}

std::optional<Gpus> PodTable::largest_replica() const {
    std::optional<Gpus> largest;
    for (const Replica& replica : replicas_) {
        if (knows_replicas_ && !replica.terminating && replica.gpus > largest.value_or(Gpus{0}))
            largest = replica.gpus;
    }
    return largest;
}

Holding PodTable::holding(Gpus each, TimePoint unix_time) const {
    Holding holding;
    for (const Replica& replica : replicas_) {
        holding.replicas += static_cast<double>(replica.placed_pods) / static_cast<double>(replica.size);
        const Gpus gpus = knows_replicas_ ? replica.held(each) : replica.placed_gpus;
        holding.gpus = holding.gpus + gpus;
        if (replica.terminating && wire::is_stuck_terminating(replica.gone_by, unix_time))
            holding.stuck = holding.stuck + gpus;
    }
    if (!knows_replicas_)
        holding.replicas = static_cast<double>(holding.gpus.count()) / static_cast<double>(each.count());
    return holding;
}

PodTable::Division PodTable::divide(Replicas expected, Replicas serving, Gpus each,
                                    TimePoint unix_time) const {
    Division division{std::max(Replicas{0}, expected - Replicas{std::ssize(replicas_)}) * each};
    Replicas place{0};
    for (const Replica& replica : replicas_) {
        place = place + Replicas{1};
        if (place <= expected) {
            division.expected_gpus = division.expected_gpus + replica.needed(each);
        } else if (place > serving && replica.placed_pods > 0 &&
                   !wire::is_stuck_terminating(replica.gone_by, unix_time)) {
            division.surplus = division.surplus + Replicas{1};
            division.surplus_gpus = division.surplus_gpus + replica.held(each);
        }
    }
    return division;
}

}  // namespace dynaplan::cluster
