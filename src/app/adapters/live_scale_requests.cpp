#include "app/adapters/live_scale_requests.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/adapters/kube_access.hpp"
#include "connector/global/graph_book.hpp"
#include "connector/kube/kube_graphs.hpp"

namespace dynaplan::app {

namespace {

GraphId graph_id(const std::string& text) {
    const auto slash = text.find('/');
    return {text.substr(0, slash), text.substr(slash + 1)};
}

std::optional<Gpus> bound(std::int64_t gpus) { return gpus < 0 ? std::nullopt : std::optional{Gpus{gpus}}; }

std::vector<GraphReading> graphs_of(const std::vector<ListedPool>& pools) {
    std::vector<GraphReading> graphs;
    for (const ListedPool& pool : pools) {
        const GraphId id = graph_id(pool.graph);
        auto graph = std::ranges::find(graphs, id, &GraphReading::id);
        if (graph == graphs.end()) graph = graphs.insert(graphs.end(), {id, GraphState::known, {}, {}});
        graph->pools.push_back(
            {std::string{to_string(*pool.role)}, pool.role, Replicas{pool.replicas}, Gpus{pool.gpus}});
    }
    return graphs;
}

bool on_kubernetes(const ScaleRequestsConfig& c) { return c.pools.empty() && !c.no_operation; }

struct Graphs {
    std::unique_ptr<port::GraphFleet> fleet;
    std::string k8s_namespace;
};

Result<Graphs> listed_graphs(const AppConfig& config) {
    auto book =
        connector::GraphBook::open(graphs_of(config.scale_requests.pools), config.scale_requests.path);
    if (!book) return failure("scale_requests.path: " + book.error().message);
    return Graphs{std::move(*book), config.deployment.pod_namespace.value_or("default")};
}

Result<Graphs> kubernetes_graphs(boost::asio::io_context& io, const AppConfig& config) {
    const auto access = kube_access(config.kubernetes, process_environment());
    if (!access) return tl::unexpected{access.error()};
    // Otherwise the preflight check has logged these.
    if (config.deployment.environment != DeployedBy::kubernetes &&
        config.discovery.backend != DiscoveryBackend::kubernetes) {
        for (const std::string& warning : access->warnings) spdlog::warn("{}", warning);
    }
    auto client = net::KubeClient::create(io, *access, kube_client_options(config.kubernetes));
    if (!client) return failure("kubernetes: " + client.error().message);
    connector::KubeGraphsOptions options;
    const bool standard = config.planner.preset == Preset::dynaplan;
    options.shrink_when_not_ready = config.kubernetes.shrink_when_not_ready.value_or(standard);
    options.poll_every = std::chrono::ceil<std::chrono::milliseconds>(config.kubernetes.poll_interval);
    options.grow_when_not_ready = standard;
    options.on_remark = [](const std::string& remark) { spdlog::warn("scale requests: {}", remark); };
    return Graphs{std::make_unique<connector::KubeGraphs>(io, std::move(*client), std::move(options)),
                  kube_namespace(config, *access)};
}

global::GlobalPlannerConfig rules_of(const ScaleRequestsConfig& c) {
    global::GlobalPlannerConfig rules;
    if (std::ranges::find(c.managed_namespaces, "*") == c.managed_namespaces.end())
        rules.managed_namespaces = c.managed_namespaces;
    rules.trusted_namespaces = c.trusted_namespaces;
    rules.budget = {bound(c.max_total_gpus), bound(c.min_total_gpus)};
    rules.intent_ttl = c.intent_cache_ttl;
    rules.no_operation = c.no_operation;
    // Listed graphs are scaled by whoever asked: nobody could tell another planner that its wish is granted
    // now.
    rules.pairing = on_kubernetes(c);
    for (const ListedPool& pool : c.pools) rules.listed_graphs.insert(graph_id(pool.graph));
    return rules;
}

}  // namespace

std::vector<std::string> scale_request_problems(const AppConfig& config) {
    const ScaleRequestsConfig& c = config.scale_requests;
    std::vector<std::string> problems;
    if (!c.enabled) return problems;
    if (on_kubernetes(c)) {
        if (const auto access = kube_access(config.kubernetes, process_environment()); !access)
            problems.push_back(
                "scale_requests.pools: list the shared pools, for example [{graph: ns/a, role: decode, "
                "replicas: 2, gpus: 4}]; reading them from Kubernetes failed: " +
                access.error().message);
    }
    std::set<std::pair<std::string, Role>> seen;
    for (const ListedPool& pool : c.pools) {
        if (!seen.emplace(pool.graph, *pool.role).second)
            problems.push_back("scale_requests.pools: " + pool.graph + " has two pools for " +
                               std::string{to_string(*pool.role)});
    }
    if (c.max_total_gpus >= 0 && c.min_total_gpus > c.max_total_gpus)
        problems.push_back("scale_requests.min_total_gpus: " + std::to_string(c.min_total_gpus) +
                           " is above max_total_gpus, " + std::to_string(c.max_total_gpus));
    return problems;
}

Result<std::unique_ptr<LiveScaleRequests>> LiveScaleRequests::open(boost::asio::io_context& io,
                                                                   const AppConfig& config,
                                                                   std::function<TimePoint()> now) {
    const ScaleRequestsConfig& c = config.scale_requests;
    if (!c.enabled) return nullptr;
    auto graphs = on_kubernetes(c) ? kubernetes_graphs(io, config) : listed_graphs(config);
    if (!graphs) return tl::unexpected{graphs.error()};
    auto live = std::make_unique<LiveScaleRequests>();
    live->fleet_ = std::move(graphs->fleet);
    live->requests_ = std::make_unique<runtime::ScaleRequests>(
        global::GlobalPlanner{rules_of(c), graphs->k8s_namespace}, *live->fleet_, std::move(now));
    live->requests_->on_answer = [](const ScaleRequest& request, const ScaleAnswer& answer) {
        std::string wanted;
        for (const PoolTarget& target : request.targets)
            wanted +=
                ' ' + std::string{to_string(target.role)} + '=' + std::to_string(target.desired.count());
        spdlog::log(answer.status == ScaleStatus::success ? spdlog::level::info : spdlog::level::warn,
                    "scale request from {}:{}: {}: {}", request.caller_namespace, wanted,
                    to_string(answer.status), answer.message);
    };
    return live;
}

}  // namespace dynaplan::app
