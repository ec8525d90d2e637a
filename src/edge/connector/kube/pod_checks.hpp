// Lists the pods of pools, apart from the reads that decisions wait for, and tells what they show.
// Runs on the loop's thread. The client must outlive it. No callback comes after destruction.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/kube/kube_client.hpp"
#include "wire/replicas/disruptions.hpp"
#include "wire/replicas/pending_pods.hpp"
#include "wire/replicas/removal_order.hpp"

namespace dynaplan::connector {

struct PodCheckOptions {
    bool enabled = false;
    Seconds grace{0.0};
    std::shared_ptr<const wire::NodeNotices> nodes = std::make_shared<wire::NodeNotices>();
};

class PodChecks {
public:
    using Warn = std::function<void(const std::string&)>;
    // As in InventoryRead.
    struct Findings {
        Replicas unschedulable{};
        Replicas disrupted{};
        std::optional<Replicas> unready_removed_first{};
        std::vector<wire::Obstacle> causes{};
    };

    PodChecks(net::KubeClient& client, std::string name_space, PodCheckOptions options, Warn warn)
        : client_{client},
          name_space_{std::move(name_space)},
          options_{std::move(options)},
          warn_{std::move(warn)} {}

    // Calls `on_change` later if the answer changes one of the pool's counts.
    void check(const wire::WorkerGraph&, const wire::GraphPool&, std::function<void()> on_change);
    [[nodiscard]] Findings findings(const wire::GraphPool&) const;

private:
    struct Pool {
        std::vector<wire::Pod> pods;
        wire::PendingPods pending;
        wire::RemovalOrder order;
        wire::Disruptions disruptions;  // when the pods were listed
        bool rolling = false;
        bool listing = false;
        int skipped_checks = 0;  // that remain after a refusal
    };
    void take(Pool&, const wire::GraphPool&, const net::KubeResult<std::string>& list);

    net::KubeClient& client_;
    std::string name_space_;
    PodCheckOptions options_;
    Warn warn_;
    std::map<std::string, Pool> pools_;
    bool warned_ = false;
    std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

// A clock for the times between reads.
TimePoint uptime();

}  // namespace dynaplan::connector
