#include "app/adapters/live_kubernetes.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/adapters/jitter.hpp"
#include "app/adapters/kube_access.hpp"
#include "app/adapters/kube_pauses.hpp"
#include "app/adapters/kube_pools.hpp"
#include "app/config/config_workloads.hpp"
#include "connector/gated_store.hpp"
#include "connector/kube/kube_events.hpp"
#include "connector/kube/node_watch.hpp"
#include "core/algorithm_choice.hpp"
#include "core/printable.hpp"
#include "runtime/fleet_driver.hpp"
#include "runtime/fleet_events.hpp"
#include "wire/kube/graph_names.hpp"

namespace dynaplan::app {

namespace {

using connector::KubeFleet;

connector::KubeFleetOptions fleet_options(const AppConfig& config, wire::Era era,
                                          const wire::GraphAddress& graph,
                                          connector::WorkloadOptions workloads, connector::PodOptions pods) {
    connector::KubeFleetOptions options;
    options.graph = graph;
    options.workloads = std::move(workloads);
    options.pools = wanted_pools(config, era);
    for (const Role role : all_roles) options.costs[role] = cost_rules(config, role);
    for (std::size_t i = 0; i < config.pools.size(); ++i) {
        const PoolConfig& pool = config.planner.pools[i];
        options.named_pools.push_back({pool.role, pool.name, pool_key(config.pools[i]),
                                       cost_rules(config, pool),
                                       pool.gpus ? std::optional{Gpus{*pool.gpus}} : std::nullopt});
    }
    options.pods = std::move(pods);
    options.grove_scale_to_zero = config.kubernetes.grove_scale_to_zero;
    const bool standard = config.planner.preset == Preset::dynaplan;
    options.grow_when_not_ready = options.keeps_min_available = standard;
    options.shrink_when_not_ready = config.kubernetes.shrink_when_not_ready.value_or(standard);
    options.poll_every = std::chrono::ceil<std::chrono::milliseconds>(config.kubernetes.poll_interval);
    return options;
}

// The deployments of a process share one watch for each cluster and identity.
Result<std::shared_ptr<connector::NodeWatch>> node_watch(boost::asio::io_context& io,
                                                         const KubernetesConfig& config,
                                                         const net::KubeAccess& access) {
    if (!config.watch_nodes && !config.whole_nodes) return nullptr;
    thread_local std::map<std::optional<std::string>, std::weak_ptr<connector::NodeWatch>> watches;
    if (auto running = watches[config.kubeconfig].lock()) return running;
    auto client = net::KubeClient::create(io, access, kube_client_options(config));
    if (!client) return failure("kubernetes: " + client.error().message);
    auto watch = std::make_shared<connector::NodeWatch>(
        io, std::move(*client), random_part,
        [](const std::string& warning) { spdlog::warn("kubernetes: {}", warning); });
    watches[config.kubeconfig] = watch;
    return watch;
}

// They also share one for the claims of each namespace. Null if no client can be made.
std::shared_ptr<const connector::ClaimWatch> claim_watch(boost::asio::io_context& io,
                                                         const KubernetesConfig& config,
                                                         const net::KubeAccess& access,
                                                         const std::string& name_space) {
    thread_local std::map<std::tuple<std::optional<std::string>, std::string, wire::AcceleratorNames>,
                          std::weak_ptr<connector::ClaimWatch>>
        watches;
    std::weak_ptr<connector::ClaimWatch>& known =
        watches[{config.kubeconfig, name_space, config.gpu_resources}];
    if (auto running = known.lock()) return running;
    auto client = net::KubeClient::create(io, access, kube_client_options(config));
    if (!client) return nullptr;
    auto watch = std::make_shared<connector::ClaimWatch>(io, std::move(*client), name_space, random_part,
                                                         config.gpu_resources);
    known = watch;
    return watch;
}

class Live final : public LiveKubernetes {
public:
    Live(boost::asio::io_context& io, const AppConfig& config, const DeploymentFacts& facts,
         net::KubeClient client, const wire::GraphAddress& graph, decision::DecisionStore& store,
         connector::PodOptions pods, net::KubeClient pause_client, const Log& log)
        : log_{[log](bool warning, const std::string& line) { log(warning, "kubernetes: " + line); }},
          base_name_space_{facts.runtime_name_space},
          own_pod_{config.deployment.pod_name.value_or("")},
          warns_of_planners_{!facts.runs_in_graph && !config.planner.advisory},
          scales_workloads_{scales_workloads(config)},
          place_{graph.name_space + '/' + graph.name},
          client_{std::move(client)},
          event_writer_{client_, own_pod_, [this](const std::string& warning) { log_(true, warning); }},
          fleet_{io, client_,
                 fleet_options(config, facts.era, graph, workload_options(config),
                               with_startup(std::move(pods))),
                 callbacks(config)},
          pauses_{std::move(pause_client), fleet_},
          store_{store, [this](const decision::Transaction& t) {
                     return driver_ ? driver_->admit(t) : decision::CommitResult::not_ready;
                 }} {}

    decision::DecisionStore& store() override { return store_; }
    void start(runtime::Service& service, OnNamespaces on_namespaces, OnPods on_pods) override {
        on_pods_ = std::move(on_pods);
        service_ = &service;
        events_.emplace(service);
        driver_.emplace(service, fleet_, log_);
        on_namespaces_ = std::move(on_namespaces);
        fleet_.start();
    }
    void stop() override {
        if (driver_) driver_->stop();
        on_namespaces_ = nullptr;
        on_pods_ = nullptr;
        pauses_.stop();
        service_ = nullptr;
    }
    void look() override {
        if (!driver_) return;
        events_->look();
        driver_->reconcile();
    }

    void set_engine_states(const port::EngineStates& states) override { fleet_.set_engine_states(states); }

    KubePauses& pauses() override { return pauses_; }
    void announce(std::string_view reason, bool warning, const std::string& message) override {
        if (service_ == nullptr || service_->planner().config().advisory) return;
        const PlannerConfig& config = service_->planner().config();
        for (const Role role : roles_in(config.mode)) {
            std::vector<std::string> pools;
            for (const PoolConfig& pool : config.pools) {
                if (pool.role == role) pools.push_back(pool.name);
            }
            record({reason, warning, role, pools, message});
            if (!scales_workloads_) break;  // a graph is one object
        }
    }

    void announce(const explain::Condition& condition) override {
        constexpr std::size_t longest = 1000;  // an Event's message has at most 1 KiB
        const std::string_view reason = explain::kind_of(condition.type).event;
        const std::string message = printable(condition.text(), longest);
        if (!condition.role) return announce(reason, true, message);
        if (service_ == nullptr || service_->planner().config().advisory) return;
        std::vector<std::string> pools = condition.pools;
        for (const PoolConfig& pool : service_->planner().config().pools) {
            if (condition.pools.empty() && pool.role == condition.role) pools.push_back(pool.name);
        }
        record({reason, true, *condition.role, pools, message});
    }

    [[nodiscard]] runtime::FleetView view() const override {
        std::string reason = fleet_.trouble().empty() ? fleet_.missing() : fleet_.trouble();
        if (driver_ && reason.empty()) reason = driver_->refusal();
        if (!driver_) return {"kubernetes", place_, reason, ""};
        return {"kubernetes",
                place_,
                reason,
                driver_->last_outcome(),
                fleet_.available() ? reason : "",
                driver_->last_failure(),
                true};
    }
    [[nodiscard]] const KubeFleet& fleet() const override { return fleet_; }
    [[nodiscard]] const net::KubeCounts& requests() const override { return client_.counts(); }

private:
    connector::PodOptions with_startup(connector::PodOptions pods) {
        pods.startup = [this] {
            if (service_ == nullptr) return Seconds{0.0};
            return service_->planner().planned_startup().value_or(service_->planner().config().startup_time);
        };
        return pods;
    }

    connector::WorkloadOptions workload_options(const AppConfig& config) {
        return {workload_names(config),
                config.kubernetes.pod_deletion_cost.value_or(uses_pipeline(config.planner)),
                [this] { return service_ != nullptr && !service_->planner().config().advisory; },
                [this](const std::string& warning) { log_(true, warning); },
                false,
                config.kubernetes.gpu_resources};
    }

    KubeFleet::Callbacks callbacks(const AppConfig& config) {
        KubeFleet::Callbacks callbacks;
        callbacks.on_inventory = [this](const InventoryRead& read) {
            events_->observe(read);
            driver_->observe(read);
        };
        callbacks.on_fresh_graph = [this](const wire::WorkerGraph& graph) { pauses_.observe(graph); };
        callbacks.owns_counts = [this](Role role) {
            return service_ != nullptr && service_->leading() && !service_->planner().config().advisory &&
                   !service_->planner().config().measure_only && !service_->planner().paused(role);
        };
        callbacks.on_remark = [this](const std::string& remark) { log_(true, remark); };
        callbacks.on_scaled = [this](const std::string& pool, const cluster::PoolChange& change) {
            record(events_->scaled(change.role, pool, change.from, change.to));
        };
        if (scales_workloads(config)) {
            callbacks.on_pods = [this](const port::ModelPods& pods) {
                if (on_pods_) on_pods_(pods);
            };
            return callbacks;
        }
        callbacks.on_graph = [this](const wire::WorkerGraph& graph) {
            const auto names = wire::worker_namespaces(graph, base_name_space_);
            if (on_namespaces_ && !names.empty()) on_namespaces_(names);
            if (warns_of_planners_) warn_of_planners(graph);
        };
        return callbacks;
    }

    // Once on each object: the components of a graph share one.
    void record(const runtime::FleetEvent& event) {
        std::vector<connector::ObjectReference> done;
        for (const std::string& pool : event.pools.empty() ? std::vector<std::string>{""} : event.pools) {
            const connector::ObjectReference object = fleet_.object_of(event.role, pool);
            if (object.name.empty() || std::ranges::count(done, object) > 0) continue;
            done.push_back(object);
            event_writer_.record({object, std::string{event.reason}, event.warning, event.message},
                                 std::chrono::steady_clock::now(), std::chrono::system_clock::now());
        }
    }

    void warn_of_planners(const wire::WorkerGraph& graph) {
        const auto before = std::exchange(other_planners_, wire::other_planner_pools(graph, own_pod_));
        if (before == other_planners_) return;
        for (const std::string& pool : other_planners_) {
            log_(true, "the pool '" + pool + "' of " + place_ +
                           " runs another planner, and both will scale the graph: keep the pool in the "
                           "manifest with replicas: 0");
        }
    }

    Log log_;
    std::string base_name_space_;
    std::string own_pod_;
    bool warns_of_planners_;
    bool scales_workloads_;
    std::string place_;
    net::KubeClient client_;
    connector::KubeEvents event_writer_;
    KubeFleet fleet_;
    KubePauses pauses_;
    connector::GatedStore store_;
    std::optional<runtime::FleetEvents> events_;  // from start() on
    std::optional<runtime::FleetDriver> driver_;  // from start() on
    const runtime::Service* service_ = nullptr;   // from start() to stop()
    OnNamespaces on_namespaces_;
    OnPods on_pods_;
    std::vector<std::string> other_planners_;
};

}  // namespace

Result<std::unique_ptr<LiveKubernetes>> LiveKubernetes::open(boost::asio::io_context& io,
                                                             const AppConfig& config,
                                                             const DeploymentFacts& facts,
                                                             const Environment& environment, LiveStore& store,
                                                             const Log& log) {
    const auto access = kube_access(config.kubernetes, environment);
    if (!access) return tl::unexpected{access.error()};
    net::KubeClientOptions options = kube_client_options(config.kubernetes);
    options.may_write = [&store] { return store.may_act(); };
    auto client = net::KubeClient::create(io, *access, std::move(options));
    if (!client) return failure("kubernetes: " + client.error().message);
    auto pause_client = net::KubeClient::create(io, *access, kube_client_options(config.kubernetes));
    if (!pause_client) return failure("kubernetes: " + pause_client.error().message);
    const auto nodes = node_watch(io, config.kubernetes, *access);
    if (!nodes) return tl::unexpected{nodes.error()};
    connector::PodOptions pods{uses_pipeline(config.planner), config.kubernetes.unschedulable_grace};
    if (*nodes) pods.nodes = {*nodes, &(*nodes)->notices()};
    pods.watch_claims = [&io, settings = config.kubernetes, access = *access,
                         name_space = kube_namespace(config, *access)] {
        return claim_watch(io, settings, access, name_space);
    };
    pods.random = random_part;
    return std::unique_ptr<LiveKubernetes>{
        std::make_unique<Live>(io, config, facts, std::move(*client), graph_address(config, *access),
                               store.store(), std::move(pods), std::move(*pause_client), log)};
}

}  // namespace dynaplan::app
