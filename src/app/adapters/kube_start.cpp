#include "app/adapters/kube_start.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <nlohmann/json.hpp>

#include "app/adapters/kube_access.hpp"
#include "app/adapters/kube_pools.hpp"
#include "app/adapters/source_parts.hpp"
#include "app/config/config_workloads.hpp"
#include "connector/kube/pool_source.hpp"
#include "wire/kube/graph_names.hpp"
#include "wire/kube/worker_info.hpp"

namespace dynaplan::app {

namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds again{2};

bool may_pass(unsigned status) { return status == 0 || status == 429 || status / 100 == 5; }

// One request after the other on a loop of its own, which ends with the last answer.
class StartReader {
public:
    StartReader(net::KubeClient client, wire::GraphAddress address,
                const connector::WorkloadOptions& workloads, steady_clock::duration patience,
                boost::asio::io_context& io, std::function<void(const std::string&)> on_retry)
        : io_{io},
          on_retry_{std::move(on_retry)},
          client_{std::move(client)},
          source_{connector::make_pool_source(client_, std::move(address), workloads)},
          lists_workers_{!workloads.any()},
          timer_{io},
          until_{steady_clock::now() + patience} {}

    void run() {
        look();
        io_.run();
    }

    net::KubeResult<wire::WorkerGraph> graph = tl::unexpected{net::KubeFailure{}};
    std::vector<std::string> workers;
    std::string remark;

private:
    void look() {
        source_->read([this](net::KubeResult<wire::WorkerGraph> read) {
            graph = std::move(read);
            if (graph) return lists_workers_ ? list_workers() : io_.stop();
            if (!may_pass(graph.error().status) || steady_clock::now() + again > until_) return io_.stop();
            on_retry_(graph.error().message);
            timer_.expires_after(again);
            timer_.async_wait([this](const boost::system::error_code&) { look(); });
        });
    }
    // Workers need not be there yet, nor does everybody may look at them.
    void list_workers() {
        wire::KubeCall call;
        call.path = "/apis/nvidia.com/v1alpha1/namespaces/" +
                    wire::path_segment(source_->address().name_space) + "/dynamoworkermetadatas";
        call.verb = "list";
        call.resource = "dynamoworkermetadatas";
        client_.call(call, [this](const net::KubeResult<std::string>& answer) {
            if (!answer) {
                remark = "engine capacity unknown: " + answer.error().message;
            } else if (const auto list = nlohmann::json::parse(*answer, nullptr, false);
                       list.is_object() && list.contains("items") && list.at("items").is_array()) {
                for (const auto& item : list.at("items"))
                    workers.push_back(item.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
            }
            io_.stop();
        });
    }

    boost::asio::io_context& io_;
    std::function<void(const std::string&)> on_retry_;
    net::KubeClient client_;
    std::unique_ptr<connector::PoolSource> source_;
    bool lists_workers_;
    boost::asio::steady_timer timer_;
    steady_clock::time_point until_;
};

DeploymentRead refused(std::string problem, bool wrong) {
    DeploymentRead read;
    read.problems.push_back(std::move(problem));
    read.wrong = wrong;
    return read;
}

// Workloads go by the name of the decode workload, or else of the prefill workload. Among pools it is the
// first in the alphabet, so that reordering them keeps the Lease.
std::optional<std::string> graph_name(const AppConfig& c) {
    for (const Role role : {Role::decode, Role::prefill}) {
        std::set<std::string> names;
        for (const connector::WorkloadName& workload : workload_names(c)) {
            if (workload.role == role) names.insert(workload.name.substr(workload.name.find('/') + 1));
        }
        if (!names.empty()) return *names.begin();
    }
    return c.kubernetes.graph ? c.kubernetes.graph : c.deployment.graph_name;
}

bool has_journal(const AppConfig& c) {
    std::error_code error;
    return c.journal.dir && !std::filesystem::is_empty(*c.journal.dir, error) && !error;
}

}  // namespace

cluster::WantedPools wanted_pools(const AppConfig& c, wire::Era era) {
    cluster::WantedPools wanted;
    for (const Role role : all_roles) {
        wanted.needed[role] = has_role(c.planner.mode, role);
        const auto names = wire::backend_names(enum_word(c.deployment.backend), role, era);
        if (names) wanted.fallback_name[role] = names->service;
    }
    return wanted;
}

wire::GraphAddress graph_address(const AppConfig& c, const net::KubeAccess& access) {
    constexpr std::array<std::string_view, 3> versions{"", "v1alpha1", "v1beta1"};
    return {std::string{versions[static_cast<std::size_t>(c.kubernetes.api_version)]},
            kube_namespace(c, access), graph_name(c).value_or("")};
}

DeploymentRead read_deployment(const LoadedConfig& given, const Environment& environment,
                               bool may_be_missing) {
    const auto access = kube_access(given.config.kubernetes, environment);
    if (!access) return refused(access.error().message, true);
    boost::asio::io_context io{1};
    net::KubeClientOptions options = kube_start_options(given.config.kubernetes);
    bool logged = given.config.kubernetes.start_timeout <= Seconds{0.0};
    options.on_retry = [&given, &logged](const std::string& why) {
        if (std::exchange(logged, true)) return;
        spdlog::warn("{}kubernetes: {}; retrying for up to {:g} s (kubernetes.start_timeout_s)",
                     given.share ? given.share->name + ": " : "", why,
                     given.config.kubernetes.start_timeout.count());
    };
    auto client = net::KubeClient::create(io, *access, options);
    if (!client) return refused("kubernetes: " + client.error().message, true);
    const wire::GraphAddress address = graph_address(given.config, *access);
    const auto patience =
        std::chrono::duration_cast<steady_clock::duration>(given.config.kubernetes.start_timeout);
    StartReader reader{std::move(*client),
                       address,
                       {.names = workload_names(given.config),
                        .may_be_missing = may_be_missing,
                        .accelerators = given.config.kubernetes.gpu_resources},
                       patience,
                       io,
                       options.on_retry};
    reader.run();
    if (!reader.graph) {
        const net::KubeFailure& failed = reader.graph.error();
        DeploymentRead read = refused("kubernetes: " + failed.message, !may_pass(failed.status));
        read.is_unread = true;
        return read;
    }
    if (scales_workloads(given.config))
        return with_graph(workload_facts(given.config, *reader.graph), *reader.graph);

    LoadedConfig loaded = given;
    std::optional<std::string> name_space;
    // By the operator's convention, where nobody says otherwise.
    if (!given.origins.contains("namespace")) {
        name_space = address.name_space + '-' + address.name;
        loaded.config.deployment.dynamo_namespace = *name_space;
    }
    DeploymentRead read = facts_of(loaded, *reader.graph, reader.workers);
    for (std::string& problem : read.problems)
        problem = "DynamoGraphDeployment " + address.name_space + '/' + address.name + ": " + problem;
    if (!reader.remark.empty()) read.remarks.push_back(reader.remark);
    if (!read.facts) return read;
    read.facts->name_space = name_space;
    read.facts->runs_in_graph = given.config.deployment.graph_name == address.name &&
                                environment("DYN_PARENT_DGD_K8S_NAMESPACE") == address.name_space;
    return with_graph(std::move(read), *reader.graph);
}

int read_deployments(LoadedDeployments& loaded, const Environment& environment,
                     std::vector<GraphFacts>& facts, bool resumes) {
    constexpr int wrong_usage = 2;
    int code = 0;
    for (LoadedConfig& one : loaded.list) {
        GraphFacts& found = facts.emplace_back();
        if (one.config.deployment.environment != DeployedBy::kubernetes) continue;
        const std::string who = one.share ? one.share->name + ": " : "";
        DeploymentRead read = read_deployment(one, environment, resumes && has_journal(one.config));
        for (const std::string& remark : read.remarks) spdlog::warn("{}kubernetes: {}", who, remark);
        for (const std::string& note : read.notes) spdlog::info("{}kubernetes: {}", who, note);
        if (read.facts) {
            read.facts->give_to(one);
            read.problems = one.problems;
            read.wrong = !one.ok();
        }
        for (const std::string& problem : read.problems) spdlog::error("{}{}", who, problem);
        if (!read.problems.empty()) code = std::max(code, read.wrong ? wrong_usage : 1);
        found = std::move(read.facts);
    }
    return code;
}

}  // namespace dynaplan::app
