#include "cluster/cluster_table.hpp"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

namespace dynaplan::cluster {

namespace {

template <class T>
void keep_used(std::vector<T>& items, const std::vector<bool>& is_used) {
    std::vector<T> kept;
    for (std::size_t i = 0; i < items.size(); ++i) {
        if (is_used[i]) kept.push_back(std::move(items[i]));
    }
    items = std::move(kept);
}

}  // namespace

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

bool ClusterTable::keeps_node_without_gpus(const wire::Pod& pod) {
    const auto comes_with_node = [](std::string_view owner) {
        return owner.starts_with("DaemonSet/") || owner.starts_with("Node/");
    };
    return !uses_gpus(pod) && !pod.node.empty() && !pod.terminating &&
           std::ranges::none_of(pod.owners, comes_with_node);
}

const ClusterTable::Names& ClusterTable::guests_of(const std::string& node) const {
    static const Names none;
    const auto found = guests_.find(node);
    return found != guests_.end() ? found->second : none;
}

void ClusterTable::remove_guest(const std::string& key, TimePoint now) {
    const auto host = hosts_.find(key);
    if (host == hosts_.end()) return;
    note_change(host->second, now);
    Names& guests = guests_[host->second];
    guests.erase(key);
    if (guests.empty()) guests_.erase(host->second);
    hosts_.erase(host);
}

void ClusterTable::set_pod(const std::string& key, const std::optional<wire::Pod>& pod, TimePoint now) {
    const bool is_guest = pod && keeps_node_without_gpus(*pod);
    if (!is_guest || !guests_of(pod->node).contains(key)) remove_guest(key, now);
    if (is_guest) guests_[hosts_[key] = pod->node].insert(key);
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
    Pod& own = pods_[key] = {pod->uid,         pod->node,    pod->gpus,    !pod->claims.empty(),
                             pod->terminating, pod->gone_by, pod->priority};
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
    std::vector<std::string> gone;
    for (const auto& [key, node] : hosts_) {
        if (!keys.contains(key)) gone.push_back(key);
    }
    for (const std::string& key : gone) remove_guest(key, now);
}

// Each job can have a placement of its own. Matching one against all nodes takes long, so only those go that
// the last survey did not use.
void ClusterTable::begin_survey() {
    constexpr std::int64_t most_unused = 2000;
    if (std::ranges::count(is_used_, false) >= most_unused) {
        std::vector<std::size_t> moved(is_used_.size());
        std::transform_exclusive_scan(is_used_.begin(), is_used_.end(), moved.begin(), std::size_t{0},
                                      std::plus{}, [](bool used) { return std::size_t{used ? 1U : 0U}; });
        std::erase_if(positions_, [this](const auto& entry) { return !is_used_[entry.second]; });
        for (auto& [placement, position] : positions_) position = moved[position];
        keep_used(placements_, is_used_);
        for (auto& [name, node] : nodes_) keep_used(node.refuses, is_used_);
    }
    is_used_.assign(placements_.size(), false);
}

std::size_t ClusterTable::position_of(const std::string& placement) {
    const auto [entry, is_new] = positions_.try_emplace(placement, placements_.size());
    if (is_new) placements_.push_back(wire::parse_placement(placement));
    is_used_.resize(placements_.size());
    is_used_[entry->second] = true;
    return entry->second;
}

void ClusterTable::match_placements() {
    for (auto& [name, node] : nodes_) {
        while (node.refuses.size() < placements_.size())
            node.refuses.push_back(!wire::admits(node.traits, placements_[node.refuses.size()]));
    }
}

}  // namespace dynaplan::cluster
