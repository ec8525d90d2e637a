#include "wire/kube/gpu_type.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

// How the keys of node labels end. The first that a pod uses counts.
constexpr auto gpu_type_labels = std::to_array<std::string_view>(
    {"gpu.product", "gpu.product-name", "instance-gpu-name", "sku-gpu-name", "gpu.nvidia.com/model",
     "gpu.nvidia.com/class", "gpu-type", "accelerator", "instance-type"});

// Some clouds put the vendor in a label in which others put the type.
std::string type_in_label(const nlohmann::json& value) {
    constexpr auto vendors = std::to_array<std::string_view>({"nvidia", "amd", "intel"});
    std::string text = text_at(value, {}).value_or("");
    if (std::ranges::count(vendors, ascii_lower(text)) > 0) text.clear();
    return text;
}

// One alternative without a type allows every type.
std::string any_of_types(const std::vector<std::string>& types) {
    std::string text;
    for (const std::string& type : types) {
        if (type.empty()) return "";
        text += (text.empty() ? "" : "|") + type;
    }
    return text;
}

std::string type_of_term(const nlohmann::json& term, std::string_view label) {
    for (const nlohmann::json& match : items_at(term, {"matchExpressions"})) {
        if (text_at(match, {"operator"}) != "In" || !text_at(match, {"key"}).value_or("").ends_with(label))
            continue;
        std::vector<std::string> types;
        for (const nlohmann::json& value : items_at(match, {"values"})) types.push_back(type_in_label(value));
        return any_of_types(types);
    }
    return "";
}

std::string type_of_nodes(const nlohmann::json& selector, const nlohmann::json& affinity) {
    const std::vector<std::string> keys = keys_at(selector, {});
    const auto terms = items_at(
        affinity, {"nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms"});
    for (const std::string_view label : gpu_type_labels) {
        for (const std::string& key : keys) {
            if (!key.ends_with(label)) continue;
            if (std::string type = type_in_label(value_at(selector, {key})); !type.empty()) return type;
        }
        std::vector<std::string> types;
        for (const nlohmann::json& term : terms) types.push_back(type_of_term(term, label));
        if (std::string type = any_of_types(types); !type.empty()) return type;
    }
    return "";
}

// The quoted texts in the condition on productName. CEL is not evaluated, so negations and `||` tell nothing.
std::string type_of_expression(std::string_view cel) {
    constexpr auto none = std::string_view::npos;
    const std::size_t begin = cel.find(".productName");
    if (begin == none || cel.find('!') != none || cel.find("||") != none) return "";
    cel = cel.substr(begin, cel.find("&&", begin) - begin);
    std::vector<std::string> types;
    for (std::size_t open = cel.find_first_of("'\""); open != none;) {
        const std::size_t close = cel.find(cel[open], open + 1);
        if (close == none) return "";
        types.emplace_back(cel.substr(open + 1, close - open - 1));
        open = cel.find_first_of("'\"", close + 1);
    }
    return any_of_types(types);
}

std::string type_of_choice(const nlohmann::json& choice) {
    for (const nlohmann::json& selector : items_at(choice, {"selectors"})) {
        std::string type = type_of_expression(text_at(selector, {"cel", "expression"}).value_or(""));
        if (!type.empty()) return type;
    }
    const std::string name = text_at(choice, {"deviceClassName"}).value_or("");
    return name == "gpu.nvidia.com" || name == "gpu.amd.com" ? ""
                                                             : name;  // these have all GPUs of their driver
}

}  // namespace

std::string selected_gpu_type(const nlohmann::json& spec) {
    return type_of_nodes(value_at(spec, {"nodeSelector"}), value_at(spec, {"affinity"}));
}

std::string selected_gpu_type(std::string_view node_selector, std::string_view affinity) {
    return type_of_nodes(json_of(node_selector), json_of(affinity));
}

std::string claimed_gpu_type(const nlohmann::json& request) {
    std::vector<std::string> types;
    for (const nlohmann::json& choice : items_at(request, {"firstAvailable"}))
        types.push_back(type_of_choice(choice));
    return types.empty() ? type_of_choice(value_at(request, {"exactly"})) : any_of_types(types);
}

}  // namespace dynaplan::wire
