// Lists the pods of pools that lack replicas, apart from the reads that decisions wait for.
// Runs on the loop's thread. The client must outlive it. No callback comes after destruction.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/kube/kube_client.hpp"
#include "wire/kube/pending_pods.hpp"
#include "wire/kube/removal_order.hpp"

namespace dynaplan::connector {

class PodChecks {
public:
    using Warn = std::function<void(const std::string&)>;

    PodChecks(net::KubeClient& client, std::string name_space, Seconds grace, Warn warn)
        : client_{client}, name_space_{std::move(name_space)}, grace_{grace}, warn_{std::move(warn)} {}

    // Calls `on_change` later if the answer changes one of the pool's counts below.
    void check(const wire::WorkerGraph&, const wire::GraphPool&, std::function<void()> on_change);
    [[nodiscard]] Replicas unschedulable(const wire::GraphPool&) const;
    [[nodiscard]] std::optional<wire::Obstacle> obstacle(const wire::GraphPool&) const;
    [[nodiscard]] std::optional<Replicas> unready_removed_first(const wire::GraphPool&) const;

private:
    struct Pool {
        wire::PendingPods pods;
        wire::RemovalOrder order;
        bool listing = false;
    };

    net::KubeClient& client_;
    std::string name_space_;
    Seconds grace_;
    Warn warn_;
    std::map<std::string, Pool> pools_;
    bool warned_ = false;
    std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace dynaplan::connector
