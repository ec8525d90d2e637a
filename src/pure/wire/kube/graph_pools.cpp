#include "wire/kube/graph_pools.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "wire/base/json_at_path.hpp"
#include "wire/kube/command_words.hpp"
#include "wire/kube/gpu_type.hpp"
#include "wire/kube/pause_annotations.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

constexpr std::int64_t nodes_standard = 2;  // of a pool that only says that it spans several

// A text, or a list of texts; what is not text is left out.
void read_arguments(const json& args, GraphPool& pool) {
    const auto take = [&](const json& one) {
        if (!one.is_string()) return true;
        auto more = shell_words(one.get_ref<const std::string&>());
        if (!more) return false;
        std::move(more->begin(), more->end(), std::back_inserter(pool.arguments));
        return true;
    };
    const bool sound = args.is_array() ? std::all_of(args.begin(), args.end(), take) : take(args);
    if (sound) return;
    pool.arguments.clear();
    pool.arguments_broken = true;
}

void read_command_line(const json& container, GraphPool& pool) {
    read_arguments(value_at(container, {"command"}), pool);
    pool.arguments_broken = false;  // an unreadable command does not hide the args
    read_arguments(value_at(container, {"args"}), pool);
}

// A limit that is there decides, whatever it says; else the request.
std::optional<std::string> gpus_in(const json& owner, std::string_view resource) {
    const json* value = at_path(owner, {"resources", "limits", resource});
    if (value == nullptr) value = at_path(owner, {"resources", "requests", resource});
    if (value == nullptr) return std::nullopt;
    return value->is_string() ? value->get<std::string>() : value->dump();
}

const json& named_item(std::span<const json> items, std::string_view name) {
    static const json none;
    const auto found =
        std::ranges::find_if(items, [&](const json& item) { return text_at(item, {"name"}) == name; });
    return found == items.end() ? none : *found;
}

// The pod template of a multinode role, or else the component's.
const json& pod_template(const json& component, std::string_view pod_role) {
    const json& own = value_at(named_item(items_at(component, {"roles"}), pod_role), {"podTemplate"});
    return own.is_null() ? value_at(component, {"podTemplate"}) : own;
}

const json& main_container(const json& pod) {
    return named_item(items_at(pod, {"spec", "containers"}), "main");
}

// What both shapes say in the same words.
void read_counts(const json& spec, GraphPool& pool) {
    pool.replicas = count_at(spec, {"replicas"}).value_or(pool.replicas);
    pool.min_available = count_at(spec, {"minAvailable"}).value_or(0);
    if (at_path(spec, {"multinode"}) == nullptr) return;
    pool.nodes =
        std::max<std::int64_t>(1, count_at(spec, {"multinode", "nodeCount"}).value_or(nodes_standard));
}

void read_status(const json& status, GraphPool& pool) {
    if (!status.is_object()) return;
    pool.has_status = true;
    pool.updated = count_at(status, {"updatedReplicas"}).value_or(0);
    const auto available = count_at(status, {"availableReplicas"});
    pool.serving = available ? *available : count_at(status, {"readyReplicas"}).value_or(0);
    pool.present = count_at(status, {"replicas"}).value_or(0);
    pool.unready = std::max<std::int64_t>(0, pool.present - pool.serving);
    pool.runtime_namespace = text_at(status, {"runtimeNamespace"});
    pool.component_kind = text_at(status, {"componentKind"}).value_or("");
    pool.gpus_per_engine = count_at(status, {"gpusPerEngine"});
    pool.gpus_per_replica = count_at(status, {"gpusPerReplica"});
    pool.gpu_power_limit = count_at(status, {"gpuPowerLimitWatts"});
    for (const auto& [field, key] : {std::pair{&pool.served_model, "servedModelName"},
                                     std::pair{&pool.runtime_component, "runtimeComponentName"}}) {
        if (auto text = text_at(status, {key}); text && !text->empty()) *field = std::move(text);
    }
    for (const json& name : items_at(status, {"componentNames"})) {
        if (name.is_string()) pool.component_names.push_back(name.get<std::string>());
    }
}

GraphPool service_pool(const std::string& name, const json& service, const json& graph) {
    GraphPool pool;
    pool.name = name;
    pool.kind = text_at(service, {"componentType"}).value_or("");
    pool.role = text_at(service, {"subComponentType"}).value_or("");
    read_counts(service, pool);
    pool.gpus = gpus_in(service, "gpu");
    pool.gpu_type = selected_gpu_type(value_at(service, {"extraPodSpec"}));
    pool.power_annotation = text_at(service, {"extraPodMetadata", "annotations", power_limit_annotation});
    if (!pool.power_annotation)
        pool.power_annotation = text_at(service, {"annotations", power_limit_annotation});
    read_command_line(value_at(service, {"extraPodSpec", "mainContainer"}), pool);
    read_status(value_at(graph, {"status", "services", name}), pool);
    return pool;
}

std::optional<GraphPool> component_pool(const json& component, const json& graph) {
    auto name = text_at(component, {"name"});
    if (!name) return std::nullopt;
    GraphPool pool;
    pool.name = std::move(*name);
    pool.kind = text_at(component, {"type"}).value_or("");
    pool.role = pool.kind;
    read_counts(component, pool);
    const json& leader = pod_template(component, "leader");
    const json& follower = pod_template(component, "worker");
    pool.gpus = gpus_in(main_container(leader), "nvidia.com/gpu");
    pool.gpu_type = selected_gpu_type(value_at(follower, {"spec"}));
    if (&follower != &leader) pool.follower_gpus = gpus_in(main_container(follower), "nvidia.com/gpu");
    pool.power_annotation = text_at(leader, {"metadata", "annotations", power_limit_annotation});
    read_command_line(main_container(leader), pool);
    read_status(value_at(graph, {"status", "components", pool.name}), pool);
    return pool;
}

void read_operator_words(const json& value, WorkerGraph& graph) {
    graph.generation = count_at(value, {"metadata", "generation"});
    graph.observed_generation = count_at(value, {"status", "observedGeneration"});
    graph.rollout = text_at(value, {"status", "rollingUpdate", "phase"}).value_or("");
    graph.ready_condition =
        std::ranges::any_of(items_at(value, {"status", "conditions"}), [](const json& condition) {
            return text_at(condition, {"type"}) == "Ready" && text_at(condition, {"status"}) == "True";
        });
}

}  // namespace

bool is_worker_class(const GraphPool& pool) {
    const std::string& word = pool.kind.empty() ? pool.name : pool.kind;
    return word == "worker" || word == "prefill" || word == "decode";
}

bool runs_on_grove(const GraphPool& pool) {
    return !pool.scale &&
           (pool.component_kind == "PodClique" || pool.component_kind == "PodCliqueScalingGroup");
}

Result<WorkerGraph> parse_worker_graph(std::string_view text) {
    const json value = json_of(text);
    if (!value.is_object()) return failure("DynamoGraphDeployment: not a JSON object");
    auto name = text_at(value, {"metadata", "name"});
    if (!name) return failure("DynamoGraphDeployment: metadata.name is missing");
    WorkerGraph graph;
    graph.name = std::move(*name);
    for (const char* annotation : {"nvidia.com/current-worker-hash", "nvidia.com/current-worker-hash-v2"}) {
        if (!graph.worker_hash) graph.worker_hash = text_at(value, {"metadata", "annotations", annotation});
    }
    read_operator_words(value, graph);
    if (const json* list = at_path(value, {"spec", "components"}); list != nullptr && list->is_array()) {
        graph.components = true;
        for (std::size_t place = 0; place < list->size(); ++place) {
            auto pool = component_pool((*list)[place], value);
            if (!pool) continue;
            pool->place = place;
            graph.pools.push_back(std::move(*pool));
        }
    } else if (const json* map = at_path(value, {"spec", "services"}); map != nullptr && map->is_object()) {
        for (const auto& [service_name, service] : map->items()) {
            graph.pools.push_back(service_pool(service_name, service, value));
        }
    }
    const PauseMarks marks = read_pause_marks(text);
    for (GraphPool& pool : graph.pools) pool.pause = marks;
    return graph;
}

PoolsFound find_pools(const WorkerGraph& graph, Role role, std::string_view fallback_name) {
    const auto all = [&](auto&& is) {
        PoolsFound found;
        for (const GraphPool& pool : graph.pools) {
            if (is(pool)) found.push_back(&pool);
        }
        return found;
    };
    PoolsFound of_role = all([&](const GraphPool& pool) { return pool.role == to_string(role); });
    if (!of_role.empty()) return of_role;
    if (graph.components && role == Role::decode) {
        PoolsFound workers = all([](const GraphPool& pool) { return pool.role == "worker"; });
        if (workers.size() == 1) return workers;
    }
    PoolsFound named = all([&](const GraphPool& pool) {
        const bool no_other_role = pool.role.empty() || (graph.components && pool.role == "worker");
        return pool.name == fallback_name && no_other_role;
    });
    if (!named.empty() || graph.components || role != Role::decode) return named;
    const PoolsFound workers =
        all([](const GraphPool& pool) { return is_worker_class(pool) || !pool.role.empty(); });
    const bool aggregated =
        workers.size() == 1 && workers.front()->kind == "worker" && workers.front()->role.empty();
    return aggregated ? workers : PoolsFound{};
}

const GraphPool* find_pool(const WorkerGraph& graph, Role role, std::string_view fallback_name) {
    const PoolsFound found = find_pools(graph, role, fallback_name);
    return found.size() == 1 ? found.front() : nullptr;
}

const GraphPool* find_by_key(const WorkerGraph& graph, std::string_view key) {
    const auto found = std::ranges::find_if(
        graph.pools, [key](const GraphPool& pool) { return (pool.scale ? pool.alias : pool.name) == key; });
    return found == graph.pools.end() ? nullptr : &*found;
}

std::optional<std::string> worker_namespace(const WorkerGraph& graph, std::string_view base) {
    const auto worker = std::find_if(graph.pools.begin(), graph.pools.end(), [](const GraphPool& pool) {
        return is_worker_class(pool) && pool.has_status;
    });
    const bool known = worker != graph.pools.end();
    if (known && worker->runtime_namespace && !worker->runtime_namespace->empty()) {
        return worker->runtime_namespace;
    }
    if (!graph.worker_hash || graph.worker_hash->empty()) return std::string{base};
    if (!known) return std::nullopt;
    const bool own_namespace =
        worker->component_kind == "Deployment" || worker->component_kind == "LeaderWorkerSet";
    return own_namespace ? std::string{base} + '-' + *graph.worker_hash : std::string{base};
}

}  // namespace dynaplan::wire
