#include "connector/kube/node_watch.hpp"

#include <chrono>
#include <utility>
#include <vector>

#include "connector/kube/clocks.hpp"

#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

constexpr const char* deleted_notice = "is deleted";

}  // namespace

net::KubeWatchOptions whole_cluster_options(const std::string& resource) {
    constexpr std::chrono::seconds longest_wait{30};
    net::KubeWatchOptions options{"/api/v1/" + resource, resource};
    options.backoff.max = options.poll_every = longest_wait;
    return options;
}

NodeWatch::NodeWatch(boost::asio::io_context& io, net::KubeClient client, std::function<double()> random,
                     Warn warn)
    : client_{std::move(client)},
      warn_{std::move(warn)},
      watch_{io, client_, whole_cluster_options("nodes"), std::move(random), callbacks()} {
    watch_.start();
}

net::KubeWatch::Callbacks NodeWatch::callbacks() {
    net::KubeWatch::Callbacks callbacks;
    callbacks.on_listing = [this](const std::vector<net::KubeObject>& nodes) {
        const wire::NodeNotices before = std::exchange(notices_, {});
        for (const net::KubeObject& node : nodes) take(node, before);
    };
    callbacks.on_put = [this](const net::KubeObject& node) {
        warned_ = false;
        take(node, notices_);
    };
    callbacks.on_delete = [this](const std::string& name) {
        // The pods of a deleted node stay ready for up to a minute, so its name is kept for a while.
        constexpr std::size_t deleted_max = 1000;
        notices_[name] = {{deleted_notice, wall_time()}};
        deleted_.push_back(name);
        if (deleted_.size() <= deleted_max) return;
        if (const auto oldest = notices_.find(deleted_.front());
            oldest != notices_.end() && oldest->second.front().text == deleted_notice)
            notices_.erase(oldest);
        deleted_.pop_front();
    };
    callbacks.on_resumed = [] {};
    callbacks.on_stale = [this](const net::KubeFailure& why) {
        if (std::exchange(warned_, true)) return;
        const bool forbidden = why.status == net::http_status::forbidden;
        warn_("kubernetes.watch_nodes: nodes cannot be read, so only pods give notice of their removal: " +
              why.message + (forbidden ? "; a ClusterRole must allow list and watch on nodes" : ""));
    };
    return callbacks;
}

void NodeWatch::take(const net::KubeObject& node, const wire::NodeNotices& before) {
    const auto known = before.find(node.name);
    auto notices = wire::node_notices(
        node.json, known != before.end() ? known->second : std::vector<wire::NodeNotice>{}, wall_time());
    if (notices.empty()) {
        notices_.erase(node.name);
    } else {
        notices_[node.name] = std::move(notices);
    }
}

}  // namespace dynaplan::connector
