// The Kubernetes objects behind a fleet: one DynamoGraphDeployment, or one workload per role or pool.
// Runs on the loop's thread. The client must outlive it. No callback comes after destruction.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connector/kube/object_reference.hpp"
#include "net/kube/kube_client.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/workload.hpp"

namespace dynaplan::connector {

class PoolSource {
public:
    using Read = std::function<void(net::KubeResult<wire::WorkerGraph>)>;

    PoolSource() = default;
    virtual ~PoolSource() = default;
    PoolSource(const PoolSource&) = delete;
    PoolSource& operator=(const PoolSource&) = delete;

    virtual void read(Read done) = 0;
    [[nodiscard]] virtual const wire::GraphAddress& address() const = 0;
    // The object behind a role or its named pool, as last read. It has no name if there is none.
    [[nodiscard]] virtual ObjectReference object_of(Role, const std::string& pool) const = 0;
    // The object whose `scale` subresource sets the count of a pool that was read.
    [[nodiscard]] virtual wire::WorkloadAddress scale_target(const std::string& pool) const = 0;
    // The objects whose changes make a read necessary. Empty if they are not all known.
    [[nodiscard]] virtual std::vector<wire::WorkloadAddress> objects_to_watch() const { return {}; }
};

struct WorkloadName {
    Role role{};
    std::string name;    // KIND/NAME
    std::string pool{};  // empty: it is the role's only workload
};

struct WorkloadOptions {
    std::vector<WorkloadName> names{};
    bool pod_deletion_cost = false;
    std::function<bool()> checks_autoscalers = [] { return false; };
    std::function<void(const std::string&)> on_warning = [](const std::string&) {};
    bool may_be_missing = false;  // a workload that is not found is left out, and the read succeeds
    wire::AcceleratorNames accelerators{};

    [[nodiscard]] bool any() const { return !names.empty(); }
};

// The workloads in the address's namespace if any are named, otherwise the graph.
std::unique_ptr<PoolSource> make_pool_source(net::KubeClient&, wire::GraphAddress, WorkloadOptions);

}  // namespace dynaplan::connector
