// Watches all nodes, pods, quotas and priority classes of a cluster, and keeps those that concern GPUs.
// Runs on the loop's thread. No callback comes after destruction.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "cluster/cluster_table.hpp"
#include "net/kube/kube_watch.hpp"

namespace dynaplan::connector {

class ClusterWatch {
public:
    ClusterWatch(boost::asio::io_context&, net::KubeClient, wire::AcceleratorNames,
                 const std::function<double()>& random);

    // Null before the first lists, and once a watch has been broken for some time.
    [[nodiscard]] cluster::ClusterTable* table();
    // Why it is null. Empty if it is not, or if the first lists are still on their way.
    [[nodiscard]] std::string problem() const;

private:
    struct Freshness {
        bool listed = false;
        std::optional<TimePoint> stale_since{};
        std::string failure{};
        bool is_absent = false;  // the API server does not have the resource

        [[nodiscard]] bool is_known() const;
    };
    [[nodiscard]] static net::KubeWatch::Callbacks callbacks(
        Freshness&, std::string_view rights, std::function<void(const net::KubeObject&)> set,
        std::function<void(const std::set<std::string>&)> keep);
    [[nodiscard]] net::KubeWatchOptions pod_options() const;

    net::KubeClient client_;
    wire::AcceleratorNames accelerators_;
    cluster::ClusterTable table_;
    Freshness of_nodes_;
    Freshness of_pods_;
    Freshness of_quotas_;
    Freshness of_classes_;
    net::KubeWatch nodes_;
    net::KubeWatch pods_;
    net::KubeWatch quotas_;
    net::KubeWatch classes_;
};

}  // namespace dynaplan::connector
