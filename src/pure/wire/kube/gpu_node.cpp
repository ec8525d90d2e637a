#include "wire/kube/gpu_node.hpp"

#include <algorithm>
#include <cmath>

#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"
#include "wire/kube/gpu_type.hpp"

namespace dynaplan::wire {

namespace {

Gpus node_count_at(const nlohmann::json& map, std::string_view key) {
    return Gpus{parse_exact<std::uint16_t>(text_at(map, {key}).value_or("")).value_or(0)};
}

// The MIG slices of a profile such as "2g.20gb" that fit on one GPU, if a node has `slices` of them.
std::int64_t slices_per_gpu(std::string_view profile, std::int64_t slices) {
    constexpr std::int64_t usual_units = 7;  // of compute, of which a profile names its number
    constexpr std::int64_t fewer_units = 4;
    const auto units = parse_exact<std::uint8_t>(profile.substr(0, profile.find("g."))).value_or(0);
    // A GPU has one set of media engines.
    if (units == 0 || profile.find("+me") != std::string_view::npos ||
        profile.find(".me") != std::string_view::npos)
        return 1;
    // Some GPUs have fewer units, and some profiles twice the memory. Then a node has no multiple of 7.
    if (units == 1) return slices % usual_units != 0 && slices % fewer_units == 0 ? fewer_units : usual_units;
    const bool is_small_gpu = profile.starts_with("2g.12gb") || profile.starts_with("2g.48gb");
    return std::max<std::int64_t>(1, (is_small_gpu ? fewer_units : usual_units) / units);
}

double gpus_of_slices(std::string_view profile, std::int64_t slices) {
    return static_cast<double>(slices) / static_cast<double>(slices_per_gpu(profile, slices));
}

std::string_view text_after(std::string_view text, std::string_view mark) {
    const std::size_t at = text.find(mark);
    return at == std::string_view::npos ? std::string_view{} : text.substr(at + mark.size());
}

// The GPUs behind the units of one resource. GKE offers each GPU, or each of its slices, once for each
// client.
double gpus_of_resource(std::string_view name, Gpus units, const nlohmann::json& labels) {
    const Gpus clients =
        std::max(Gpus{1}, node_count_at(labels, "cloud.google.com/gke-max-shared-clients-per-gpu"));
    const std::string partition = text_at(labels, {"cloud.google.com/gke-gpu-partition-size"}).value_or("");
    return gpus_of_slices(partition.empty() ? text_after(name, "/mig-") : std::string_view{partition},
                          (units.count() + clients.count() - 1) / clients.count());
}

// What a label says of the installed GPUs, or 0. NVIDIA's GPU feature discovery counts them however pods get
// them, except under the MIG strategy `single`. There, it counts slices, and adds their profile to the
// product.
double labelled_gpus(const nlohmann::json& labels, Gpus capacity) {
    if (const Gpus count = node_count_at(labels, "nvidia.com/gpu.count"); count > Gpus{0}) {
        const std::string product = text_at(labels, {"nvidia.com/gpu.product"}).value_or("");
        return gpus_of_slices(text_after(product, "-MIG-"), count.count());
    }
    for (const char* key : {"karpenter.k8s.aws/instance-gpu-count", "karpenter.azure.com/sku-gpu-count"}) {
        if (const Gpus count = std::min(capacity, node_count_at(labels, key)); count > Gpus{0})
            return static_cast<double>(count.count());
    }
    return 0.0;
}

bool label_matches(const nlohmann::json& labels, const nlohmann::json& match) {
    const std::optional<std::string> value = text_at(labels, {text_at(match, {"key"}).value_or("")});
    const std::string operation = text_at(match, {"operator"}).value_or("");
    const auto values = items_at(match, {"values"});
    if (operation == "Exists" || operation == "DoesNotExist")
        return value.has_value() == (operation == "Exists");
    if (operation == "In" || operation == "NotIn")
        return (value && std::ranges::count(values, nlohmann::json(*value)) > 0) == (operation == "In");
    const auto own = parse_exact<std::int64_t>(value.value_or(""));
    const auto bound =
        parse_exact<std::int64_t>(values.empty() ? "" : text_at(values.front(), {}).value_or(""));
    return own && bound && (operation == "Gt" ? *own > *bound : *own < *bound);
}

bool term_matches(const nlohmann::json& node, const nlohmann::json& term) {
    const auto all_match = [&](const char* list, const char* values) {
        return std::ranges::all_of(items_at(term, {list}), [&](const nlohmann::json& match) {
            return label_matches(value_at(node, {values}), match);
        });
    };
    return all_match("matchExpressions", "labels") && all_match("matchFields", "fields");
}

bool is_tolerated(const nlohmann::json& taint, const nlohmann::json& pod) {
    const auto text = [](const nlohmann::json& object, const char* key) {
        return text_at(object, {key}).value_or("");
    };
    return text(taint, "effect") == "PreferNoSchedule" ||
           std::ranges::any_of(items_at(pod, {"tolerations"}), [&](const nlohmann::json& toleration) {
               const auto fits = [&](const char* key) {
                   return text(toleration, key).empty() || text(toleration, key) == text(taint, key);
               };
               return fits("key") && fits("effect") &&
                      (text(toleration, "operator") == "Exists" ||
                       text(toleration, "value") == text(taint, "value"));
           });
}

}  // namespace

std::optional<GpuNode> parse_gpu_node(std::string_view text, const AcceleratorNames& accelerators) {
    const nlohmann::json object = json_of(text);
    const nlohmann::json& labels = value_at(object, {"metadata", "labels"});
    GpuNode node;
    double offered_gpus = 0.0;
    nlohmann::json resources = nlohmann::json::array();
    for (const std::string& name : keys_at(object, {"status", "capacity"})) {
        const Gpus count = node_count_at(value_at(object, {"status", "capacity"}), name);
        if (!is_gpu_resource(name, accelerators) || count == Gpus{0}) continue;
        resources.push_back(name);
        node.capacity = node.capacity + count;
        offered_gpus += gpus_of_resource(name, count, labels);
        node.allocatable =
            node.allocatable + node_count_at(value_at(object, {"status", "allocatable"}), name);
    }
    const double labelled = labelled_gpus(labels, node.capacity);
    node.gpus = Gpus{std::llround(std::ceil(labelled > 0.0 ? labelled : offered_gpus))};
    if (node.gpus == Gpus{0}) return std::nullopt;
    node.gpu_type = selected_gpu_type(nlohmann::json{{"nodeSelector", labels}});
    node.is_cordoned = value_at(object, {"spec", "unschedulable"}) == nlohmann::json(true) ||
                       at_path(object, {"metadata", "deletionTimestamp"}) != nullptr;
    for (const nlohmann::json& condition : items_at(object, {"status", "conditions"})) {
        if (text_at(condition, {"type"}) == "Ready") node.is_down = text_at(condition, {"status"}) != "True";
    }
    node.is_reserved = text_at(labels, {"karpenter.sh/capacity-type"}) == "reserved";
    node.traits = nlohmann::json{{"labels", labels},
                                 {"fields", {{"metadata.name", value_at(object, {"metadata", "name"})}}},
                                 {"taints", value_at(object, {"spec", "taints"})},
                                 {"resources", std::move(resources)}}
                      .dump();
    return node;
}

struct ParsedPlacement {
    nlohmann::json json;
};

PlacementJson parse_placement(std::string_view text) {
    return std::make_shared<const ParsedPlacement>(ParsedPlacement{json_of(text)});
}

bool admits(const PlacementJson& node, const PlacementJson& pod) {
    const auto has_resource = [&](const nlohmann::json& name) {
        return std::ranges::count(items_at(node->json, {"resources"}), name) > 0;
    };
    const auto has_label = [&](const std::string& key) {
        return value_at(node->json, {"labels", key}) == value_at(pod->json, {"nodeSelector", key});
    };
    const auto terms = items_at(pod->json, {"required", "nodeSelectorTerms"});
    return std::ranges::all_of(items_at(pod->json, {"resources"}), has_resource) &&
           std::ranges::all_of(keys_at(pod->json, {"nodeSelector"}), has_label) &&
           (terms.empty() ||
            std::ranges::any_of(
                terms, [&](const nlohmann::json& term) { return term_matches(node->json, term); })) &&
           std::ranges::all_of(items_at(node->json, {"taints"}),
                               [&](const nlohmann::json& taint) { return is_tolerated(taint, pod->json); });
}

}  // namespace dynaplan::wire
