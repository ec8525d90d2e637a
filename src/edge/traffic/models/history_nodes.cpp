#include "traffic/models/history_nodes.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>
#include <vector>

#include "wire/kube/accelerators.hpp"

namespace dynaplan::traffic {

namespace {

// The nodes that offer MIG slices or shared GPUs under the name of whole ones. kube-state-metrics exports
// only the labels that it is told to, so a count that no node has installed shows them too.
std::string divided_nodes(const auto& last) {
    std::string query = last(R"x(kube_node_status_capacity{resource="nvidia_com_gpu"})x") + ">16";
    for (const std::string label : {R"x(label_nvidia_com_gpu_product=~".+-(MIG-.+|SHARED)")x",
                                    R"x(label_cloud_google_com_gke_gpu_partition_size!="")x",
                                    R"x(label_cloud_google_com_gke_max_shared_clients_per_gpu!~"|1")x"})
        query += " or " + last("kube_node_labels{" + label + '}');
    return query;
}

}  // namespace

// Several replicas of kube-state-metrics state the same, and pods that have ended keep their requests. Only
// nodes of whole GPUs are counted.
Result<std::optional<HistoryNodes>> read_history_nodes(RangeClient& client,
                                                       const wire::HistoryPeriod& period) {
    constexpr std::int64_t most_points = 2000;
    constexpr std::int64_t shortest_step_s = 60;
    constexpr std::int64_t usual_lookback_s = 300;
    const std::int64_t step = std::max(shortest_step_s, (period.end - period.start) / most_points);
    // A store may keep old samples further apart than a query looks back.
    const auto last = [&](const std::string& selector) {
        return step <= usual_lookback_s ? selector
                                        : "last_over_time(" + selector + '[' + std::to_string(step) + "s])";
    };
    const std::string resource = R"x({resource=~")x" + wire::whole_gpu_label_pattern() + R"x(",node!=""})x";
    const std::string node = "cluster,node,exported_node";
    const std::string pod = "cluster,namespace,pod,exported_namespace,exported_pod";
    const std::string nodes = "max by(" + node + ")(" + last("kube_node_status_capacity" + resource) +
                              ">0 unless on(" + node + ")(" + divided_nodes(last) + "))";
    const std::string ended = last(R"x(kube_pod_status_phase{phase=~"Succeeded|Failed"})x") + "==1";
    const std::string requests = last("kube_pod_container_resource_requests" + resource) + " and on(" + node +
                                 ")(" + nodes + ") unless on(" + pod + ")(" + ended + ")";
    const std::array queries{"count(" + nodes + ")", "sum(" + nodes + ")",
                             "sum(max by(" + pod + ",container,exported_container)(" + requests + "))"};
    const TimeGrid grid{period.start, step, (period.end - period.start) / step};
    std::vector<std::array<double, 3>> points(static_cast<std::size_t>(grid.points));
    for (std::size_t i = 0; i < queries.size(); ++i) {
        bool found = false;
        const auto done = client.range(queries.at(i), grid,
                                       [&](const wire::MetricLabels&, std::size_t point, double value) {
                                           if (std::isfinite(value) && value > 0.0)
                                               points.at(point).at(i) = value, found = true;
                                       });
        if (!done) return tl::unexpected{done.error()};
        if (!found) return std::nullopt;
    }
    const double hours = static_cast<double>(step) / 3600.0;
    HistoryNodes sums;
    for (const auto& [count, gpus, held] : points) {
        sums.node_hours += hours * count;
        sums.gpu_hours += hours * gpus;
        sums.idle_gpu_hours += hours * std::max(0.0, gpus - held);
    }
    return sums;
}

}  // namespace dynaplan::traffic
