#include "wire/kube/kube_entries.hpp"

#include <optional>
#include <utility>
#include <variant>

#include "wire/base/json_at_path.hpp"
#include "wire/discovery/discovery_key.hpp"
#include "wire/discovery/discovery_record_json.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

// Channels of an endpoint are August's, which April's keys cannot say.
std::optional<std::string> key_of(const DiscoveryRecord& record) {
    if (const auto* channel = std::get_if<ChannelRecord>(&record)) {
        const DiscoveryKey key{
            Bucket::event_channels, channel->scope, channel->topic, channel->instance_id, {}};
        return text_of(key, channel->scope.endpoint ? Era::august : Era::april);
    }
    const auto* model = std::get_if<ModelRecord>(&record);
    if (model == nullptr || !model->name_space || !model->component || !model->endpoint) return std::nullopt;
    const EventScope scope{*model->name_space, model->component, model->endpoint};
    return text_of({Bucket::model_cards, scope, {}, model->instance_id, model->model_suffix}, Era::april);
}

void read_map(const json& data, const char* name, KubeEntries& out) {
    const json* map = at_path(data, {name});
    if (map == nullptr) return;
    if (!map->is_object()) {
        ++out.skipped;
        return;
    }
    for (const json& value : *map) {
        const auto record = discovery_record_of(value);
        auto key = record ? key_of(*record) : std::nullopt;
        if (key) {
            out.entries.push_back(
                {std::move(*key), value.dump(-1, ' ', false, json::error_handler_t::replace)});
        } else {
            ++out.skipped;
        }
    }
}

bool is_ours(const json& object) {
    bool labelled = false;
    for (const auto& [label, wanted] : {std::pair{"nvidia.com/dynamo-discovery-backend", "kubernetes"},
                                        std::pair{"nvidia.com/dynamo-discovery-enabled", "true"}}) {
        const auto value = text_at(object, {"metadata", "labels", label});
        if (value && *value != wanted) return false;
        labelled = labelled || value;
    }
    return labelled;
}

}  // namespace

Result<KubeEntries> parse_kube_entries(std::string_view object) {
    const json value = json_of(object);
    if (!value.is_object()) return failure("DynamoWorkerMetadata: not a JSON object");
    const json* data = at_path(value, {"spec", "data"});
    KubeEntries out;
    if (data == nullptr) return out;
    const json inner = data->is_string() ? json_of(data->get_ref<const std::string&>()) : *data;
    if (!inner.is_object())
        return failure("DynamoWorkerMetadata: spec.data must be an object or a JSON-encoded object");
    read_map(inner, "model_cards", out);
    read_map(inner, "event_channels", out);
    return out;
}

std::vector<std::string> ready_pods(std::string_view endpoint_slice) {
    const json slice = json_of(endpoint_slice);
    std::vector<std::string> pods;
    if (!is_ours(slice)) return pods;
    for (const json& endpoint : items_at(slice, {"endpoints"})) {
        // Nothing said counts as ready, as Kubernetes defines it.
        const json& ready = value_at(endpoint, {"conditions", "ready"});
        auto pod = text_at(endpoint, {"targetRef", "name"});
        if (pod && (ready.is_null() || ready == true)) pods.push_back(std::move(*pod));
    }
    return pods;
}

std::vector<std::string> ready_containers(std::string_view pod_object) {
    const json pod = json_of(pod_object);
    std::vector<std::string> names;
    const auto pod_name = text_at(pod, {"metadata", "name"});
    if (!pod_name || !is_ours(pod)) return names;
    for (const json& container : items_at(pod, {"status", "containerStatuses"})) {
        const auto name = text_at(container, {"name"});
        if (!name || value_at(container, {"ready"}) != true) continue;
        names.push_back(*name == "main" ? *pod_name : *pod_name + '-' + *name);
    }
    return names;
}

}  // namespace dynaplan::wire
