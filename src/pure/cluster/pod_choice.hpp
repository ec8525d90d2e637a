// Who decides which pods a lower count removes, and in which order they go.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "wire/kube/graph_pools.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::cluster {

enum class PodChoice : std::uint8_t {
    by_cost,   // Dynaplan does, through deletion costs
    by_index,  // the highest goes
    // With the rest, the next pod to go is unknown.
    updating,
    other_costs,
    spread,  // costs would override the ReplicaSet, which takes pods from the nodes that have most
    other_controller,
    forbidden,
    turned_off,
    pods_unknown,
};

// Whether deletion costs, if they may be set, choose among these pods of the pool.
[[nodiscard]] PodChoice choice_among(const wire::GraphPool&, std::span<const wire::Pod>);
// Why scale-downs free fewer nodes than they could. Empty if they do not, or only for a short time.
[[nodiscard]] std::string_view loss_of(PodChoice);

// As in GpuPod. `is_urgent`: its node has a notice, or its engine is stuck.
[[nodiscard]] std::int64_t turn_of(const wire::Pod&, PodChoice, bool is_urgent);

}  // namespace dynaplan::cluster
