// Vectors of the kind dgd: a graph and what is wanted of it in; pools, model, GPUs, counts and requests to
// the API out (connectors specification, section 2). Required is `expect_reference` with the members under
// `recommended` put over it.
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "check_vectors/kinds.hpp"
#include "cluster/graph_cost.hpp"
#include "cluster/graph_facts.hpp"
#include "cluster/graph_scaling.hpp"
#include "cluster/graph_state.hpp"
#include "support/graph_fault_names.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/kube_api.hpp"
#include "wire/plane/endpoint_name.hpp"

namespace dynaplan::check_vectors {

namespace {

using nlohmann::json;

constexpr std::string_view validation = "deployment_validation";

json error(json members) { return {{"error", std::move(members)}}; }

json json_of_problem(const cluster::GraphProblem& problem) {
    json out{{"kind", to_string(problem.fault)}};
    if (problem.role) out["sub_component_type"] = to_string(*problem.role);
    switch (problem.fault) {
        case cluster::GraphFault::role_duplicate: out["service_names"] = problem.names; break;
        case cluster::GraphFault::model_mismatch:
            out["prefill_model_name"] = problem.names.at(0);
            out["decode_model_name"] = problem.names.at(1);
            break;
        case cluster::GraphFault::user_model_mismatch:
            out["model_name"] = problem.names.at(0);
            out["user_provided_model_name"] = problem.names.at(1);
            break;
        default: break;
    }
    return out;
}

template <class T, class Shown>
json shown_or_error(const cluster::GraphResult<T>& result, Shown shown) {
    return result ? json(shown(*result)) : error(json_of_problem(result.error()));
}

// One case: the graph as the API serves it, and the answers that its input gives to requests.
class GraphCase {
public:
    // `configured`: GPU counts of the configuration.
    GraphCase(const json& one, json configured, Report& report)
        : input_(one.at("input")),  // with braces it would become a list
          address_{one.at("api").get<std::string>(), "ns", "graph"},
          configured_(std::move(configured)) {
        const bool known = report.only_members(
            "input", input_,
            {"deployment", "targets", "adapters", "api_errors", "user_model_name", "require_prefill",
             "require_decode", "backend", "single_step", "base_runtime_namespace", "with_config"});
        const auto served = input_.find("deployment");
        if (!known || served == input_.end() || served->is_null()) return;
        auto graph = wire::parse_worker_graph(served->dump());
        if (!graph) {
            report.fail("input.deployment", graph.error().message);
            return;
        }
        graph_ = std::move(*graph);
        wanted_.needed.prefill = input_.value("require_prefill", true);
        wanted_.needed.decode = input_.value("require_decode", true);
        const auto backend = input_.value("backend", std::string{"vllm"});
        const wire::Era era = address_.version == "v1beta1" ? wire::Era::august : wire::Era::april;
        for (const Role role : all_roles) {
            if (const auto names = wire::backend_names(backend, role, era))
                wanted_.fallback_name[role] = names->service;
        }
    }

    // The answer to one member of what is expected; nothing for a name that is not known.
    std::optional<json> answer(const std::string& name, const json& required) {
        if (!graph_) {
            const json missing = {{"kind", "dgd_not_found"}, {"name", "graph"}, {"namespace", "ns"}};
            if (name != "set_replicas" && name != "single_step_result") return error(missing);
            const json targets = input_.value("targets", json::array());
            if (targets.empty()) return scaled("error", json::array(), {{"kind", "empty_target_replicas"}});
            return scaled("error", json::array(), missing);
        }
        if (name == "prefill" || name == "decode") return pool(*role_from(name));
        if (name == "prefill_model") return model_of_role(Role::prefill);
        if (name == "decode_model") return model_of_role(Role::decode);
        if (name == "model_name") return model();
        if (name == "gpu_counts") return gpus(per_pod);
        if (name == "gpu_counts_per_replica") return gpus(per_replica);
        if (name == "effective_gpu_counts") return effective_gpus();
        if (name == "validate") return validate();
        if (name == "ready") return json(cluster::is_ready(*graph_));
        if (name == "replica_status") return replica_status();
        if (name == "worker_counts") return worker_counts();
        if (name == "unstable_excluding_planner")
            return in_order_of(required, cluster::unstable_pools(*graph_));
        if (name == "frontend_metrics_url") return frontend_metrics_url();
        if (name == "worker_runtime_namespace") return worker_namespace();
        if (name == "set_replicas") return set_replicas();
        if (name == "single_step_result") return single_step();
        return std::nullopt;
    }

private:
    [[nodiscard]] cluster::GraphResult<const wire::GraphPool*> found(Role role) const {
        return cluster::pool_of(*graph_, role, wanted_.fallback_name[role]);
    }
    json pool(Role role) const {
        return shown_or_error(found(role), [](const wire::GraphPool* p) {
            return json{{"name", p->name}, {"replicas", p->replicas}};
        });
    }
    [[nodiscard]] std::optional<std::string> configured_model() const {
        const auto name = input_.find("user_model_name");
        if (name == input_.end() || name->is_null()) return std::nullopt;
        return name->get<std::string>();
    }
    json model() const {
        return shown_or_error(cluster::model_of(*graph_, wanted_, configured_model()),
                              [](const std::string& name) { return name; });
    }
    json model_of_role(Role role) const {
        cluster::WantedPools only = wanted_;
        only.needed = {role == Role::prefill, role == Role::decode};
        const auto name = cluster::model_of(*graph_, only, std::nullopt);
        if (!name && name.error().fault == cluster::GraphFault::model_not_found) return nullptr;
        return shown_or_error(name, [](const std::string& text) { return text; });
    }

    static constexpr cluster::CostRules per_pod{.count_nodes = false};
    static constexpr cluster::CostRules per_replica{.count_nodes = true};
    [[nodiscard]] std::optional<Gpus> gpus_of(Role role, const cluster::CostRules& rules) const {
        const auto pool = found(role);
        return pool ? cluster::CostTracker{rules}.update(*graph_, **pool).gpus : std::nullopt;
    }
    json gpus(const cluster::CostRules& rules) const {
        json counts = json::object();
        int problems = 0;
        for (const Role role : all_roles) {
            json& one = counts[std::string{to_string(role)}];
            if (!wanted_.needed[role]) continue;
            const auto found = gpus_of(role, rules);
            problems += found ? 0 : 1;
            if (found) one = found->count();
        }
        return problems == 0 ? counts : error({{"kind", validation}, {"count", problems}});
    }
    // Each role by itself: what the graph says, else the configuration.
    json effective_gpus() const {
        json counts = json::object();
        for (const Role role : all_roles) {
            const std::string name{to_string(role)};
            if (!wanted_.needed[role]) {
                counts[name] = nullptr;
                continue;
            }
            const auto found = gpus_of(role, per_pod);
            counts[name] =
                found ? json(found->count()) : configured_.value(name + "_engine_num_gpu", json(nullptr));
        }
        return counts;
    }

    json validate() const {
        const auto problems = cluster::problems_of(*graph_, wanted_, configured_model());
        if (problems.empty()) return {{"ok", true}};
        json kinds = json::array();
        for (const cluster::GraphProblem& problem : problems) kinds.push_back(to_string(problem.fault));
        return error({{"kind", validation}, {"errors", kinds}, {"count", problems.size()}});
    }
    json replica_status() const {
        json pools = json::object();
        for (const wire::GraphPool& p : graph_->pools)
            pools[p.name] = {{"serving", p.serving}, {"stable", cluster::is_stable(p)}};
        return pools;
    }
    json worker_counts() const {
        json counts{{"stable", !cluster::is_rolling(*graph_)}};
        for (const Role role : all_roles) {
            const auto read = cluster::counts_of(*graph_, role, wanted_.fallback_name[role]);
            counts[std::string{to_string(role)}] = wanted_.needed[role] ? read.ready.count() : 0;
            const wire::GraphPool* pool = wire::find_pool(*graph_, role, wanted_.fallback_name[role]);
            if (wanted_.needed[role] && (pool == nullptr || !cluster::is_stable(*pool)))
                counts["stable"] = false;
        }
        return counts;
    }
    json frontend_metrics_url() const {
        for (const wire::GraphPool& p : graph_->pools) {
            if (p.kind == "frontend")
                return "http://" + wire::object_of_pool(graph_->name, p.name) + ":8000/metrics";
        }
        return nullptr;
    }
    // The pools of v1alpha1 are a map, which has no order: the same names count as the same list.
    json in_order_of(const json& required, const std::vector<std::string>& names) const {
        json got = names;
        if (graph_->components || !required.is_array()) return got;
        json sorted = required;
        std::sort(sorted.begin(), sorted.end());
        std::sort(got.begin(), got.end());
        return sorted == got ? required : got;
    }
    json worker_namespace() const {
        const auto base = input_.at("base_runtime_namespace").get<std::string>();
        const auto name = wire::worker_namespace(*graph_, base);
        return name ? json(*name) : error({{"kind", "indeterminate"}});
    }

    static json scaled(std::string_view outcome, const json& calls, const json& problem = nullptr) {
        json out{{"outcome", outcome}, {"calls", calls}};
        if (!problem.is_null()) out["error"] = problem;
        return out;
    }
    json set_replicas() const {
        std::vector<cluster::GraphTarget> targets;
        for (const json& target : input_.at("targets")) {
            const Role role = *role_from(target.at("sub_component_type").get<std::string>());
            const json& name = target.value("component_name", json(nullptr));
            targets.push_back({role, Replicas{target.at("desired_replicas").get<std::int64_t>()},
                               name.is_string() ? name.get<std::string>() : wanted_.fallback_name[role]});
        }
        if (!targets.empty() && !cluster::is_ready(*graph_))
            return scaled("ignored_not_ready", json::array());
        return carry_out(targets);
    }
    json single_step() const {
        const json& step = input_.at("single_step");
        const Role role = *role_from(step.at("sub_component_type").get<std::string>());
        const auto pool = found(role);
        if (!pool) return scaled("error", json::array(), json_of_problem(pool.error()));
        const Replicas now{(*pool)->replicas};
        const Replicas to = std::max(now + Replicas{step.at("op") == "add" ? 1 : -1}, Replicas{0});
        json out = carry_out({{role, to, wanted_.fallback_name[role]}});
        out["final_replicas"] = {{(*pool)->name, to.count()}};
        return out;
    }

    [[nodiscard]] json carry_out(const std::vector<cluster::GraphTarget>& targets) const {
        const auto changes = cluster::changes_for(*graph_, targets);
        if (!changes) return scaled("error", json::array(), json_of_problem(changes.error()));
        json calls = json::array();
        unsigned status = 0;
        cluster::GraphScaling scaling{address_, *changes};
        while (scaling.state() == cluster::GraphScaling::State::writing) {
            const wire::KubeCall call = scaling.call();
            status = status_of(call);
            calls.push_back({{"verb", call.method},
                             {"path", call.path},
                             {"content_type", call.content_type},
                             {"body", json::parse(call.body)},
                             {"status", status}});
            scaling.answered(status);
        }
        if (scaling.state() == cluster::GraphScaling::State::done) return scaled("ok", calls);
        return scaled("error", calls, {{"kind", "api_error"}, {"status", status}});
    }
    // As the format says: an adapter that is not listed is not there.
    [[nodiscard]] unsigned status_of(const wire::KubeCall& call) const {
        std::string path = call.path;
        const bool adapter = path.ends_with("/scale");
        if (adapter) path.resize(path.size() - std::string_view{"/scale"}.size());
        const std::string name = path.substr(path.rfind('/') + 1);
        const json errors = input_.value("api_errors", json::object());
        if (const auto wrong = errors.find(name); wrong != errors.end()) return wrong->get<unsigned>();
        const json adapters = input_.value("adapters", json::array());
        const bool there =
            !adapter || std::find(adapters.begin(), adapters.end(), json(name)) != adapters.end();
        return there ? 200 : 404;
    }

    json input_;
    wire::GraphAddress address_;
    std::optional<wire::WorkerGraph> graph_;
    cluster::WantedPools wanted_;
    json configured_;
};

// Calls in order, and the body of each as a whole.
void compare_scaling(const std::string& name, json expected, const json& got, Report& report) {
    if (const auto calls = expected.find("calls"); calls != expected.end()) {
        for (std::size_t i = 0; i < calls->size() && i < got.at("calls").size(); ++i) {
            json& call = (*calls)[i];
            const std::string place = name + ".calls[" + std::to_string(i) + "].body";
            if (call.contains("body")) report.compare(place, call.at("body"), got.at("calls")[i].at("body"));
            call.erase("body");
        }
    }
    report.compare_members(name, expected, got);
}

void check_case(const json& one, Report& report) {
    if (!report.only_members("case", one,
                             {"id", "summary", "note", "api", "input", "expect_reference", "recommended"})) {
        return;
    }
    json required = one.at("expect_reference");
    if (const auto better = one.find("recommended"); better != one.end()) required.update(*better);
    required.erase("note");
    // The configured counts stand beside what is expected of them.
    const json configured =
        required.value("with_config", one.at("input").value("with_config", json::object()));
    required.erase("with_config");
    GraphCase graph{one, configured, report};
    for (const auto& [name, expected] : required.items()) {
        const auto got = graph.answer(name, expected);
        if (!got) {
            report.fail(name, "unknown member");
        } else if (name == "set_replicas" || name == "single_step_result") {
            compare_scaling(name, expected, *got, report);
        } else {
            report.compare_members(name, expected, *got);
        }
    }
}

}  // namespace

void check_dgd(const json& file, Report& report) {
    if (!same(file.at("schema_version"), 1)) {
        report.fail_file("schema_version " + shown(file.at("schema_version")) + " is unknown");
        return;
    }
    for (const auto& [name, value] : file.items()) {
        constexpr std::array<std::string_view, 6> known{"schema_version", "kind", "format",
                                                        "count",          "note", "cases"};
        if (std::find(known.begin(), known.end(), name) == known.end())
            report.fail_file("unknown member " + name);
    }
    for (const json& one : file.at("cases")) {
        report.run_case(one.value("id", std::string{"(no id)"}), [&] { check_case(one, report); });
    }
}

}  // namespace dynaplan::check_vectors
