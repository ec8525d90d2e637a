#include "wire/kube/pod_list.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/text.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/dom_parser.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/kube/gpu_type.hpp"

namespace dynaplan::wire {

namespace {

// A member of an absent value is absent.
using PodValue = simdjson::simdjson_result<simdjson::dom::element>;

// The kubelet's reasons for a container that waits, and that waiting does not cure.
constexpr std::array<std::string_view, 9> container_failures{
    "ErrImagePull",      "ImagePullBackOff",     "ErrImageNeverPull",          "InvalidImageName",
    "ImageInspectError", "CreateContainerError", "CreateContainerConfigError", "RunContainerError",
    "CrashLoopBackOff"};
constexpr std::int64_t looping_restarts = 2;

template <class T>
T pod_field(const PodValue& value) {
    T found{};
    return value.get(found) == simdjson::SUCCESS ? found : T{};
}

std::string pod_text(const PodValue& value) { return std::string{pod_field<std::string_view>(value)}; }

std::vector<PodValue> pod_items(const PodValue& value) {
    std::vector<PodValue> items;
    simdjson::dom::array array;
    if (value.get(array) != simdjson::SUCCESS) return items;
    for (const simdjson::dom::element item : array) items.emplace_back(simdjson::dom::element{item});
    return items;
}

std::optional<std::string> optional_pod_text(const PodValue& value) {
    return value.is_string() ? std::optional{pod_text(value)} : std::nullopt;
}

std::string pod_json(const PodValue& value) {
    return value.is_object() ? simdjson::minify(value.value_unsafe()) : "{}";
}

Obstacle obstacle_in(const PodValue& status) {
    return {pod_text(status["reason"]), pod_text(status["message"])};
}

std::optional<Obstacle> container_obstacle(const PodValue& container) {
    Obstacle waiting = obstacle_in(container["state"]["waiting"]);
    if (std::ranges::count(container_failures, waiting.reason) > 0) return waiting;
    // An engine that crashes while it loads the model spends most of its loop running.
    const auto restarts = pod_field<std::int64_t>(container["restartCount"]);
    if (restarts < looping_restarts || pod_field<bool>(container["ready"])) return std::nullopt;
    return Obstacle{"CrashLoopBackOff", "it has restarted " + std::to_string(restarts) + " times"};
}

// The kubelet backs off only from the second crash on.
std::optional<Obstacle> container_failure(const PodValue& container) {
    if (auto obstacle = container_obstacle(container)) return obstacle;
    const bool ended = container["state"]["terminated"].is_object();
    const PodValue end = container[ended ? "state" : "lastState"]["terminated"];
    const auto exit_code = pod_field<std::int64_t>(end["exitCode"]);
    if (exit_code == 0 || pod_field<bool>(container["ready"]) || pod_field<bool>(container["started"]))
        return std::nullopt;
    return Obstacle{pod_text(end["reason"]), "a container has exited with code " + std::to_string(exit_code)};
}

// The most specific account of a pod that is not ready.
Obstacle unready_state(const PodValue& status) {
    for (const PodValue& container : pod_items(status["initContainerStatuses"])) {
        if (container["state"]["running"].is_object() && !pod_field<bool>(container["ready"]))
            return {"Init", "the container " + pod_text(container["name"]) + " still runs"};
    }
    for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
        for (const PodValue& container : pod_items(status[list])) {
            if (Obstacle waiting = obstacle_in(container["state"]["waiting"]); !waiting.reason.empty())
                return waiting;
        }
    }
    for (const char* type : {"PodScheduled", "Ready"}) {
        for (const PodValue& condition : pod_items(status["conditions"])) {
            Obstacle found = obstacle_in(condition);
            if (pod_text(condition["type"]) == type && pod_text(condition["status"]) != "True" &&
                !found.reason.empty())
                return found;
        }
    }
    const std::string phase = pod_text(status["phase"]);
    return {phase == "Running" ? "Running, but not Ready" : phase, pod_text(status["message"])};
}

void read_pod_status(const PodValue& status, Pod& pod) {
    bool containers_ready = false;
    bool lacks_reason = false;
    for (const PodValue& condition : pod_items(status["conditions"])) {
        const std::string type = pod_text(condition["type"]);
        const std::string holds = pod_text(condition["status"]);
        if (type == "Ready") pod.ready = holds == "True";
        if (type == "Ready") lacks_reason = pod_text(condition["reason"]).empty();
        if (type == "ContainersReady") containers_ready = holds == "True";
        if (type == "DisruptionTarget" && holds == "True") pod.disruption = obstacle_in(condition);
        if (type != "PodScheduled" || holds != "False") continue;
        Obstacle found = obstacle_in(condition);
        const bool waits = found.reason == "Unschedulable" || found.reason == "SchedulingGated";
        // The scheduler nominates a node for a pod while it evicts others to make room.
        if (waits && pod_text(status["nominatedNodeName"]).empty()) pod.obstacle = std::move(found);
    }
    for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
        for (const PodValue& container : pod_items(status[list])) {
            if (!pod.obstacle) pod.obstacle = container_obstacle(container);
            if (!pod.failure && !pod.terminating) pod.failure = container_failure(container);
        }
    }
    if (pod.terminating) pod.obstacle.reset();
    // The node controller changes only the status of Ready. A kubelet would give a reason.
    pod.node_lost = !pod.ready && containers_ready && lacks_reason;
    if (!pod.ready) pod.state = unready_state(status);
}

// The pods of a LeaderWorkerSet also belong to StatefulSets, so the index of the group comes first.
void read_pod_labels(const PodValue& labels, Pod& pod) {
    pod.leads_group =
        optional_pod_text(labels["leaderworkerset.sigs.k8s.io/worker-index"]).value_or("0") == "0";
    for (const char* label :
         {"leaderworkerset.sigs.k8s.io/group-index", "grove.io/podcliquescalinggroup-replica-index",
          "statefulset.kubernetes.io/pod-name"}) {
        const std::string text = pod_text(labels[label]);
        if (text.empty()) continue;
        pod.index = parse_exact<std::uint32_t>(std::string_view{text}.substr(text.rfind('-') + 1));
        // A component of a graph can have one LeaderWorkerSet for each replica.
        pod.group = pod_text(labels["leaderworkerset.sigs.k8s.io/name"]) + '/' + text;
        return;
    }
}

// A Deployment names its ReplicaSets after itself and the hash of the template.
void read_pod_owners(const PodValue& metadata, Pod& pod) {
    for (const PodValue& owner : pod_items(metadata["ownerReferences"])) {
        const std::string kind = pod_text(owner["kind"]);
        const std::string name = pod_text(owner["name"]);
        pod.owners.push_back((kind + '/').append(name));
        if (kind != "ReplicaSet") continue;
        const auto hash = optional_pod_text(metadata["labels"]["pod-template-hash"]);
        if (hash && !name.ends_with('-' + *hash)) continue;
        pod.owners.push_back("Deployment/" +
                             name.substr(0, hash ? name.size() - hash->size() - 1 : name.rfind('-')));
    }
    if (const auto set = optional_pod_text(metadata["labels"]["leaderworkerset.sigs.k8s.io/name"]))
        pod.owners.push_back("LeaderWorkerSet/" + *set);
}

Gpus container_gpus(const PodValue& container, const AcceleratorNames& accelerators) {
    std::map<std::string_view, std::int64_t> counts;
    for (const char* bound : {"requests", "limits"}) {
        simdjson::dom::object resources;
        if (container["resources"][bound].get(resources) != simdjson::SUCCESS) continue;
        for (const auto [name, value] : resources) {
            const std::string text =
                value.is_string() ? std::string{value.get_string().value_unsafe()} : simdjson::minify(value);
            if (is_gpu_resource(name, accelerators))
                counts[name] = parse_exact<std::uint16_t>(text).value_or(0);
        }
    }
    Gpus sum{0};
    for (const auto& [name, count] : counts) sum = sum + Gpus{count};
    return sum;
}

// As the scheduler counts: an init container runs beside the sidecars before it, and ends before the others.
Gpus requested_gpus(const PodValue& spec, const AcceleratorNames& accelerators) {
    Gpus running{0};
    Gpus starting{0};
    for (const PodValue& container : pod_items(spec["initContainers"])) {
        starting = std::max(starting, running + container_gpus(container, accelerators));
        if (pod_text(container["restartPolicy"]) == "Always")
            running = running + container_gpus(container, accelerators);
    }
    for (const PodValue& container : pod_items(spec["containers"]))
        running = running + container_gpus(container, accelerators);
    return std::max(starting, running);
}

std::string placement_of(const PodValue& spec, const AcceleratorNames& accelerators) {
    std::string text;
    JsonWriter w{text};
    w.begin_object().key("resources").begin_array();
    for (const PodValue& container : pod_items(spec["containers"])) {
        simdjson::dom::object limits;
        if (container["resources"]["limits"].get(limits) != simdjson::SUCCESS) continue;
        for (const auto [name, value] : limits) {
            if (is_gpu_resource(name, accelerators)) w.value(name);
        }
    }
    w.end_array().key("nodeSelector").raw(pod_json(spec["nodeSelector"]));
    w.key("required")
        .raw(pod_json(spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]));
    w.key("tolerations").begin_array();
    for (const PodValue& toleration : pod_items(spec["tolerations"])) w.raw(pod_json(toleration));
    w.end_array().end_object();
    return text;
}

void read_pod_claims(const PodValue& item, Pod& pod) {
    for (const PodValue& claims : {item["spec"]["resourceClaims"], item["status"]["resourceClaimStatuses"]}) {
        for (const PodValue& claim : pod_items(claims)) {
            if (auto name = optional_pod_text(claim["resourceClaimName"]))
                pod.claims.push_back(std::move(*name));
        }
    }
}

ContainerSpec container_spec(const PodValue& container) {
    ContainerSpec spec{.image = pod_text(container["image"]),
                       .imports_env = !pod_items(container["envFrom"]).empty()};
    for (const PodValue& item : pod_items(container["command"])) spec.command.push_back(pod_text(item));
    for (const PodValue& item : pod_items(container["args"])) spec.args.push_back(pod_text(item));
    for (const PodValue& variable : pod_items(container["env"]))
        spec.env[pod_text(variable["name"])] = optional_pod_text(variable["value"]);
    for (const PodValue& port : pod_items(container["ports"])) {
        const auto number = pod_field<std::int64_t>(port["containerPort"]);
        if (number > 0 && number <= UINT16_MAX &&
            optional_pod_text(port["protocol"]).value_or("TCP") == "TCP")
            spec.ports.emplace(optional_pod_text(port["name"]).value_or(std::to_string(number)), number);
    }
    return spec;
}

// A container that states its port is more likely the engine than one that only has an engine's name.
int engine_evidence(const PodEngine& engine) {
    if (engine.port_stated) return 2;
    return engine == PodEngine{} ? 0 : 1;
}

// The engine runs in a container that has GPUs. The others count only if those show no port.
void read_pod_engine(const PodValue& item, const AcceleratorNames& accelerators, Pod& pod) {
    pod.annotated_port = pod_text(item["metadata"]["annotations"]["prometheus.io/port"]);
    pod.annotated_path = pod_text(item["metadata"]["annotations"]["prometheus.io/path"]);
    if (!is_page_path(pod.annotated_path)) pod.annotated_path.clear();
    for (const PodValue& container : pod_items(item["spec"]["containers"]))
        pod.probed =
            pod.probed || container["readinessProbe"].is_object() || container["startupProbe"].is_object();
    for (const bool with_gpus : {true, false}) {
        const bool engine_found = pod.engine != PodEngine{};
        for (const PodValue& container : pod_items(item["spec"]["containers"])) {
            const bool has_gpus = container_gpus(container, accelerators) > Gpus{0} ||
                                  !pod_items(container["resources"]["claims"]).empty();
            if (has_gpus != with_gpus) continue;
            const ContainerSpec spec = container_spec(container);
            pod.ports.insert(spec.ports.begin(), spec.ports.end());
            PodEngine engine = read_engine(spec);
            if (engine_found || engine_evidence(engine) <= engine_evidence(pod.engine)) continue;
            pod.engine = std::move(engine);
            const bool aborts = aborts_on_signal(spec) && !container["lifecycle"]["preStop"].is_object();
            pod.aborting_container = aborts ? pod_text(container["name"]) : "";
        }
        if (!pod.ports.empty() || pod.engine.port_stated) return;
    }
}

}  // namespace

std::optional<Pod> parse_pod(std::string_view text, const AcceleratorNames& accelerators) {
    DomParser parser;
    const PodValue item = parser.parse(text);
    const std::string phase = pod_text(item["status"]["phase"]);
    if (!item.is_object() || phase == "Failed" || phase == "Succeeded") return std::nullopt;
    const PodValue annotations = item["metadata"]["annotations"];
    Pod pod;
    pod.uid = pod_text(item["metadata"]["uid"]);
    pod.name = pod_text(item["metadata"]["name"]);
    pod.node = pod_text(item["spec"]["nodeName"]);
    if (pod.node.empty() && phase == "Running") pod.node = "(unnamed)";  // only a pod with a node can run
    pod.address = pod_text(item["status"]["podIP"]);
    const std::string deletion = pod_text(item["metadata"]["deletionTimestamp"]);
    pod.terminating = !deletion.empty();
    pod.gone_by = read_date_time(deletion);
    pod.is_pending = phase == "Pending";
    pod.created_at = read_date_time(pod_text(item["metadata"]["creationTimestamp"]));
    pod.placement = placement_of(item["spec"], accelerators);
    for (const PodValue& constraint : pod_items(item["spec"]["topologySpreadConstraints"]))
        pod.must_spread = pod.must_spread || pod_text(constraint["whenUnsatisfiable"]) == "DoNotSchedule";
    if (item["spec"]["priority"].get(pod.priority) != simdjson::SUCCESS) pod.priority = 0;
    pod.group_size =
        parse_exact<std::uint32_t>(pod_text(annotations["leaderworkerset.sigs.k8s.io/size"])).value_or(0);
    pod.deletion_cost = optional_pod_text(annotations[deletion_cost_key]);
    pod.own_deletion_cost = optional_pod_text(annotations[own_deletion_cost_key]);
    pod.gpus = requested_gpus(item["spec"], accelerators);
    pod.gpu_type =
        selected_gpu_type(pod_json(item["spec"]["nodeSelector"]), pod_json(item["spec"]["affinity"]));
    read_pod_owners(item["metadata"], pod);
    read_pod_labels(item["metadata"]["labels"], pod);
    read_pod_status(item["status"], pod);
    read_pod_claims(item, pod);
    read_pod_engine(item, accelerators, pod);
    return pod;
}

std::optional<FailedPod> parse_failed_pod(std::string_view text) {
    DomParser parser;
    const PodValue item = parser.parse(text);
    FailedPod pod{pod_text(item["metadata"]["name"]), pod_text(item["spec"]["nodeName"]),
                  obstacle_in(item["status"])};
    // A pod that is deleted can also end in this phase, but has no reason.
    if (pod_text(item["status"]["phase"]) != "Failed" || pod.cause.reason.empty()) return std::nullopt;
    const auto take_time = [&pod](const PodValue& time) {
        pod.at = std::max(pod.at, read_date_time(pod_text(time)).value_or(pod.at));
    };
    take_time(item["metadata"]["creationTimestamp"]);
    for (const PodValue& condition : pod_items(item["status"]["conditions"]))
        take_time(condition["lastTransitionTime"]);
    return pod;
}

}  // namespace dynaplan::wire
