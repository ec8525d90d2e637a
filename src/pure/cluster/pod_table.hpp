// The pods of one workload, or of one component of a graph, and the replicas that they make up.
//
// A table is built from the pods that are there now, so a missed event does no harm. A pod holds the GPUs
// that it requests or claims from the time it has a node until it is gone, whatever its state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/pod_list.hpp"
#include "wire/kube/resource_claim.hpp"

namespace dynaplan::cluster {

// Of the pods that have a node.
struct Holding {
    double replicas = 0.0;  // a group of which only some pods have a node counts in part
    Gpus gpus{};
    Gpus stuck{};  // of those, in pods that terminate long past their grace period
};

// Types as in wire/kube/gpu_type.hpp.
struct GpuTypes {
    std::string next;                  // of the next replica
    std::map<std::string, Gpus> held;  // by the pods that have a node and name a type
};

class PodTable {
public:
    // `selected` are the pods that the pool's selector matches. With `fixed_size`, their own GPUs are
    // ignored.
    PodTable(const wire::GraphPool&, std::vector<wire::Pod> selected, const wire::ResourceClaims&,
             bool fixed_size);

    // The pool's own pods. Their GPUs include those of their claims.
    [[nodiscard]] const std::vector<wire::Pod>& pods() const { return pods_; }
    // The names of the selected pods that belong to other workloads.
    [[nodiscard]] const std::vector<std::string>& foreign() const { return foreign_; }
    // A claim of an own pod that has no devices yet.
    [[nodiscard]] const std::optional<std::string>& unallocated_claim() const { return unallocated_; }
    // An own pod whose claims are allocated, and that has no GPU even so.
    [[nodiscard]] const std::optional<std::string>& pod_without_gpus() const { return without_gpus_; }

    // False for a kind of workload whose replicas may have several pods that no label joins.
    [[nodiscard]] bool knows_replicas() const { return knows_replicas_; }
    [[nodiscard]] Replicas ready() const;
    // Those that terminate, and the others beyond `staying`.
    [[nodiscard]] Replicas leaving(Replicas staying) const;
    // The GPUs of the largest replica that is not terminating. Empty if none requests any.
    [[nodiscard]] std::optional<Gpus> largest_replica() const;

    // In the next two, a replica that has no pod yet, or whose pods name no GPUs, counts as `each`.
    [[nodiscard]] Holding holding(Gpus each, TimePoint unix_time) const;
    struct Division {
        Gpus expected_gpus{};
        Replicas surplus{};  // that have a node and are not stuck, beyond the expected and the serving ones
        Gpus surplus_gpus{};
    };
    [[nodiscard]] Division divide(Replicas expected, Replicas serving, Gpus each, TimePoint unix_time) const;

private:
    struct Replica {
        std::int64_t pods = 0;
        std::int64_t placed_pods = 0;  // that have a node
        std::int64_t size = 1;         // the pods that it should have
        Gpus gpus{};
        Gpus placed_gpus{};
        bool sized = false;  // its pods name GPUs
        bool ready = true;
        bool terminating = false;
        TimePoint gone_by{};  // of the last of its pods that have a node; never if one does not terminate

        [[nodiscard]] Gpus held(Gpus each) const;
        [[nodiscard]] Gpus needed(Gpus each) const;
    };
    void add_claims(const wire::ResourceClaims&);
    void join_replicas(const wire::GraphPool&, bool fixed_size);

    std::vector<wire::Pod> pods_;
    std::vector<std::string> foreign_;
    std::optional<std::string> unallocated_;
    std::optional<std::string> without_gpus_;
    std::vector<Replica> replicas_;  // those that are most likely to stay come first
    bool knows_replicas_ = false;
};

}  // namespace dynaplan::cluster
