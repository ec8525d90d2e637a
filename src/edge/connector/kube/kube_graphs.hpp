// The graphs of a global planner on Kubernetes: reads what each takes, and scales the one that a request was
// granted for (connectors specification 3.2). Each is scaled as a planner scales its own (kube_fleet.hpp).
//
// A namespace whose graphs cannot be listed is told as one graph that cannot be read, so that nothing is
// granted on half of the truth. The loop's thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "connector/kube/kube_fleet.hpp"
#include "net/kube/kube_client.hpp"
#include "port/graph_fleet.hpp"

namespace dynaplan::connector {

struct KubeGraphsOptions {
    bool shrink_when_not_ready = false;  // as KubeFleetOptions has it
    bool grow_when_not_ready = false;    // likewise
    std::chrono::milliseconds poll_every{5'000};
    std::chrono::milliseconds await_max{1'800'000};     // for replicas to run (G-1)
    std::function<void(const std::string&)> on_remark;  // one line for the log
};

class KubeGraphs final : public port::GraphFleet {
public:
    KubeGraphs(boost::asio::io_context& io, net::KubeClient client, KubeGraphsOptions options)
        : io_{io}, client_{std::move(client)}, options_{std::move(options)} {}

    void read(const std::set<GraphId>& graphs, const std::optional<std::string>& whole_namespace,
              std::function<void(std::vector<GraphReading>)> done) override;
    void apply(const GraphId& graph, const std::vector<PoolTarget>& targets,
               std::function<void(port::GraphApplied)> done) override;
    void await(const GraphId& graph, std::function<void(port::GraphApplied)> done) override;

private:
    using Readings = std::function<void(std::vector<GraphReading>)>;
    struct Graph {
        std::unique_ptr<KubeFleet> fleet;
        int reads = 0;      // under way
        bool gone = false;  // to be forgotten
    };
    struct Wait;

    KubeFleet& fleet(const GraphId&);
    void read_one(const GraphId&, std::function<void(const net::KubeResult<wire::WorkerGraph>&)> done);
    void read_each(const std::set<GraphId>&, Readings done);
    void list(const std::string& version, const std::string& name_space,
              std::function<void(net::KubeResult<std::set<GraphId>>)> done);
    void look(const std::shared_ptr<Wait>&);

    boost::asio::io_context& io_;
    net::KubeClient client_;
    KubeGraphsOptions options_;
    std::map<GraphId, Graph> graphs_;
    std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace dynaplan::connector
