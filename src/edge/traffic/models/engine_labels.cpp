#include "traffic/models/engine_labels.hpp"

#include <algorithm>
#include <initializer_list>

namespace dynaplan::traffic {

namespace {

// Prometheus renames the labels of a page that clash with those of its target.
constexpr std::string_view exported_prefix = "exported_";

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
    return std::ranges::find(names, name) != names.end();
}

// Both k8s_pod_name and exported_pod become pod.
std::string_view stem_of(std::string_view name) {
    for (const std::string_view prefix : {exported_prefix, std::string_view{"kubernetes_"},
                                          std::string_view{"k8s_"}, std::string_view{"k8s."}}) {
        if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
    }
    for (const std::string_view suffix : {"_name", ".name"}) {
        if (name.ends_with(suffix)) name.remove_suffix(suffix.size());
    }
    return name;
}

}  // namespace

LabelMeaning meaning_of(std::string_view name) {
    using enum LabelMeaning;
    if (name == "engine" || name == "dp_rank") return rank;
    if (name.ends_with("_rank") || name == "__name__") return shard;
    if (is_among(name, {"le", "finished_reason", "is_streaming", "priority", "cache_source"})) return part;
    const std::string_view stem = stem_of(name);
    if (stem.find("cluster") != std::string_view::npos) return cluster;
    if (stem == "namespace") return name_space;
    if (stem == "pod") return pod;
    if (stem == "instance") return address;
    return is_among(stem, {"job", "service", "endpoint", "container", "prometheus", "prometheus_replica",
                           "replica", "__replica__"})
               ? scraper
               : other;
}

NamedLabel find_label(const wire::MetricLabels& labels, LabelMeaning meaning) {
    const bool is_collected = meaning == LabelMeaning::pod && labels.contains("exported_instance");
    NamedLabel found;
    for (const auto& [name, value] : labels) {
        if (meaning_of(name) != meaning || (is_collected && name == "pod")) continue;
        if (name.starts_with(exported_prefix)) return {name, value};
        // A target has the shortest spelling, so a longer one beside it comes from the engine's side.
        if (name.size() > found.name.size()) found = {name, value};
    }
    return found;
}

wire::MetricLabels page_labels(wire::MetricLabels labels) {
    std::erase_if(labels, [](const auto& label) { return meaning_of(label.first) >= LabelMeaning::rank; });
    return labels;
}

std::string values_of(const wire::MetricLabels& labels, LabelMeaning meaning) {
    std::string text;
    for (const auto& [name, value] : labels) {
        if (meaning_of(name) == meaning) text.append(text.empty() ? "" : ",").append(value);
    }
    return text;
}

}  // namespace dynaplan::traffic
