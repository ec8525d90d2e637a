// The fleet on Kubernetes: looks at the planner's graph every few seconds, tells the core what it says of
// each role, and carries decisions out by changing replicas (connectors specification 2.7 to 2.9, 4; rules
// K-8 to K-13, W-1, W-2, A-1).
//
// What was asked for lately counts as wanted until the graph says so too, since the operator passes the count
// of a scaling adapter on by and by; after `lag_max` the graph's own word holds again. A change of replicas
// that somebody else made is told as the wanted count, like our own.
//
// With named pools, each is told and scaled on its own, whether or not any of them is ready. A scale-up that
// admission control refuses is then told as replicas that cannot start, so that another pool can stand in.
//
// The pods are watched, and so are workloads, which are then read only after a change. A workload that is
// not found has no replicas, and holds the GPUs of the pods that it has left.
//
// Where the API server is away or refuses, the last known counts stay, and trouble() says why. One decision
// is carried out at a time. The loop's thread; client and sink must outlive it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "cluster/graph_cost.hpp"
#include "cluster/graph_facts.hpp"
#include "cluster/graph_scaling.hpp"
#include "cluster/graph_state.hpp"
#include "cluster/node_survey.hpp"
#include "cluster/pool_inventory.hpp"
#include "connector/kube/autoscaler_check.hpp"
#include "connector/kube/claim_watch.hpp"
#include "connector/kube/kube_graph.hpp"
#include "connector/kube/model_watch.hpp"
#include "core/event.hpp"
#include "explain/pod_conditions.hpp"
#include "net/kube/kube_client.hpp"
#include "port/fleet.hpp"
#include "port/model_pods.hpp"
#include "wire/kube/pause.hpp"

namespace dynaplan::connector {

// An entry of the setting `pools`.
struct NamedPool {
    Role role{};
    std::string name{};
    std::string key{};  // for wire::find_by_key()
    cluster::CostRules costs{};
    std::optional<Gpus> stated_gpus{};
};

struct PodOptions {
    bool enabled = false;  // the inventory is read from the pods
    Seconds grace{0.0};
    std::shared_ptr<const wire::NodeNotices> nodes = std::make_shared<wire::NodeNotices>();
    // Called when a pod with a claim is first seen. It may return null.
    std::function<std::shared_ptr<const ClaimWatch>()> watch_claims = [] { return nullptr; };
    std::function<Seconds()> startup = [] { return Seconds{0.0}; };  // of a replica
    std::function<double()> random = [] { return 0.0; };             // in [0, 1), for the spread of retries
};

struct KubeFleetOptions {
    wire::GraphAddress graph;  // no version: the newest that the server has
    cluster::WantedPools pools;
    PerRole<cluster::CostRules> costs;
    // Which changes pass while the graph is not ready.
    bool grow_when_not_ready = false;
    bool shrink_when_not_ready = false;
    std::chrono::milliseconds poll_every{5'000};
    std::chrono::milliseconds lag_max{60'000};
    WorkloadOptions workloads{};
    std::vector<NamedPool> named_pools{};  // they replace `pools` and `costs`
    PodOptions pods{};
    bool keeps_min_available = false;  // of a graph's components
    bool grove_scale_to_zero = false;
};

class KubeFleet final : public port::Fleet {
public:
    struct Callbacks {
        std::function<void(const InventoryRead&)> on_inventory;  // after each read and each change
        std::function<void(const wire::WorkerGraph&)>
            on_graph;                                       // after each reading, once the inventory is told
        std::function<void(const std::string&)> on_remark;  // one line for the log
        // After each write that changed a count. `pool` is empty without named pools.
        std::function<void(const std::string& pool, const cluster::PoolChange&)> on_scaled{};
        // After each read and at each poll, before the inventory is told.
        std::function<void(const wire::WorkerGraph&)> on_fresh_graph{};
        // Before each inventory.
        std::function<void(const port::ModelPods&)> on_pods{};
        // Whether only this planner should change the role's counts now. Without it, others may.
        std::function<bool(Role)> owns_counts{};
    };

    KubeFleet(boost::asio::io_context&, net::KubeClient&, KubeFleetOptions, Callbacks);
    KubeFleet(const KubeFleet&) = delete;
    KubeFleet& operator=(const KubeFleet&) = delete;

    void start();
    // Looks at the graph now, for whoever does not start() it; replicas that were asked for are in it.
    void read(std::function<void(net::KubeResult<wire::WorkerGraph>)> done);
    // Under which names pools go where the graph does not say what they are for; only when !busy().
    void name_pools(PerRole<std::string> names) { options_.pools.fallback_name = std::move(names); }
    // They outrank the readiness of the pods.
    void set_engine_states(const port::EngineStates&);

    void apply(port::FleetOrder, std::function<void(const port::FleetOutcome&)> done) override;
    [[nodiscard]] bool busy() const { return work_ != nullptr; }
    [[nodiscard]] std::optional<port::FleetRefusal> refusal(const port::FleetTargets&) const override;

    // Its version is empty until the graph was read.
    [[nodiscard]] const wire::GraphAddress& address() const { return source_->address(); }
    [[nodiscard]] ObjectReference object_of(Role role, const std::string& pool) const {
        return source_->object_of(role, pool);
    }
    // Empty while all is well.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }
    [[nodiscard]] const std::map<std::string, std::uint64_t, std::less<>>& outcomes() const {
        return outcomes_;
    }
    // The writes that somebody else has undone soon after.
    [[nodiscard]] std::uint64_t reversals() const { return reversals_; }
    // What the pods of a pool, or of a role without pools, hold. Empty while they are unknown.
    [[nodiscard]] std::optional<cluster::Holding> holding(Role, const std::string& pool) const;
    [[nodiscard]] cluster::GpuTypes gpu_types(Role, const std::string& pool) const;
    // For the plan of the nodes. They refer to the pods, which hold until the loop's next task.
    [[nodiscard]] std::vector<cluster::SurveyedWorkload> workloads() const;

    // The ready replicas on nodes whose notice of removal has expired.
    [[nodiscard]] Replicas expired_notices() const;
    // Why a role has nothing to scale. Empty if each has a workload.
    [[nodiscard]] std::string missing() const;
    [[nodiscard]] bool available() const { return trouble_.empty() && missing().empty(); }
    // What keeps scaling from working as it should, for operators.
    [[nodiscard]] explain::Conditions conditions() const;

private:
    using Clock = std::chrono::steady_clock;
    struct Requested {
        Replicas replicas{0};
        Clock::time_point at;
    };
    // A named pool, or the only pool of a role.
    struct Part : NamedPool {
        cluster::PoolInventory inventory;
        std::string object{};  // the name of its GraphPool, once that has been found
        bool gone = false;
        std::optional<InventoryRead> told{};
        explain::PodWaits waits{};
        std::string logged{};            // the reasons of the obstacles that were last logged
        std::set<std::string> warned{};  // likewise, of its warnings
    };
    struct Work {
        port::FleetOrder order;
        std::function<void(const port::FleetOutcome&)> done;
        std::optional<cluster::GraphScaling> scaling;
        std::string report;  // of pools that have been changed
        int attempts = 0;    // after the graph had changed under our hands
    };

    enum class Tell : std::uint8_t { all, changes };

    // In kube_fleet_inventory.cpp.
    void poll();
    void look();
    void look_after(std::chrono::milliseconds delay);
    void look_failed(const net::KubeFailure&, Clock::time_point read_started);
    void take(wire::WorkerGraph graph, Clock::time_point read_started);
    void keep_requested(Clock::time_point read_started);
    void publish();
    void pods_changed();
    [[nodiscard]] const wire::GraphPool* pool_of(const Part&) const;
    void follow_parts();
    void tell(Tell);
    [[nodiscard]] std::optional<InventoryRead> inventory_of(Part&);
    [[nodiscard]] std::optional<std::vector<wire::Pod>> pods_of(const Part&);
    void log_news(Part&, const InventoryRead&, bool gone);
    [[nodiscard]] std::string missing(const Part&) const;
    void remark(const std::string&) const;
    [[nodiscard]] explain::Conditions conditions_of(const Part&) const;

    // In kube_fleet_pods.cpp.
    [[nodiscard]] cluster::PodChoice choice_of(const Part&) const;
    void review_pod_access();
    void set_pod_access(bool allowed);
    [[nodiscard]] std::vector<wire::KubeCall> deletion_costs(const cluster::PoolChange&);
    void patch_pods(std::vector<wire::KubeCall>);

    [[nodiscard]] std::pair<Replicas, Replicas> minimums_of(const wire::GraphPool&) const;
    [[nodiscard]] std::vector<cluster::GraphTarget> targets_in(const wire::WorkerGraph&);
    [[nodiscard]] Part* part_of(const port::FleetTarget&);
    [[nodiscard]] Part* part_of(const cluster::PoolChange&);
    void plan();
    void plan_on(const wire::WorkerGraph&);
    void send();

    void write();
    void answered(unsigned status, const std::string& message);
    static void take_count(wire::GraphPool&, Replicas);
    void note(const cluster::PoolChange&);
    void report(const std::string&);
    void fail(const std::string& why);
    void finish(port::FleetOutcome::Kind, std::string text);
    [[nodiscard]] std::string subject() const {
        return options_.workloads.any() ? "the workload" : "the graph";
    }
    [[nodiscard]] bool passes(const port::FleetTargets&, const wire::WorkerGraph&) const;
    [[nodiscard]] const port::FleetTarget* costlier_target();

    net::KubeClient& client_;
    KubeFleetOptions options_;
    Callbacks callbacks_;
    std::unique_ptr<PoolSource> source_;
    boost::asio::steady_timer timer_;
    boost::asio::steady_timer pods_timer_;
    bool workload_changed_ = false;  // since the last read began
    bool pods_changed_ = false;      // since the last inventory
    bool graph_missing_ = false;
    std::optional<wire::WorkerGraph> last_;  // with the replicas that were asked for where it lags behind
    std::map<std::string, Requested, std::less<>> requested_;  // by pool
    std::vector<Part> parts_;
    ModelWatch watch_;
    port::EngineStates engine_states_;
    std::shared_ptr<const ClaimWatch> claims_;
    bool warned_of_claims_ = false;
    bool may_patch_pods_ = true;
    int review_retries_ = 3;                        // after a review of that permission without any answer
    std::optional<Clock::time_point> reviewed_at_;  // that permission
    bool has_failed_ = false;                       // a read
    AutoscalerCheck autoscalers_;
    std::uint64_t reversals_ = 0;
    Clock::time_point freshest_read_at_{};  // reads may end in another order than they began
    std::shared_ptr<Work> work_;
    std::string trouble_;
    std::map<std::string, std::uint64_t, std::less<>> outcomes_;
    std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace dynaplan::connector
