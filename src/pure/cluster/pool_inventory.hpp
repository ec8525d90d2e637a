// Follows one pool, or a role without pools, over the reads of its workload and of its pods.
//
// The workload says how many replicas are wanted. Everything else comes from the table of its pods. While the
// pods cannot be read, the workload's status and template stand in for them.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/disruptions.hpp"
#include "cluster/graph_cost.hpp"
#include "cluster/pending_pods.hpp"
#include "cluster/pod_table.hpp"
#include "cluster/scale_history.hpp"
#include "core/event.hpp"

namespace dynaplan::cluster {

class PoolInventory {
public:
    struct Options {
        Role role{};
        std::string pool{};  // empty without pools
        CostRules costs{};
        std::optional<Gpus> stated_gpus{};  // of a replica; they override what its pods request
        Seconds grace{0.0};                 // until a pod that meets an obstacle counts as unable to start
    };
    struct Sources {
        const wire::WorkerGraph& graph;
        const wire::GraphPool* pool = nullptr;           // null: it is not found
        bool role_found = true;                          // some pool of the role is
        std::optional<std::vector<wire::Pod>> selected;  // by its selector; empty: they cannot be read
        const wire::ResourceClaims& claims;
        const wire::NodeNotices& nodes;
        Seconds notice_lifetime{0.0};
        TimePoint unix_time{};
        TimePoint now{};
    };

    explicit PoolInventory(Options options) : options_{std::move(options)}, tracker_{options_.costs} {}

    InventoryRead update(Sources);
    // A pool that is not found takes an order without a write. Returns false if it had that count.
    bool order(Replicas count) { return std::exchange(expected_, count) != count; }

    // The rest is as of the last update.
    [[nodiscard]] Replicas expected() const { return expected_; }
    [[nodiscard]] const PoolCost& cost() const { return cost_; }
    // Empty while the pods are unknown, like the next one.
    [[nodiscard]] const std::optional<PodTable>& table() const { return table_; }
    [[nodiscard]] std::optional<Holding> holding() const;
    [[nodiscard]] const GpuTypes& gpu_types() const { return gpu_types_; }
    // Why replicas cannot start, are about to go, or do not follow the count.
    [[nodiscard]] const std::vector<wire::Obstacle>& obstacles() const { return obstacles_; }
    // What else an operator should know. Each has its own reason.
    [[nodiscard]] const std::vector<wire::Obstacle>& warnings() const { return warnings_; }
    [[nodiscard]] Replicas expired_notices() const { return expired_notices_; }
    [[nodiscard]] ScaleHistory& history() { return history_; }

private:
    [[nodiscard]] Gpus each() const;
    void read_pods(const wire::GraphPool&, Sources&);
    [[nodiscard]] wire::GraphPool counted_by_pods(wire::GraphPool) const;
    void read_gpu_types();
    void add_gpus(const wire::GraphPool&, const Sources&, InventoryRead&);
    void add_obstacles(const wire::GraphPool&, const Sources&, InventoryRead&);
    void add_warnings(const wire::GraphPool&, TimePoint now);
    void warn_of_pods(const wire::GraphPool&, const PodTable&);
    void warn_of_stuck_pods(const wire::GraphPool&, const PodTable&, TimePoint unix_time);
    void warn_of_probes(const wire::GraphPool&, const PodTable&, TimePoint now);

    Options options_;
    CostTracker tracker_;
    PoolCost cost_;
    GpuTypes gpu_types_;
    Replicas expected_{0};
    std::optional<wire::GraphPool> last_found_;
    std::optional<PodTable> table_;
    TimePoint read_at_{};          // the table, in Unix time
    bool selector_works_ = false;  // it has found the pods of ready replicas
    PendingPods pending_;
    ScaleHistory history_;
    std::optional<TimePoint>
        unlisted_since_;  // the status has had replicas that leave, and the table has not
    std::optional<TimePoint> unallocated_since_;
    std::optional<TimePoint> contradicted_since_;  // some pod, by its engine
    std::vector<wire::Obstacle> obstacles_;
    std::vector<wire::Obstacle> warnings_;
    Replicas expired_notices_{0};
    TimePoint oldest_notice_{};              // that still counts
    std::optional<TimePoint> replacing_at_;  // when a replica with a notice last lacked its replacement
};

}  // namespace dynaplan::cluster
