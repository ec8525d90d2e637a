#include "wire/kube/workload.hpp"

#include <algorithm>
#include <map>

#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"
#include "wire/kube/gpu_type.hpp"
#include "wire/kube/kube_api.hpp"
#include "wire/kube/pause_annotations.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

std::string api_group(const std::string& group_version) {
    const std::size_t slash = group_version.find('/');
    return slash == std::string::npos ? "" : group_version.substr(0, slash);
}

// The sum over all containers. An invalid quantity is returned as written, for the error message.
std::optional<std::string> template_gpus(const json& pod, const AcceleratorNames& accelerators) {
    std::optional<std::int64_t> total;
    for (const json& container : value_at(pod, {"spec", "containers"})) {
        std::map<std::string, std::string> quantities;
        for (const char* bound : {"requests", "limits"}) {
            for (const auto& [name, value] : value_at(container, {"resources", bound}).items()) {
                if (value.is_primitive() && is_gpu_resource(name, accelerators))
                    quantities[name] = value.is_string() ? value.get<std::string>() : value.dump();
            }
        }
        for (const auto& [name, text] : quantities) {
            const auto count = parse_exact<std::uint16_t>(text);
            if (!count) return text;
            total = total.value_or(0) + *count;
        }
    }
    return total ? std::optional{std::to_string(*total)} : std::nullopt;
}

// Of the first container that has one of the flags, or else of the first container.
ArgumentLimits template_limits(const json& pod) {
    std::optional<ArgumentLimits> first;
    for (const json& container : items_at(pod, {"spec", "containers"})) {
        std::vector<std::string> items;
        for (const char* list : {"command", "args"}) {
            for (const json& item : items_at(container, {list})) {
                if (item.is_string()) items.push_back(item.get<std::string>());
            }
        }
        ArgumentLimits limits = limits_of_arguments(items);
        if (limits.has_flag) return limits;
        if (!first) first = std::move(limits);
    }
    return first.value_or(ArgumentLimits{});
}

void read_workload_templates(const json& object, const AcceleratorNames& accelerators, GraphPool& pool) {
    const json* pod = at_path(object, {"spec", "template"});
    if (const json* group = at_path(object, {"spec", "leaderWorkerTemplate"})) {
        pool.nodes = std::max<std::int64_t>(1, count_at(*group, {"size"}).value_or(1));
        pool.leader_first = text_at(object, {"spec", "startupPolicy"}) == "LeaderReady";
        pod = at_path(*group, {"workerTemplate"});
        if (const json* leader = at_path(*group, {"leaderTemplate"}); leader != nullptr && pod != nullptr) {
            pool.follower_gpus = template_gpus(*pod, accelerators).value_or("0");
            pool.gpu_type = selected_gpu_type(value_at(*pod, {"spec"}));
            pod = leader;
        }
    }
    if (pod == nullptr) return;
    pool.gpus = template_gpus(*pod, accelerators);
    if (pool.gpu_type.empty()) pool.gpu_type = selected_gpu_type(value_at(*pod, {"spec"}));
    pool.claims_devices = !items_at(*pod, {"spec", "resourceClaims"}).empty();
    pool.limits = template_limits(*pod);
    pool.power_annotation = text_at(*pod, {"metadata", "annotations", power_limit_annotation});
}

void read_workload_status(const ApiResource& resource, const json& status, GraphPool& pool) {
    // These kinds omit a count of 0. Other kinds may not have the field at all.
    const bool omits_zero =
        resource.kind == "Deployment" || resource.kind == "StatefulSet" || resource.kind == "LeaderWorkerSet";
    auto ready = count_at(status, {"readyReplicas"});
    if (!ready) ready = count_at(status, {"availableReplicas"});
    const std::int64_t total = count_at(status, {"replicas"}).value_or(0);
    const std::int64_t updated = count_at(status, {"updatedReplicas"}).value_or(omits_zero ? 0 : total);
    // A StatefulSet counts a terminating pod as present and ready, but not as updated.
    const auto revision = text_at(status, {"updateRevision"});
    const bool one_revision = revision && revision == text_at(status, {"currentRevision"});
    pool.has_old_replicas = updated < total && !one_revision;
    pool.present = total;
    pool.unready = std::max<std::int64_t>(0, total - ready.value_or(0));
    pool.serving_known = ready || omits_zero;
    pool.serving = pool.serving_known ? ready.value_or(0) : pool.replicas;
    if (!pool.has_old_replicas) pool.serving = std::min(pool.serving, pool.replicas);
    pool.updated = pool.has_old_replicas ? updated : pool.serving;
    // A Deployment counts its terminating pods apart, and the other kinds among their replicas.
    constexpr std::int64_t most = 1'000'000;
    const std::int64_t surplus = std::max(total, ready.value_or(0)) - std::max(pool.replicas, pool.serving);
    pool.terminating =
        std::clamp<std::int64_t>(count_at(status, {"terminatingReplicas"}).value_or(0), 0, most) +
        std::clamp<std::int64_t>(surplus, 0, most);
}

// A quota or an admission webhook refuses a pod. A StatefulSet says so only in Events, so it shows as a set
// that lacks a pod and waits for none.
std::optional<std::string> creation_failure_of(const json& status, const GraphPool& pool) {
    for (const json& condition : items_at(status, {"conditions"})) {
        if (text_at(condition, {"type"}) == "ReplicaFailure" && text_at(condition, {"status"}) == "True" &&
            text_at(condition, {"reason"}) == "FailedCreate")
            return text_at(condition, {"message"}).value_or("");
    }
    const bool is_set = pool.component_kind == "StatefulSet" || pool.component_kind == "LeaderWorkerSet";
    if (!is_set || pool.present >= pool.replicas || pool.unready > 0) return std::nullopt;
    return "no pod is created; look for a quota or an admission webhook in the StatefulSet's Events";
}

}  // namespace

std::vector<std::string> discovery_paths(std::string_view group_list, std::string_view type) {
    const std::size_t dot = type.find('.');
    const std::string qualifier = dot == std::string_view::npos ? "" : ascii_lower(type.substr(dot + 1));
    std::vector<std::string> paths;
    if (qualifier.empty() || qualifier == "v1.") paths.emplace_back("/api/v1");
    const json list = json_of(group_list);
    for (const json& group : value_at(list, {"groups"})) {
        const std::string name = text_at(group, {"name"}).value_or("");
        for (const json& entry : value_at(group, {"versions"})) {
            const std::string version = text_at(entry, {"version"}).value_or("");
            if (qualifier.empty() || qualifier == name || qualifier == (version + '.').append(name))
                paths.push_back("/apis/" + path_segment(name) + '/' + path_segment(version));
        }
    }
    return paths;
}

std::optional<ApiResource> find_api_resource(std::string_view resource_list, std::string_view type) {
    const std::string wanted = ascii_lower(type.substr(0, type.find('.')));
    const json list = json_of(resource_list);
    const json& resources = value_at(list, {"resources"});
    for (const json& resource : resources) {
        const std::string plural = text_at(resource, {"name"}).value_or("");
        const std::string kind = text_at(resource, {"kind"}).value_or("");
        const json& short_names = value_at(resource, {"shortNames"});
        const bool matches = plural == wanted || ascii_lower(kind) == wanted ||
                             text_at(resource, {"singularName"}) == wanted ||
                             std::count(short_names.begin(), short_names.end(), json(wanted)) > 0;
        if (!matches || plural.find('/') != std::string::npos) continue;
        const bool scalable = std::any_of(resources.begin(), resources.end(), [&](const json& other) {
            return text_at(other, {"name"}) == plural + "/scale";
        });
        return ApiResource{text_at(list, {"groupVersion"}).value_or(""), plural, kind,
                           value_at(resource, {"namespaced"}) == json(true), scalable};
    }
    return std::nullopt;
}

std::string WorkloadAddress::path() const {
    return (api_group(resource.group_version).empty() ? "/api/" : "/apis/") + resource.group_version +
           (resource.namespaced ? "/namespaces/" + path_segment(name_space) : "") + '/' +
           path_segment(resource.plural) + '/' + path_segment(name);
}

std::string WorkloadAddress::display_name() const { return ascii_lower(resource.kind) + '/' + name; }

Result<Workload> parse_workload(const WorkloadAddress& address, std::string_view object,
                                std::string_view scale, const AcceleratorNames& accelerators) {
    const json whole = json_of(object);
    const json counts = json_of(scale);
    if (!text_at(whole, {"metadata", "name"}) || text_at(counts, {"kind"}) != "Scale")
        return failure(address.display_name() + ": the API server's response is not a Kubernetes object");
    Workload workload;
    GraphPool& pool = workload.pool;
    pool.name = address.display_name();
    pool.component_kind = address.resource.kind;
    pool.scale = ScaleSubresource{address.path() + "/scale", address.resource.plural + "/scale"};
    pool.replicas = count_at(counts, {"spec", "replicas"}).value_or(0);  // 0 is omitted
    read_workload_templates(whole, accelerators, pool);
    read_workload_status(address.resource, value_at(whole, {"status"}), pool);
    pool.creation_failure = creation_failure_of(value_at(whole, {"status"}), pool);
    pool.pause = read_pause_marks(object);
    workload.starts_in_order = text_at(whole, {"spec", "podManagementPolicy"}) == "OrderedReady";
    workload.fixed_by_queue = address.resource.kind == "StatefulSet" &&
                              text_at(whole, {"metadata", "labels", "kueue.x-k8s.io/queue-name"});
    const auto observed = count_at(whole, {"status", "observedGeneration"});
    workload.status_current = !observed || observed >= count_at(whole, {"metadata", "generation"});
    pool.pod_selector = text_at(counts, {"status", "selector"}).value_or("");
    return workload;
}

std::vector<std::string> autoscalers_of(const WorkloadAddress& address, std::string_view autoscaler_list) {
    const json list = json_of(autoscaler_list);
    std::vector<std::string> names;
    for (const json& item : value_at(list, {"items"})) {
        const json& target = value_at(item, {"spec", "scaleTargetRef"});
        if (text_at(target, {"kind"}) == address.resource.kind && text_at(target, {"name"}) == address.name &&
            api_group(text_at(target, {"apiVersion"}).value_or("")) ==
                api_group(address.resource.group_version))
            names.push_back(text_at(item, {"metadata", "name"}).value_or(""));
    }
    return names;
}

}  // namespace dynaplan::wire
