// From the counts that are wanted of a DynamoGraphDeployment to the requests that bring them about
// (connectors specification 2.7, rules K-8 and A-3): which pools have to change, and which request comes
// next, given how the last one was answered. Nothing here sends anything. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/graph_facts.hpp"
#include "core/role.hpp"
#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/kube_api.hpp"

namespace dynaplan::cluster {

struct GraphTarget {
    Role role{};
    Replicas replicas{0};
    std::string fallback_name{};            // of the pool, where the graph does not say what it is for
    const wire::GraphPool* pool = nullptr;  // in the graph; null: the role's only pool
};

struct PoolChange {
    Role role{};
    std::string pool;
    std::optional<std::size_t> place;  // in the list of v1beta1
    Replicas from{0};
    Replicas to{0};
    std::optional<wire::ScaleSubresource> scale{};  // replaces both the adapter and the graph
    bool operator==(const PoolChange&) const = default;
};

// Every target is resolved before anything is answered, so that nothing is written when one cannot be. Pools
// that have the wanted count already are left out; those that shrink come first, so that the GPUs are free
// before others ask for them.
GraphResult<std::vector<PoolChange>> changes_for(const wire::WorkerGraph&, std::span<const GraphTarget>);

// Carries changes out one after the other: a pool's scaling adapter first, and only where there is none the
// graph itself. Whatever else is refused ends it, and later pools are not tried.
class GraphScaling {
public:
    enum class State : std::uint8_t {
        writing,  // call() is to be sent, and its status told
        done,
        stale,   // the graph has changed since it was read: read it and plan again
        failed,  // by the last answer
    };

    GraphScaling(wire::GraphAddress graph, std::vector<PoolChange> changes);

    [[nodiscard]] State state() const { return state_; }
    // While it is writing.
    [[nodiscard]] wire::KubeCall call() const;
    void answered(unsigned status);

    [[nodiscard]] const std::vector<PoolChange>& changes() const { return changes_; }
    // How many of them are carried out, from the front.
    [[nodiscard]] std::size_t applied() const { return applied_; }

private:
    wire::GraphAddress graph_;
    std::vector<PoolChange> changes_;
    std::size_t applied_ = 0;
    bool no_adapter_ = false;  // of the pool that is next
    State state_ = State::writing;
};

}  // namespace dynaplan::cluster
