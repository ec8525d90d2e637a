#include "wire/kube/kube_api.hpp"

#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/base/percent.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::string_view merge_patch = "application/merge-patch+json";
constexpr std::string_view json_patch = "application/json-patch+json";

std::string path_of(const GraphAddress& graph, std::string_view resource, std::string_view name) {
    return "/apis/nvidia.com/" + path_segment(graph.version) + "/namespaces/" +
           path_segment(graph.name_space) + '/' + std::string{resource} + '/' + path_segment(name);
}

}  // namespace

std::string path_segment(std::string_view name) {
    std::string out;
    for (const char c : name) {
        out += c == '.' ? std::string{c} : percent_encoded({&c, 1}, Kept::letters_digits_dash_underscore);
    }
    return out;
}

std::string object_of_pool(std::string_view graph, std::string_view pool) {
    return std::string{graph} + '-' + ascii_lower(pool);
}

KubeCall read_graph(const GraphAddress& graph) {
    const std::string resource = "dynamographdeployments";
    return {"GET", path_of(graph, resource, graph.name), {}, {}, "get", resource};
}

KubeCall scale_adapter(const GraphAddress& graph, std::string_view pool, Replicas replicas) {
    const std::string adapters = "dynamographdeploymentscalingadapters";
    const std::string path = path_of(graph, adapters, object_of_pool(graph.name, pool)) + "/scale";
    const std::string body = R"({"spec":{"replicas":)" + std::to_string(replicas.count()) + "}}";
    return {"PATCH", path, std::string{merge_patch}, body, "patch", adapters + "/scale"};
}

KubeCall scale_graph(const GraphAddress& graph, std::string_view pool, std::optional<std::size_t> place,
                     Replicas replicas) {
    KubeCall call = read_graph(graph);
    call.method = "PATCH";
    call.verb = "patch";
    JsonWriter w{call.body};
    if (!place) {
        call.content_type = merge_patch;
        w.begin_object().key("spec").begin_object().key("services").begin_object();
        w.key(pool).begin_object().member("replicas", replicas.count()).end_object();
        w.end_object().end_object().end_object();
        return call;
    }
    // A merge patch would replace the whole list.
    call.content_type = json_patch;
    const std::string path = "/spec/components/" + std::to_string(*place);
    w.begin_array();
    w.begin_object().member("op", "test").member("path", path + "/name").member("value", pool).end_object();
    w.begin_object().member("op", "add").member("path", path + "/replicas");
    w.member("value", replicas.count()).end_object();
    w.end_array();
    return call;
}

bool is_admission_failure(std::string_view message) {
    const auto has = [message](std::string_view words) {
        return message.find(words) != std::string_view::npos;
    };
    return has("admission webhook") || has("failed calling webhook") || has("ValidatingAdmissionPolicy");
}

std::string label_of(std::string_view object_json, const char* key) {
    return text_at(json_of(object_json), {"metadata", "labels", key}).value_or("");
}

}  // namespace dynaplan::wire
