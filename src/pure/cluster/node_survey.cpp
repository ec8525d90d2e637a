#include "cluster/node_survey.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

namespace dynaplan::cluster {

namespace {

constexpr Seconds scheduling_time{30.0};  // the scheduler tries again within seconds of a change

bool has_known_order(const SurveyedWorkload& workload) {
    return !workload.has_groups &&
           (workload.choice == PodChoice::by_cost || workload.choice == PodChoice::by_index);
}

}  // namespace

NodeSurvey::NodeSurvey(std::span<const SurveyedWorkload> workloads, ClusterTable* table, TimePoint unix_time)
    : workloads_{workloads}, table_{table}, now_{unix_time}, has_whole_gpus_(workloads.size(), true) {
    if (table_ != nullptr) {
        table_->begin_survey();
        for (const auto& [name, entry] : table_->nodes()) nodes_[node_named(name)].entry = &entry;
        find_rivals_for_quotas();
        find_preempting_class();
    }
    for (std::size_t w = 0; w < workloads_.size(); ++w) add_workload(w);
    if (table_ != nullptr) add_other_pods();
    describe_nodes();
    plan_ = plan_nodes(facts_);
    mark_spare_pods();
}

std::size_t NodeSurvey::node_named(std::string name) {
    const auto [entry, is_new] = positions_.try_emplace(name, nodes_.size());
    if (is_new) nodes_.push_back({std::move(name)});
    return entry->second;
}

void NodeSurvey::add_pod(GpuPod pod, SurveyedPod named, std::string node, bool has_claims) {
    pod.is_overdue =
        named.lacks_resources && named.waits_since && now_ - *named.waits_since >= scheduling_time;
    if (!node.empty()) {
        pod.node = node_named(std::move(node));
        SurveyedNode& own = nodes_[*pod.node];
        own.pods.push_back(pods_.size());
        own.has_claims = own.has_claims || has_claims;
    }
    facts_.pods.push_back(pod);
    pods_.push_back(named);
}

// Spare replicas count against quotas too, however much room the nodes have.
void NodeSurvey::find_rivals_for_quotas() {
    for (const SurveyedWorkload& workload : workloads_) {
        if (workload.is_refused && workload.cluster.empty())
            refused_.emplace(workload.name_space, workload.model);
    }
    for (const auto& [key, pod] : table_->pods()) {
        if (pod.gated_since && now_ - *pod.gated_since >= scheduling_time) gated_ = key;
    }
}

// A pod that finds no free GPUs preempts at once, and the scheduler does not know which replicas are spare.
// Other workloads with a negative priority are there to be preempted.
void NodeSurvey::find_preempting_class() {
    std::int64_t lowest = INT64_MAX;
    for (const SurveyedWorkload& workload : workloads_) {
        for (const wire::Pod& pod : workload.pods) lowest = std::min(lowest, pod.priority);
    }
    if (lowest < 0) preempting_ = "pods without a PriorityClass";
    for (const auto& [key, pod] : table_->pods()) {
        if (pod.gpus > Gpus{0} && pod.priority >= 0) lowest = std::min(lowest, pod.priority);
    }
    for (const auto& [name, value] : table_->admission.preempting) {
        if (value > lowest) preempting_ = "pods of the PriorityClass " + name;
    }
}

std::string NodeSurvey::harm_of_spare(std::size_t w) const {
    if (table_ == nullptr) return {};
    const ClusterTable::Admission& admission = table_->admission;
    if (!admission.unknown.empty()) return "quotas and priorities cannot be read: " + admission.unknown;
    if (!preempting_.empty()) return preempting_ + " could preempt a needed pod instead";
    const std::string prefix = std::string{workloads_[w].name_space} + '/';
    if (const auto quota = admission.gpu_quotas.lower_bound(prefix);
        quota != admission.gpu_quotas.end() && quota->starts_with(prefix))
        return "it would count against the ResourceQuota " + *quota;
    const auto refused = refused_.find(workloads_[w].name_space);
    const std::string_view rival = refused != refused_.end() ? refused->second : gated_;
    return rival.empty() ? "" : std::string{rival} + " may need its quota";
}

void NodeSurvey::add_workload(std::size_t w) {
    const SurveyedWorkload& workload = workloads_[w];
    const std::span<const std::string> ranking = workload.ranking.value_or(std::span<const std::string>{});
    std::vector<std::pair<std::size_t, const wire::Pod*>> ranked;
    Replicas staying{0};
    for (const wire::Pod& pod : workload.pods) {
        ranked.emplace_back(std::ranges::find(ranking, pod.name) - ranking.begin(), &pod);
        if (!pod.terminating) staying = staying + Replicas{1};
    }
    std::ranges::stable_sort(ranked, {}, [](const auto& entry) { return entry.first; });
    // Until the ReplicaSet has acted on a lower count, the costs show which pods go.
    const bool shrinks = !workload.ranking && staying > workload.desired;
    const bool sees_nodes = table_ != nullptr && workload.cluster.empty();
    const auto position_of = [&](const wire::Pod& pod) {
        return sees_nodes ? table_->position_of(pod.placement) : 0;
    };
    for (const auto& [rank, pod] : ranked) {
        const bool is_urgent = rank < workload.stuck || (shrinks && pod->own_deletion_cost) ||
                               std::ranges::count(workload.leaving, pod->name) > 0 ||
                               (workload.notices != nullptr && workload.notices->contains(pod->node));
        const bool waits = pod->waits_for_node() && workload.cluster.empty();
        const bool is_held_back = pod->node.empty() && (!sees_nodes || (pod->obstacle && !waits));
        add_pod({.workload = has_known_order(workload) ? std::optional{w} : std::nullopt,
                 .node = {},
                 .gpus = is_held_back ? Gpus{0} : pod->gpus,
                 .terminating = pod->terminating,
                 .turn = turn_of(*pod, workload.choice, is_urgent),
                 .placement = pod->node.empty() ? position_of(*pod) : 0,
                 .created_at = pod->created_at.value_or(TimePoint{}),
                 .is_stuck = wire::is_stuck_terminating(pod->gone_by, now_)},
                {workload.model, pod->name, GpuUse::model, waits ? pod->created_at : std::nullopt,
                 pod->waits_for_resources()},
                workload.cluster.empty() || pod->node.empty()
                    ? pod->node
                    : pod->node + " of " + std::string{workload.cluster},
                !pod->claims.empty());
    }
    const NodeAsk ask = workload.ask.value_or(NodeAsk{workload.desired, workload.desired});
    const bool follows = sees_nodes && workload.ask && !workload.has_groups;
    facts_.workloads.push_back(
        {.desired = workload.desired,
         .needed = ask.needed,
         .wanted = ask.wanted,
         .each = follows ? workload.each : Gpus{0},
         .placement = workload.pods.empty() ? SIZE_MAX : position_of(workload.pods.back()),
         .keeps_spare = follows && workload.choice == PodChoice::by_cost && harm_of_spare(w).empty()});
}

// Another workload's pod without a node counts once the scheduler has found none.
void NodeSurvey::add_other_pods() {
    std::unordered_set<std::string_view> own;
    for (const SurveyedWorkload& workload : workloads_) {
        for (const wire::Pod& pod : workload.pods) own.insert(pod.uid);
    }
    for (const auto& [key, pod] : table_->pods()) {
        // Claims also give network cards, so they count only on GPU nodes.
        const bool counts = pod.waits_since ? pod.gpus > Gpus{0} : positions_.contains(pod.node);
        if (!counts || own.contains(pod.uid)) continue;
        const std::string_view name = key;
        add_pod({.workload = {},
                 .node = {},
                 .gpus = pod.gpus,
                 .terminating = pod.terminating,
                 .placement = pod.waits_since ? table_->position_of(pod.placement) : 0,
                 .is_stuck = wire::is_stuck_terminating(pod.gone_by, now_)},
                {name.substr(0, name.find('/')), name, GpuUse::other, pod.waits_since, pod.lacks_resources},
                pod.node, pod.has_claims && pod.gpus == Gpus{0});
    }
    for (const auto& [node, entry] : table_->nodes()) {
        for (const std::string_view name : table_->guests_of(node))
            add_pod({.workload = {}, .node = {}},
                    {.owner = name.substr(0, name.find('/')),
                     .name = name,
                     .use = GpuUse::other,
                     .is_guest = true},
                    node, false);
    }
    table_->match_placements();
}

void NodeSurvey::describe_nodes() {
    for (const SurveyedNode& node : nodes_) {
        GpuNode& facts = facts_.nodes.emplace_back();
        if (node.has_whole_gpus() && !node.entry->facts.is_cordoned)
            facts = {node.entry->facts.allocatable, node.entry->refuses,
                     now_ - node.entry->changed_at >= scheduling_time, node.entry->facts.is_reserved};
        for (const std::size_t i :
             node.has_whole_gpus() ? std::span<const std::size_t>{} : std::span{node.pods}) {
            const std::optional<std::size_t> w = facts_.pods[i].workload;
            if (!w) continue;
            has_whole_gpus_[*w] = facts_.workloads[*w].keeps_spare = false;
            facts_.workloads[*w].each = Gpus{0};
        }
    }
}

// As many as each planner counts, so that the ledgers agree.
void NodeSurvey::mark_spare_pods() {
    std::vector<std::int64_t> left;
    left.reserve(workloads_.size());
    for (const SurveyedWorkload& workload : workloads_)
        left.push_back(workload.ask.value_or(NodeAsk{}).spare.count());
    for (std::size_t i = 0; i < pods_.size(); ++i) {
        const GpuPod& pod = facts_.pods[i];
        if (pod.workload && !pod.terminating && plan_.pods[i] != PodFate::stays && left[*pod.workload]-- > 0)
            pods_[i].use = GpuUse::spare;
    }
}

NodeTerms NodeSurvey::terms_of(std::size_t w) const { return plan_.workloads[w].terms; }

bool NodeSurvey::has_whole_gpus(std::size_t w) const { return has_whole_gpus_[w]; }

std::vector<std::string> NodeSurvey::removals_of(std::size_t w) const {
    const auto staying =
        std::ranges::count_if(workloads_[w].pods, [](const wire::Pod& pod) { return !pod.terminating; });
    std::vector<std::string> names;
    for (const std::size_t i : plan_.workloads[w].removals) {
        if (staying - std::ssize(names) > workloads_[w].desired.count()) names.emplace_back(pods_[i].name);
    }
    return names;
}

}  // namespace dynaplan::cluster
