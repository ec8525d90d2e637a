// What a planner on Kubernetes takes from its graph before it begins (connectors specification 2.3
// to 2.6, 2.9 and 5): GPUs of a replica, the model, what engines can hold, and where workers register. What
// is wrong with the graph is said all at once.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/config/config_deployments.hpp"
#include "app/config/config_load.hpp"
#include "cluster/graph_cost.hpp"
#include "cluster/graph_facts.hpp"
#include "core/capabilities.hpp"
#include "net/kube/kube_access.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/kube_api.hpp"
#include "wire/plane/era.hpp"

namespace dynaplan::app {

// For whom we look in the graph. The era is that of its workers, which have had other names.
cluster::WantedPools wanted_pools(const AppConfig&, wire::Era);
wire::GraphAddress graph_address(const AppConfig&, const net::KubeAccess&);
cluster::CostRules cost_rules(const AppConfig&, Role);
cluster::CostRules cost_rules(const AppConfig&, const PoolConfig&);

// What the graph and its workers say. They come before the configuration where they say something of GPUs,
// and after it otherwise.
struct DeploymentFacts {
    wire::Era era = wire::Era::april;
    PerRole<cluster::PoolCost> costs;
    PerRole<Capabilities> capabilities;
    struct Pool {
        cluster::PoolCost cost;
        Capabilities capabilities;
    };
    std::map<std::string, Pool> pools;  // by name; they replace the two members above
    std::optional<std::string> model;
    std::optional<std::string> name_space;         // of Dynamo, by the operator's convention
    std::optional<std::string> worker_name_space;  // where that is another one
    std::vector<std::string> other_generations;    // further worker namespaces, during a rolling update
    std::optional<std::string> frontend_service;
    // The namespace as the graph's pods spell it. The configured spelling names the decision store.
    std::string runtime_name_space;
    bool runs_in_graph = false;  // the operator started this process as a component of the graph
    PerRole<std::optional<std::string>> components;
    wire::WorkerGraph graph;  // as it was read

    // Adds what does not fit together now to the problems.
    void give_to(LoadedConfig&) const;
};

struct DeploymentRead {
    std::optional<DeploymentFacts> facts{};
    std::vector<std::string> problems{};  // without facts
    bool wrong = false;                   // configuration, graph or rights are: exit code 2
    std::vector<std::string> remarks{};   // for the log
    std::vector<std::string> notes{};     // likewise, but no warnings
    bool is_unread = false;               // the API server did not give the workloads
};
// Asks the API server, and waits for one that does not answer for kubernetes.start_timeout_s. Blocks: before
// the loop runs. The preflight check has made sure that the graph has a name.
DeploymentRead read_deployment(const LoadedConfig&, const Environment&, bool may_be_missing = false);

// Everything that the graph says, or lacks, as far as the configuration does not help out. Pure.
DeploymentRead facts_of(const LoadedConfig&, const wire::WorkerGraph&,
                        const std::vector<std::string>& workers);
DeploymentRead workload_facts(const AppConfig&, const wire::WorkerGraph&);

// All of these for what `serve` runs: the facts of each deployment, none where another environment is. Says
// in the log what is wrong; the exit code, 0 when nothing is. With `resumes`, a deployment that has a journal
// may lack its workload, which was probably deleted.
using GraphFacts = std::optional<DeploymentFacts>;
int read_deployments(LoadedDeployments&, const Environment&, std::vector<GraphFacts>&, bool resumes);

}  // namespace dynaplan::app
