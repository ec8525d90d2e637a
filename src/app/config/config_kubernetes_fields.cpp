// The rows of the section `kubernetes` (connectors specification 2.1 and 2.7; event-plane specification 9).
#include "app/config/config_table.hpp"
#include "core/fields/config_field_row.hpp"

namespace dynaplan::app {
namespace {

template <auto... path>
AppField row(std::string_view name, fields::Traits traits, std::string_view help) {
    return fields::row_of<AppConfig, &AppConfig::kubernetes, path...>("kubernetes", name, std::move(traits),
                                                                      help);
}

}  // namespace

std::vector<AppField> kubernetes_rows() {
    using K = KubernetesConfig;
    using Workloads = PerRole<std::optional<std::string>>;
    constexpr double day_s = 86'400.0;
    return {
        row<&K::graph>(
            "graph", {},
            "Name of the deployment's DynamoGraphDeployment; null: DYN_PARENT_DGD_K8S_NAME, which the "
            "operator sets in the planner's pod."),
        row<&K::workloads, &Workloads::prefill>("prefill_workload", {},
                                                "The prefill workload, in the same form as decode_workload."),
        row<&K::workloads, &Workloads::decode>(
            "decode_workload", {},
            "The decode or aggregated workload to scale instead of a graph, as KIND/NAME. The kind must have "
            "a scale subresource."),
        row<&K::pod_deletion_cost>("pod_deletion_cost", {},
                                   "Annotate pods before a scale-down, so that it removes those that empty a "
                                   "node. null: true under the default policy."),
        row<&K::whole_nodes>("whole_nodes", {},
                             "The cluster pays for whole GPU nodes. Keep spare replicas while their node "
                             "must stay, and count idle GPUs. Needs a ClusterRole."),
        row<&K::unschedulable_grace>(
            "unschedulable_grace_s", {.unit = "s", .minimum = 0, .maximum = day_s},
            "How long a pod may be unable to start before its replica no longer counts."),
        row<&K::watch_nodes>("watch_nodes", {},
                             "Replace the replicas on nodes that are cordoned or tainted for removal. Needs "
                             "a ClusterRole. Always on with whole_nodes."),
        row<&K::grove_scale_to_zero>("grove_scale_to_zero", {},
                                     "Allow 0 replicas for a component that runs on Grove."),
        row<&K::name_space>("namespace", {.environment = "DYN_PARENT_DGD_K8S_NAMESPACE"},
                            "Kubernetes namespace of the graph, workloads and Services. null: POD_NAMESPACE, "
                            "then the namespace of "
                            "the credentials, then default."),
        row<&K::max_models>("max_models", {.minimum = 1, .maximum = 1000},
                            "Most discovered models. Further ones are refused."),
        row<&K::max_models_per_namespace>("max_models_per_namespace", {.minimum = 1, .maximum = 1000},
                                          "Most discovered models in one namespace."),
        row<&K::api_version>(
            "api_version", {},
            "API version of the graph in the nvidia.com group. auto: v1beta1 if served, otherwise v1alpha1."),
        row<&K::kubeconfig>("kubeconfig", {.environment = "KUBECONFIG"},
                            "Path to a kubeconfig file. null: the pod's service account, or ~/.kube/config "
                            "outside a cluster."),
        row<&K::poll_interval>("poll_interval_s", {.unit = "s", .minimum = 0.1, .maximum = 3600},
                               "Polling interval for what cannot be watched."),
        row<&K::request_timeout>("request_timeout_s", {.unit = "s", .minimum = 0.1, .maximum = 3600},
                                 "Timeout for one API request. Transient failures are retried a few times."),
        row<&K::start_timeout>("start_timeout_s", {.unit = "s", .minimum = 0, .maximum = day_s},
                               "How long to wait for the API server at startup."),
        row<&K::shrink_when_not_ready>(
            "shrink_when_not_ready", {},
            "Allow scale-downs while the graph is not ready, so that an unschedulable scale-up can be "
            "reverted. null: true under preset dynaplan, false under dynamo."),
        row<&K::count_nodes>("count_nodes", {},
                             "Multiply a pod's GPUs by the node count to get the GPUs per replica. null: "
                             "true under preset dynaplan, false under dynamo."),
        row<&K::discovery_mode>(
            "discovery_mode", {.environment = "DYN_KUBE_DISCOVERY_MODE"},
            "Whether discovery.backend kubernetes treats each pod or each container as a worker."),
        row<&K::leader_election>("leader_election", {},
                                 "Elect a leader with a Lease. null: enabled if RBAC permits it, otherwise "
                                 "disabled with a warning."),
        row<&K::lease_name>(
            "lease_name", {},
            "Name of the leader election Lease. null: derived from the name of the graph or workload."),
        row<&K::lease_duration>("lease_duration_s", {.unit = "s", .minimum = 1, .maximum = day_s},
                                "A standby takes over after this long without a renewal. The default grows "
                                "beyond 3 deployments."),
    };
}

}  // namespace dynaplan::app
