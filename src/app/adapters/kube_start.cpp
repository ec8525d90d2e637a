#include "app/adapters/kube_start.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <nlohmann/json.hpp>

#include "app/adapters/kube_access.hpp"
#include "app/adapters/source_parts.hpp"
#include "app/config/config_workloads.hpp"
#include "connector/kube/pool_source.hpp"
#include "core/fields/config_field.hpp"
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
                boost::asio::io_context& io)
        : io_{io},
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

// Workloads go by the name of the decode workload, or else of the prefill workload.
std::optional<std::string> graph_name(const AppConfig& c) {
    for (const Role role : {Role::decode, Role::prefill}) {
        if (const auto& workload = c.kubernetes.workloads[role])
            return workload->substr(workload->find('/') + 1);
    }
    return c.kubernetes.graph ? c.kubernetes.graph : c.deployment.graph_name;
}

template <class T>
void fill(std::optional<T>& value, const std::optional<T>& from) {
    if (!value) value = from;
}

void add_once(std::vector<std::string>& lines, std::string line) {
    if (std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
}

std::string missing_power_cap(const wire::GraphPool& pool) {
    return "enable_power_awareness needs the power cap of the pool '" + pool.name + "': set the annotation " +
           std::string{wire::power_limit_annotation} +
           " of its pods to the watts per GPU, a whole number above 0" +
           (pool.power_annotation ? " (it is '" + *pool.power_annotation + "')" : "");
}

void read_limits(const AppConfig& c, const wire::GraphPool& pool, Role role, DeploymentFacts& facts,
                 DeploymentRead& read) {
    const auto take = [&](const char* name, std::optional<std::int64_t> Capabilities::*member,
                          const wire::ArgumentLimit& limit) {
        const std::string setting = "capabilities." + std::string{to_string(role)} + '.' + name;
        const std::optional<std::int64_t> configured = c.planner.capabilities[role].*member;
        facts.capabilities[role].*member = limit.value;
        if (limit.value && limit.value != configured) {
            const std::string found =
                pool.name + ": " + name + " is " + std::to_string(*limit.value) + ", from " + limit.origin;
            if (!configured) return read.notes.push_back(found);
            read.remarks.push_back(found + ", but " + setting + " overrides it with " +
                                   std::to_string(*configured) + "; remove that setting");
        } else if (!configured && !limit.origin.empty()) {
            read.remarks.push_back(pool.name + ": " + name + " is unknown, because " + limit.origin +
                                   "; it is learned, unless you set " + setting);
        }
    };
    take("max_num_seqs", &Capabilities::max_num_seqs, pool.limits.max_num_seqs);
    take("max_num_batched_tokens", &Capabilities::max_num_batched_tokens, pool.limits.max_num_batched_tokens);
}

void read_pool(const AppConfig& c, const wire::WorkerGraph& graph, Role role, DeploymentFacts& facts,
               DeploymentRead& read) {
    const wire::WantedPools wanted = wanted_pools(c, facts.era);
    const auto found = wire::pool_of(graph, role, wanted.fallback_name[role]);
    if (!found) return add_once(read.problems, wire::text_of(found.error()));
    const wire::GraphPool& pool = **found;
    if (role == Role::decode && wanted.needed.prefill &&
        &pool == wire::find_pool(graph, Role::prefill, wanted.fallback_name.prefill)) {
        return add_once(read.problems, "the pool '" + pool.name +
                                           "' cannot serve both roles: add a decode pool, or set mode: agg");
    }
    const wire::CostRules rules = cost_rules(c, role);
    const wire::PoolCost cost = wire::CostTracker{rules}.update(graph, pool);
    facts.costs[role] = cost;
    if (!cost.gpus) {
        const auto fault = pool.gpus ? wire::GraphFault::gpus_invalid : wire::GraphFault::gpus_not_given;
        const std::string why = wire::text_of({fault, role, {pool.name}, pool.gpus.value_or("")});
        if (!rules.configured) return add_once(read.problems, why);
        read.remarks.push_back(why + "; using " + std::to_string(rules.configured->count()) +
                               " from the configuration");
    }
    if (c.planner.enable_power_awareness && !cost.watts) read.problems.push_back(missing_power_cap(pool));
    read_limits(c, pool, role, facts, read);
    facts.components[role] = pool.runtime_component;
    if (const auto place = wire::endpoint_of_arguments(pool))
        facts.components[role] = pool.runtime_component.value_or(place->component) + '/' + place->endpoint;
}

DeploymentRead workload_facts(const AppConfig& c, const wire::WorkerGraph& workloads) {
    DeploymentRead read;
    DeploymentFacts facts;
    facts.runtime_name_space = c.deployment.dynamo_namespace;
    facts.worker_name_space = c.deployment.worker_namespace;
    for (const Role role : all_roles) {
        if (has_role(c.planner.mode, role)) read_pool(c, workloads, role, facts, read);
    }
    read.wrong = !read.problems.empty();
    if (!read.wrong) read.facts = std::move(facts);
    return read;
}

void read_namespaces(const AppConfig& c, const wire::WorkerGraph& graph, DeploymentFacts& facts) {
    const std::string& configured = c.deployment.dynamo_namespace;
    const bool derived = configured.ends_with('-' + graph.name);
    facts.runtime_name_space = derived ? wire::without_dots(configured) : configured;
    std::vector<std::string> names = wire::worker_namespaces(graph, facts.runtime_name_space);
    if (names.empty()) names.push_back(facts.runtime_name_space);
    if (names.front() != configured) facts.worker_name_space = names.front();
    facts.other_generations.assign(names.begin() + 1, names.end());
}

// Model cards take precedence over what the graph says.
void read_workers(const AppConfig& c, const wire::WorkerGraph& graph, const std::vector<std::string>& objects,
                  DeploymentFacts& facts, DeploymentRead& read) {
    std::vector<wire::KubeWorker> workers;
    for (const std::string& object : objects) {
        if (auto worker = wire::parse_kube_worker(object)) workers.push_back(std::move(*worker));
    }
    std::vector<std::string> names = facts.other_generations;
    names.insert(names.begin(), facts.worker_name_space.value_or(c.deployment.dynamo_namespace));
    std::vector<std::string> served;
    std::vector<std::string> hinted;
    for (const Role role : {Role::decode, Role::prefill}) {
        if (!has_role(c.planner.mode, role)) continue;
        wire::WorkerInfo info;
        for (const std::string& name : names) {
            if (!info.card)
                info = wire::resolve_worker_info({role, enum_word(c.deployment.backend), facts.era, name},
                                                 graph, workers);
        }
        if (info.card) facts.capabilities[role] = wire::capabilities(*info.card, facts.era);
        if (info.model_name) add_once(info.card ? served : hinted, *info.model_name);
    }
    facts.model = c.deployment.model_name;
    for (const std::string& model : served.empty() ? hinted : served) {
        if (!facts.model || facts.model->empty()) facts.model = model;
        if (boost::algorithm::iequals(model, *facts.model)) continue;
        read.remarks.push_back("the graph serves the model '" + model + "', but traffic is read for '" +
                               *facts.model + "': check model_name");
    }
    if (!facts.model)
        read.remarks.emplace_back(
            "no worker has reported a model name; querying traffic for all models in the namespace: set "
            "model_name to select one");
}

std::optional<std::string> power_problem(const PlannerConfig& c, const PerRole<wire::PoolCost>& costs) {
    if (!c.enable_power_awareness || !c.total_gpu_power_limit) return std::nullopt;
    double total = 0.0;
    std::string sum;
    for (const Role role : all_roles) {
        if (!has_role(c.mode, role) || !costs[role].watts) continue;
        total += static_cast<double>(c.minimum(role).count()) * static_cast<double>(*costs[role].watts);
        sum += (sum.empty() ? "" : " + ") + std::to_string(c.minimum(role).count()) + ' ' +
               std::string{to_string(role)} + " x " + std::to_string(*costs[role].watts) + " W";
    }
    if (total <= static_cast<double>(*c.total_gpu_power_limit)) return std::nullopt;
    return "total_gpu_power_limit: minimum replicas exceed the limit: " + sum + " is more than " +
           std::to_string(*c.total_gpu_power_limit) +
           " W; raise the limit, or lower min_endpoint or the power caps";
}

void set_engine_gpus(PlannerConfig& c, Role role, std::optional<Gpus> gpus) {
    if (gpus) (role == Role::prefill ? c.prefill_engine_num_gpu : c.decode_engine_num_gpu) = gpus->count();
}

}  // namespace

wire::WantedPools wanted_pools(const AppConfig& c, wire::Era era) {
    wire::WantedPools wanted;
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

wire::CostRules cost_rules(const AppConfig& c, Role role) {
    return {c.kubernetes.count_nodes.value_or(c.planner.preset == Preset::dynaplan), c.planner.gpus(role)};
}

DeploymentRead facts_of(const LoadedConfig& loaded, const wire::WorkerGraph& graph,
                        const std::vector<std::string>& objects) {
    const AppConfig& c = loaded.config;
    const wire::Era era = graph.components ? wire::Era::august : wire::Era::april;
    const wire::WantedPools wanted = wanted_pools(c, era);
    DeploymentRead read;
    DeploymentFacts facts;
    facts.era = era;
    if (graph.pools.empty())
        return refused("the graph has neither spec.services nor spec.components, so it cannot be scaled",
                       true);
    for (const wire::GraphPool& pool : graph.pools) {
        if (pool.arguments_broken)
            read.remarks.push_back(pool.name + ": failed to parse its arguments: unclosed quote");
        if (pool.kind == "frontend") facts.frontend_service = wire::object_of_pool(graph.name, pool.name);
    }
    for (const Role role : all_roles) {
        if (wanted.needed[role]) read_pool(c, graph, role, facts, read);
    }
    read_namespaces(c, graph, facts);
    if (read.problems.empty()) read_workers(c, graph, objects, facts, read);
    if (c.planner.preset == Preset::dynamo) {
        for (const wire::GraphProblem& problem : wire::problems_of(graph, wanted, c.deployment.model_name)) {
            if (problem.fault != wire::GraphFault::model_not_found || !facts.model)
                add_once(read.problems, wire::text_of(problem));
        }
    }
    if (!read.problems.empty()) {
        read.wrong = true;
        return read;
    }
    read.facts = std::move(facts);
    return read;
}

void DeploymentFacts::give_to(LoadedConfig& loaded) const {
    AppConfig& c = loaded.config;
    for (const Role role : all_roles) {
        set_engine_gpus(c.planner, role, costs[role].engine_gpus);
        Capabilities& known = c.planner.capabilities[role];
        const Capabilities& told = capabilities[role];
        fill(known.max_num_batched_tokens, told.max_num_batched_tokens);
        fill(known.max_num_seqs, told.max_num_seqs);
        fill(known.context_length, told.context_length);
        fill(known.max_kv_tokens, told.max_kv_tokens);
        fill(known.speculative_nextn, told.speculative_nextn);
        fill(c.discovery.components[role], components[role]);
    }
    fill(c.deployment.model_name, model);
    if (name_space) c.deployment.dynamo_namespace = *name_space;
    c.deployment.worker_namespace = worker_name_space;
    if (auto problem = power_problem(c.planner, costs)) loaded.problems.push_back(std::move(*problem));
    PlannerConfig by_replica = c.planner;  // budgets also count the GPUs of sidecars
    for (const Role role : all_roles) set_engine_gpus(by_replica, role, costs[role].gpus);
    for (const Problem& problem : find_problems(by_replica))
        loaded.problems.push_back(problem.field + ": " + problem.message);
}

DeploymentRead read_deployment(const LoadedConfig& given, const Environment& environment) {
    const auto access = kube_access(given.config.kubernetes, environment);
    if (!access) return refused(access.error().message, true);
    boost::asio::io_context io{1};
    auto client = net::KubeClient::create(io, *access, kube_client_options(given.config.kubernetes));
    if (!client) return refused("kubernetes: " + client.error().message, true);
    const wire::GraphAddress address = graph_address(given.config, *access);
    const auto patience =
        std::chrono::duration_cast<steady_clock::duration>(given.config.kubernetes.start_timeout);
    StartReader reader{std::move(*client), address, {given.config.kubernetes.workloads}, patience, io};
    reader.run();
    if (!reader.graph) {
        const net::KubeFailure& failed = reader.graph.error();
        return refused("kubernetes: " + failed.message, !may_pass(failed.status));
    }
    if (scales_workloads(given.config)) return workload_facts(given.config, *reader.graph);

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
    return read;
}

int read_deployments(LoadedDeployments& loaded, const Environment& environment,
                     std::vector<GraphFacts>& facts) {
    constexpr int wrong_usage = 2;
    int code = 0;
    for (LoadedConfig& one : loaded.list) {
        GraphFacts& found = facts.emplace_back();
        if (one.config.deployment.environment != DeployedBy::kubernetes) continue;
        const std::string who = one.share ? one.share->name + ": " : "";
        DeploymentRead read = read_deployment(one, environment);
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
