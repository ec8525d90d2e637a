#include "cluster/cluster_table.hpp"

#include <utility>

namespace dynaplan::cluster {

void ClusterTable::set_node(const std::string& name, std::optional<wire::GpuNode> facts, TimePoint now) {
    if (!facts) return static_cast<void>(nodes_.erase(name));
    const auto [entry, is_new] = nodes_.try_emplace(name);
    Node& node = entry->second;
    if (is_new) node.changed_at = now;
    if (node.facts.traits != facts->traits) {
        node.traits = wire::parse_placement(facts->traits);
        node.refuses.clear();
    }
    node.facts = std::move(*facts);
}

void ClusterTable::note_change(const std::string& node, TimePoint now) {
    if (const auto found = nodes_.find(node); found != nodes_.end()) found->second.changed_at = now;
}

void ClusterTable::set_pod(const std::string& key, const std::optional<wire::Pod>& pod, TimePoint now) {
    const auto known = pods_.find(key);
    const std::string before = known != pods_.end() ? known->second.node : "";
    if (!pod || !uses_gpus(*pod)) {
        if (known != pods_.end()) pods_.erase(known);
        return note_change(before, now);
    }
    if (before != pod->node) {
        note_change(before, now);
        note_change(pod->node, now);
    }
    Pod& own =
        pods_[key] = {pod->uid, pod->node, pod->gpus, !pod->claims.empty(), pod->terminating, pod->gone_by};
    if (pod->obstacle && pod->obstacle->reason == "SchedulingGated")
        own.gated_since = pod->created_at.value_or(now);
    if (!pod->waits_for_node()) return;
    own.waits_since = pod->created_at.value_or(now);
    own.lacks_resources = pod->waits_for_resources();
    own.placement = pod->placement;
}

void ClusterTable::keep_nodes(const std::set<std::string>& names) {
    std::erase_if(nodes_, [&names](const auto& node) { return !names.contains(node.first); });
}

void ClusterTable::keep_pods(const std::set<std::string>& keys, TimePoint now) {
    std::erase_if(pods_, [&](const auto& pod) {
        if (!keys.contains(pod.first)) note_change(pod.second.node, now);
        return !keys.contains(pod.first);
    });
}

// Each job can have a placement of its own.
void ClusterTable::begin_survey() {
    constexpr std::size_t most_placements = 2000;
    if (placements_.size() < most_placements) return;
    positions_.clear();
    placements_.clear();
    for (auto& [name, node] : nodes_) node.refuses.clear();
}

std::size_t ClusterTable::position_of(const std::string& placement) {
    const auto [entry, is_new] = positions_.try_emplace(placement, placements_.size());
    if (is_new) placements_.push_back(wire::parse_placement(placement));
    return entry->second;
}

void ClusterTable::match_placements() {
    for (auto& [name, node] : nodes_) {
        while (node.refuses.size() < placements_.size())
            node.refuses.push_back(!wire::admits(node.traits, placements_[node.refuses.size()]));
    }
}

}  // namespace dynaplan::cluster
