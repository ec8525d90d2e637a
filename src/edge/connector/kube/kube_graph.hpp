// The DynamoGraphDeployment of a planner, as the API server serves it (connectors specification 2.1, rule
// K-2): finds out once which version of the group to speak, then reads the graph.
//
// The loop's thread; the client must outlive it. Callbacks come from the loop; after destruction none comes.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "connector/kube/pool_source.hpp"
#include "net/kube/kube_client.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/kube_api.hpp"

namespace dynaplan::connector {

class KubeGraph final : public PoolSource {
public:
    // Without a version in the address v1beta1 is taken where it serves graphs, else v1alpha1.
    KubeGraph(net::KubeClient&, wire::GraphAddress);

    void read(Read done) override;
    // Its version is empty until the graph was read.
    [[nodiscard]] const wire::GraphAddress& address() const override { return *address_; }
    [[nodiscard]] ObjectReference object_of(Role, const std::string&) const override { return object_; }
    [[nodiscard]] wire::WorkloadAddress scale_target(const std::string& pool) const override;

private:
    void read_version(const std::string& version, const Read& done);

    net::KubeClient& client_;
    std::shared_ptr<wire::GraphAddress> address_;  // also says to late answers that we are still there
    ObjectReference object_;
};

}  // namespace dynaplan::connector
