#include "connector/kube/cluster_watch.hpp"

#include <utility>

#include "connector/kube/clocks.hpp"
#include "connector/kube/node_watch.hpp"
#include "net/http/http_status.hpp"
#include "wire/kube/admission.hpp"

namespace dynaplan::connector {

namespace {

net::KubeWatchOptions quota_options() {
    net::KubeWatchOptions options = whole_cluster_options("resourcequotas");
    options.names_namespace = true;
    return options;
}

net::KubeWatchOptions class_options() {
    net::KubeWatchOptions options = whole_cluster_options("priorityclasses");
    options.path = "/apis/scheduling.k8s.io/v1/priorityclasses";
    return options;
}

}  // namespace

bool ClusterWatch::Freshness::is_known() const {
    constexpr Seconds longest_break{60.0};  // a large cluster can be listed again within this time
    return listed && (!stale_since || uptime() - *stale_since < longest_break);
}

ClusterWatch::ClusterWatch(boost::asio::io_context& io, net::KubeClient client,
                           wire::AcceleratorNames accelerators, const std::function<double()>& random)
    : client_{std::move(client)},
      accelerators_{std::move(accelerators)},
      nodes_{io, client_, whole_cluster_options("nodes"), random,
             callbacks(
                 of_nodes_, "nodes and pods",
                 [this](const net::KubeObject& node) {
                     table_.set_node(node.name, wire::parse_gpu_node(node.json, accelerators_), wall_time());
                 },
                 [this](const std::set<std::string>& names) {
                     table_.keep_nodes(names);
                     // A listing of the pods then keeps only those of GPU nodes.
                     if (!of_nodes_.listed) pods_.start();
                 })},
      pods_{io, client_, pod_options(), random,
            callbacks(
                of_pods_, "nodes and pods",
                [this](const net::KubeObject& pod) {
                    table_.set_pod(pod.name, wire::parse_pod(pod.json, accelerators_), wall_time());
                },
                [this](const std::set<std::string>& keys) { table_.keep_pods(keys, wall_time()); })},
      quotas_{io, client_, quota_options(), random,
              callbacks(
                  of_quotas_, "resourcequotas",
                  [this](const net::KubeObject& quota) {
                      table_.admission.gpu_quotas.erase(quota.name);
                      if (wire::limits_gpus(quota.json, accelerators_))
                          table_.admission.gpu_quotas.insert(quota.name);
                  },
                  [this](const std::set<std::string>& keys) {
                      std::erase_if(table_.admission.gpu_quotas,
                                    [&](const auto& key) { return !keys.contains(key); });
                  })},
      classes_{io, client_, class_options(), random,
               callbacks(
                   of_classes_, "priorityclasses",
                   [this](const net::KubeObject& one) {
                       table_.admission.preempting.erase(one.name);
                       if (const auto value = wire::preempting_priority(one.json))
                           table_.admission.preempting[one.name] = *value;
                   },
                   [this](const std::set<std::string>& names) {
                       std::erase_if(table_.admission.preempting,
                                     [&](const auto& one) { return !names.contains(one.first); });
                   })} {
    for (net::KubeWatch* watch : {&nodes_, &quotas_, &classes_}) watch->start();
}

net::KubeWatchOptions ClusterWatch::pod_options() const {
    net::KubeWatchOptions options = whole_cluster_options("pods");
    options.names_namespace = true;
    options.lists = [this](const net::KubeObject& object) {
        const std::optional<wire::Pod> pod = wire::parse_pod(object.json, accelerators_);
        if (!pod) return false;
        return cluster::ClusterTable::uses_gpus(*pod) ||
               (table_.nodes().contains(pod->node) && cluster::ClusterTable::keeps_node_without_gpus(*pod));
    };
    return options;
}

net::KubeWatch::Callbacks ClusterWatch::callbacks(Freshness& freshness, std::string_view rights,
                                                  std::function<void(const net::KubeObject&)> set,
                                                  std::function<void(const std::set<std::string>&)> keep) {
    net::KubeWatch::Callbacks callbacks;
    callbacks.on_listing = [&freshness, set,
                            keep = std::move(keep)](const std::vector<net::KubeObject>& objects) {
        std::set<std::string> names;
        for (const net::KubeObject& object : objects) {
            names.insert(object.name);
            set(object);
        }
        keep(names);
        freshness = {true};
    };
    callbacks.on_delete = [set](const std::string& name) { set({name, ""}); };
    callbacks.on_put = std::move(set);
    callbacks.on_resumed = [&freshness] { freshness = {true}; };
    callbacks.on_stale = [&freshness, rights](const net::KubeFailure& why) {
        freshness.stale_since = freshness.stale_since.value_or(uptime());
        freshness.failure = why.message;
        if (why.status == net::http_status::forbidden)
            freshness.failure += "; a ClusterRole must allow list and watch on " + std::string{rights};
        freshness.is_absent = why.status == net::http_status::not_found;
    };
    return callbacks;
}

cluster::ClusterTable* ClusterWatch::table() {
    table_.admission.unknown.clear();
    for (const Freshness* one : {&of_quotas_, &of_classes_}) {
        if (one->is_known() || one->is_absent) continue;
        if (!one->stale_since) return nullptr;
        table_.admission.unknown = one->failure;
    }
    return of_nodes_.is_known() && of_pods_.is_known() ? &table_ : nullptr;
}

std::string ClusterWatch::problem() const {
    for (const Freshness* one : {&of_nodes_, &of_pods_}) {
        if (!one->is_known() && !one->failure.empty()) return one->failure;
    }
    return {};
}

}  // namespace dynaplan::connector
