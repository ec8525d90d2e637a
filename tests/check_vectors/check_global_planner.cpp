// Vectors of the kind global_planner: scale requests and what a planner that owns the GPUs answers to them
// (`cases`), and the side that asks (`client_cases`; connectors specification, section 3). Required of an
// exchange are its members with those of recommended.exchange_<i> in their place.
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "check_vectors/kinds.hpp"
#include "global/caller.hpp"
#include "global/global_planner.hpp"
#include "wire/kube/scale_request_json.hpp"

namespace dynaplan::check_vectors {

namespace {

using nlohmann::json;

constexpr const char* k8s_namespace = "ns";  // of the format

std::optional<Gpus> limit_of(const json& server, const char* name) {
    const auto gpus = server.value(name, std::int64_t{-1});
    return gpus < 0 ? std::nullopt : std::optional{Gpus{gpus}};
}

global::GlobalPlanner planner_of(const json& server, bool august) {
    global::GlobalPlannerConfig config;
    if (const auto list = server.find("managed_namespaces"); list != server.end() && !list->is_null())
        config.managed_namespaces = list->get<std::vector<std::string>>();
    config.no_operation = server.value("no_operation", false);
    config.budget = {limit_of(server, "max_total_gpus"), limit_of(server, "min_total_gpus")};
    config.pairing = august;
    config.intent_ttl = Seconds{server.value("intent_cache_ttl_seconds", config.intent_ttl.count())};
    return {std::move(config), k8s_namespace};
}

// Graphs that do at once what they are told.
class Deployments {
public:
    explicit Deployments(const json& deployments) {
        for (const auto& [name, pools] : deployments.items()) {
            GraphReading graph{{k8s_namespace, name}, GraphState::known, {}, {}};
            for (const auto& [pool, counts] : pools.items()) {
                graph.pools.push_back({pool, role_from(pool),
                                       Replicas{counts.at("replicas").get<std::int64_t>()},
                                       Gpus{counts.at("gpu_per_replica").get<std::int64_t>()}});
            }
            graphs.push_back(std::move(graph));
        }
    }

    GraphReading& graph(const GraphId& id) {
        for (GraphReading& one : graphs) {
            if (one.id == id) return one;
        }
        graphs.push_back({id, GraphState::gone, "there is no such deployment", {}});
        return graphs.back();
    }
    // The step as the format writes it.
    json apply(const global::GraphStep& step) {
        json targets = json::object();
        for (const PoolTarget& target : step.targets) {
            for (PoolReading& pool : graph(step.graph).pools) {
                const bool meant = pool.role ? pool.role == target.role : pool.name == target.component_name;
                if (meant) pool.replicas = target.desired;
            }
            targets[std::string{to_string(target.role)}] = target.desired.count();
        }
        return {{"deployment", step.graph.name}, {"targets", std::move(targets)}};
    }
    [[nodiscard]] json replicas() const {
        json all = json::object();
        for (const GraphReading& one : graphs) {
            for (const PoolReading& pool : one.pools) all[one.id.name][pool.name] = pool.replicas.count();
        }
        return all;
    }

    // What a global planner is shown: the graphs that it asks for.
    [[nodiscard]] std::vector<GraphReading> within(const global::GraphScope& scope) const {
        std::vector<GraphReading> shown;
        for (const GraphReading& one : graphs) {
            if (scope.graphs.contains(one.id) || scope.whole_namespace == one.id.k8s_namespace)
                shown.push_back(one);
        }
        return shown;
    }

    std::vector<GraphReading> graphs;
};

// The request as a caller would send it: {"deployment"} is short for a graph that its own planner scales.
ScaleRequest request_of(const json& request) {
    const std::string graph =
        request.contains("deployment") ? request.at("deployment") : request.at("graph_deployment_name");
    json body{
        {"caller_namespace", request.value("caller_namespace", std::string{k8s_namespace} + '-' + graph)},
        {"graph_deployment_name", graph},
        {"k8s_namespace", request.value("k8s_namespace", std::string{k8s_namespace})},
        {"target_replicas", json::array()}};
    for (const json& target : request.at("targets")) {
        body["target_replicas"].push_back(
            {{"sub_component_type", target.at(0)},
             {"component_name", target.size() > 2 ? target.at(2) : json(nullptr)},
             {"desired_replicas", target.at(1)}});
    }
    auto parsed = wire::parse_scale_request(body.dump());
    if (!parsed) throw std::runtime_error(parsed.error().message);
    return std::move(*parsed);
}

json required_of(const json& one, std::size_t i) {
    json exchange = one.at("exchanges").at(i);
    const auto recommended = one.find("recommended");
    if (recommended == one.end()) return exchange;
    if (const auto better = recommended->find("exchange_" + std::to_string(i)); better != recommended->end())
        exchange.update(*better);
    const auto status = recommended->find("status_for_budget_refusal");
    const auto response = exchange.find("response");
    if (status != recommended->end() && response != exchange.end() &&
        response->value("message_kind", "") == "budget_exceeded") {
        (*response)["status"] = *status;
    }
    return exchange;
}

bool knows_recommended(const json& one, Report& report) {
    const auto recommended = one.find("recommended");
    if (recommended == one.end()) return true;
    for (const auto& [name, value] : recommended->items()) {
        if (name == "status_for_budget_refusal" || name == "note") continue;
        bool known = false;
        for (std::size_t i = 0; i < one.at("exchanges").size(); ++i)
            known |= name == "exchange_" + std::to_string(i);
        if (!known) {
            report.fail("recommended." + name, "unknown member");
            return false;
        }
    }
    return true;
}

void check_exchange(const json& required, global::GlobalPlanner& planner, Deployments& deployments,
                    Report& report) {
    const json& asked = required.at("request");
    if (!report.only_members("exchange", required,
                             {"request", "response", "status", "replicas_after", "applied_in_order", "note",
                              "reference_differs"}) ||
        !report.only_members("request", asked,
                             {"caller_namespace", "graph_deployment_name", "deployment", "k8s_namespace",
                              "targets", "at_s", "blocking"})) {
        return;
    }
    const ScaleRequest request = request_of(asked);
    const GraphReading& graph = deployments.graph(request.graph);
    auto ruling = planner.admit(request);
    if (!ruling) {
        ruling = planner.rule(request, at_seconds(asked.value("at_s", 0.0)),
                              deployments.within(planner.scope(request)));
    }
    json applied = json::array();
    for (const global::GraphStep& step : ruling->steps) applied.push_back(deployments.apply(step));

    json response = json::parse(wire::scale_answer_json(global::answer_of(*ruling, graph)));
    response["message_kind"] = to_string(ruling->kind);
    json expected = required;
    expected.erase("request");
    expected.erase("note");
    expected.erase("reference_differs");
    if (const auto wanted = expected.find("response"); wanted != expected.end()) {
        // An empty map says that there is nothing in it.
        if (const auto counts = wanted->find("current_replicas"); counts != wanted->end() && counts->empty())
            report.compare("response.current_replicas", *counts, response.at("current_replicas"));
    }
    report.compare_members("", expected,
                           {{"response", response},
                            {"status", response.at("status")},
                            {"replicas_after", deployments.replicas()},
                            {"applied_in_order", applied}});
}

void check_case(const json& one, Report& report) {
    if (!report.only_members("case", one,
                             {"id", "summary", "note", "era", "server", "deployments", "exchanges",
                              "recommended", "reference_differs"}) ||
        !report.only_members("server", one.at("server"),
                             {"managed_namespaces", "no_operation", "max_total_gpus", "min_total_gpus",
                              "intent_cache_ttl_seconds"}) ||
        !knows_recommended(one, report)) {
        return;
    }
    const json& era = one.at("era");
    if (era != "april" && era != "august") return report.fail("era", shown(era) + " is unknown");
    global::GlobalPlanner planner = planner_of(one.at("server"), era == "august");
    Deployments deployments{one.at("deployments")};
    for (std::size_t i = 0; i < one.at("exchanges").size(); ++i) {
        report.at_step("exchange " + std::to_string(i));
        check_exchange(required_of(one, i), planner, deployments, report);
    }
}

std::string_view word_of(global::Verdict verdict) {
    switch (verdict) {
        case global::Verdict::applied: return "ok";
        case global::Verdict::on_its_way: return "ok_with_warning";
        case global::Verdict::rejected: return "soft_rejection";
        case global::Verdict::failed: break;
    }
    return "error";
}

void check_answers(const json& one, Report& report) {
    if (!report.only_members("case", one, {"id", "summary", "note", "responses"})) return;
    std::size_t number = 0;
    for (const json& response : one.at("responses")) {
        report.at_step("response " + std::to_string(number++));
        const json& body = response.at("body");
        const auto answer = wire::parse_scale_answer(body.dump());
        report.compare("expect", response.at("expect"),
                       word_of(global::verdict_of(answer ? std::optional{*answer} : std::nullopt)));
    }
}

json sent_by(const json& one) {
    const auto variable = [&](const char* name) -> std::optional<std::string> {
        const auto& environment = one.at("env");
        return environment.contains(name) ? std::optional{environment.at(name).get<std::string>()}
                                          : std::nullopt;
    };
    const json& config = one.at("config");
    const json& call = one.at("call");
    std::vector<PoolTarget> targets;
    for (const json& target : call.at("targets")) {
        const json& name = target.value("component_name", json(nullptr));
        targets.push_back({role_from(target.at("sub_component_type").get<std::string>()).value(),
                           name.is_null() ? std::nullopt : std::optional{name.get<std::string>()},
                           Replicas{target.at("desired_replicas").get<std::int64_t>()}});
    }
    auto request = global::request_of(
        {config.at("namespace"), variable("DYN_PARENT_DGD_K8S_NAME"), variable("POD_NAMESPACE")},
        std::move(targets));
    if (!request) {
        json error{{"kind", to_string(request.error().kind)}};
        if (!request.error().variable.empty()) error["variable"] = request.error().variable;
        return {{"error", error}, {"sent", false}};
    }
    request->blocking = call.value("blocking", false);
    if (call.contains("now_s")) request->timestamp_s = call.at("now_s").get<double>();
    if (const json load = call.value("predicted_load", json(nullptr)); !load.is_null())
        request->predicted_load = PredictedLoad{load.at("num_requests"), load.at("isl"), load.at("osl")};
    return {{"sent", true},
            {"endpoint", global::endpoint_name(config.at("global_planner_namespace").get<std::string>())},
            {"body", json::parse(wire::scale_request_json(*request))}};
}

void check_client(const json& one, Report& report) {
    if (one.contains("responses")) return check_answers(one, report);
    if (!report.only_members("case", one,
                             {"id", "summary", "note", "env", "config", "call", "expect", "recommended",
                              "reference_differs"}) ||
        !report.only_members("call", one.at("call"), {"targets", "blocking", "now_s", "predicted_load"})) {
        return;
    }
    json required = one.at("expect");
    if (const auto better = one.find("recommended"); better != one.end()) required.update(*better);
    required.erase("note");
    report.compare_members("", required, sent_by(one));
}

}  // namespace

void check_global_planner(const json& file, Report& report) {
    if (!same(file.at("schema_version"), 1)) {
        report.fail_file("schema_version " + shown(file.at("schema_version")) + " is unknown");
        return;
    }
    const auto check_list = [&](const char* list, void (*check)(const json&, Report&)) {
        const auto cases = file.find(list);
        if (cases == file.end()) return;
        for (const json& one : *cases)
            report.run_case(one.value("id", std::string{"(no id)"}), [&] { check(one, report); });
    };
    check_list("client_cases", check_client);
    check_list("cases", check_case);
}

}  // namespace dynaplan::check_vectors
