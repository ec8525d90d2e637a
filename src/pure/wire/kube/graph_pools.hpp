// A DynamoGraphDeployment as a planner reads it (connectors specification 2.2, 2.3, 2.9): its pools with
// their roles, counts, GPUs and arguments, what the operator says of them, and the namespace under which
// workers register. Both shapes: v1alpha1 with a map `spec.services`, v1beta1 with a list `spec.components`.
// Null counts as absent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "core/role.hpp"
#include "wire/kube/argument_limits.hpp"
#include "wire/kube/pause_marks.hpp"

namespace dynaplan::wire {

inline constexpr std::string_view power_limit_annotation = "dynamo.nvidia.com/gpu-power-limit";

struct ScaleSubresource {
    std::string path;
    std::string resource;  // as a Role names it
    bool operator==(const ScaleSubresource&) const = default;
};

struct GraphPool {
    std::string name;
    std::size_t place = 0;               // in the list of v1beta1, whose patches go by it
    std::string kind;                    // componentType, or type; empty when not given
    std::string role;                    // subComponentType, or type; empty when not given
    std::vector<std::string> arguments;  // the main container's command and args
    bool arguments_broken = false;       // a quote is not closed: `arguments` is empty
    std::int64_t replicas = 1;           // wanted; the operator's default where the graph names none (K-3)
    // GPUs of one pod as the graph writes them: the limit, or else the request. Empty when neither is given.
    std::optional<std::string> gpus;
    std::int64_t nodes = 1;  // pods that make up one replica
    // Where leader and worker pods have templates of their own, `gpus` is the leader's and this is the
    // other pods'.
    std::optional<std::string> follower_gpus;
    std::optional<std::string> power_annotation;  // watts per GPU, as written
    // Of its status, where it has one.
    bool has_status = false;
    std::int64_t updated = 0;  // replicas of the current revision
    std::int64_t serving = 0;  // available ones, or where that is not told, ready ones
    std::optional<std::string> runtime_namespace;
    std::string component_kind;                // of the objects behind it, or of its workload
    std::vector<std::string> component_names;  // of the objects behind it
    std::optional<std::int64_t> gpus_per_engine;
    std::optional<std::int64_t> gpus_per_replica;  // includes sidecars and resource claims
    std::optional<std::int64_t> gpu_power_limit;   // watts per GPU
    std::optional<std::string> served_model;
    std::optional<std::string> runtime_component;
    // For a pool that is a workload of its own (workload.hpp).
    std::optional<ScaleSubresource> scale{};
    bool serving_known = true;
    bool has_old_replicas = false;
    ArgumentLimits limits{};
    bool claims_devices = false;  // its pods have ResourceClaims
    std::string pod_selector{};
    std::string alias{};  // the name of its entry in the setting `pools`
    // Of its status. Both include the replicas that a lower count is removing.
    std::int64_t present = 0;
    std::int64_t unready = 0;
    std::int64_t terminating = 0;                   // beyond `replicas` and `serving`
    std::optional<std::string> creation_failure{};  // why the controller does not create a pod
    std::int64_t min_available = 0;                 // the graph accepts no count between 0 and this
    bool leader_first = false;                      // a group's workers are created once its leader is ready
    PauseMarks pause{};                             // of its workload or graph
    std::string gpu_type{};                         // that its template selects (gpu_type.hpp)
};

struct WorkerGraph {
    std::string name;
    bool components = false;       // the shape of v1beta1
    std::vector<GraphPool> pools;  // a list's order; a map's pools by name
    std::optional<std::string> worker_hash;
    // What the operator says of the whole.
    std::optional<std::int64_t> generation;
    std::optional<std::int64_t> observed_generation;  // the one that its words are about
    bool ready_condition = false;                     // its condition `Ready` is `True`
    std::string rollout;                              // phase of a rolling update; empty without one
};

// Fails when it is not a JSON object with a name.
Result<WorkerGraph> parse_worker_graph(std::string_view json);

// The pools of the role; else, in v1beta1 for decode, the only pool of type worker; else the pool of this
// name, if nothing says that it has another role; else, for decode, the single worker of an aggregated
// v1alpha1 graph. More than one means that the graph does not say which: a name does not help then.
using PoolsFound = std::vector<const GraphPool*>;
PoolsFound find_pools(const WorkerGraph& graph, Role role, std::string_view fallback_name);
// The one that is found; null when there is none, or more than one.
const GraphPool* find_pool(const WorkerGraph& graph, Role role, std::string_view fallback_name);

// The component of this name, or the workload with this alias. Null when there is none.
const GraphPool* find_by_key(const WorkerGraph& graph, std::string_view key);

// Whether the pool runs engines, as opposed to a frontend or a planner.
bool is_worker_class(const GraphPool&);

// Grove deletes all components of a graph when one has had too few replicas for some hours, even 0.
bool runs_on_grove(const GraphPool&);

// Where the workers of the current generation register, given the deployment's namespace. Nothing while that
// cannot be told, a generation being known and no worker having a status: keep the last value.
std::optional<std::string> worker_namespace(const WorkerGraph& graph, std::string_view base);

}  // namespace dynaplan::wire
