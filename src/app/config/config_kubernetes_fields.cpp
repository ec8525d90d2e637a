// The rows of the section `kubernetes` (connectors specification 2.1 and 2.7; event-plane specification 9).
#include "app/config/config_table.hpp"
#include "core/fields/config_field_row.hpp"

namespace dynaplan::fields {

template <>
struct Names<app::GraphVersion> {
    static constexpr std::array<std::string_view, 3> list{"auto", "v1alpha1", "v1beta1"};
};
template <>
struct Names<app::WorkerUnit> {
    static constexpr std::array<std::string_view, 2> list{"pod", "container"};
};

}  // namespace dynaplan::fields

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
    constexpr double day_s = 86'400.0;
    return {
        row<&K::graph>(
            "graph", {},
            "Name of the deployment's DynamoGraphDeployment; null: DYN_PARENT_DGD_K8S_NAME, which the "
            "operator sets in the planner's pod."),
        row<&K::name_space>("namespace", {.environment = "DYN_PARENT_DGD_K8S_NAMESPACE"},
                            "Kubernetes namespace of that graph; null: POD_NAMESPACE, else the one of the "
                            "credentials, else default."),
        row<&K::api_version>(
            "api_version", {},
            "Version of the API group nvidia.com for the graph; auto: v1beta1 where the server has "
            "it, else v1alpha1."),
        row<&K::kubeconfig>(
            "kubeconfig", {.environment = "KUBECONFIG"},
            "File with the API server's address and our credentials; null: those of this pod, or "
            "outside a cluster ~/.kube/config."),
        row<&K::poll_interval>(
            "poll_interval_s", {.unit = "s", .minimum = 0.1, .maximum = 3600},
            "Time between two looks at the graph: replicas that are ready and wanted, rolling "
            "updates."),
        row<&K::request_timeout>("request_timeout_s", {.unit = "s", .minimum = 0.1, .maximum = 3600},
                                 "Time for one request; what may succeed later is tried again a few times."),
        row<&K::start_timeout>("start_timeout_s", {.unit = "s", .minimum = 0, .maximum = day_s},
                               "How long a start waits for an API server that does not answer."),
        row<&K::shrink_when_not_ready>("shrink_when_not_ready", {},
                                       "While the graph is not ready, let decisions pass that only take "
                                       "replicas back: else one that asked for "
                                       "more GPUs than there are could never be taken back. null: on under "
                                       "preset dynaplan, off under dynamo."),
        row<&K::count_nodes>(
            "count_nodes", {},
            "GPUs of a replica are those of a pod times its nodes; off: those of a pod. null: on "
            "under preset dynaplan, off under dynamo."),
        row<&K::discovery_mode>(
            "discovery_mode", {.environment = "DYN_KUBE_DISCOVERY_MODE"},
            "With discovery.backend kubernetes: whether a pod is a worker, or each of its "
            "containers."),
        row<&K::leader_election>("leader_election", {},
                                 "Elect one active planner with a Lease. null: do so if the planner has the "
                                 "right to use Leases, otherwise run alone and warn."),
        row<&K::lease_name>("lease_name", {}, "Name of that Lease; null: derived from the graph's name."),
        row<&K::lease_duration>("lease_duration_s", {.unit = "s", .minimum = 1, .maximum = day_s},
                                "A standby takes over when the Lease has not been renewed for this long."),
    };
}

}  // namespace dynaplan::app
