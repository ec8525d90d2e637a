#include "connector/kube/pool_source.hpp"

#include <utility>

#include "connector/kube/kube_graph.hpp"
#include "connector/kube/kube_workloads.hpp"

namespace dynaplan::connector {

std::unique_ptr<PoolSource> make_pool_source(net::KubeClient& client, wire::GraphAddress address,
                                             WorkloadOptions workloads) {
    if (workloads.any())
        return std::make_unique<KubeWorkloads>(client, std::move(address), std::move(workloads));
    return std::make_unique<KubeGraph>(client, std::move(address));
}

}  // namespace dynaplan::connector
