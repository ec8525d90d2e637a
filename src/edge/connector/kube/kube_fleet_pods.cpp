// The fleet's part in choosing the pods that a scale-down removes.
#include <algorithm>
#include <utility>

#include "cluster/deletion_cost.hpp"
#include "connector/kube/clocks.hpp"
#include "connector/kube/kube_fleet.hpp"
#include "net/http/http_status.hpp"
#include "wire/kube/pod_patch.hpp"

namespace dynaplan::connector {

cluster::PodChoice KubeFleet::choice_of(const Part& part) const {
    using cluster::PodChoice;
    const wire::GraphPool* pool = last_ ? pool_of(part) : nullptr;
    const std::optional<cluster::PodTable>& table = part.inventory.table();
    if (pool == nullptr || watch_.awaits_pods()) return PodChoice::updating;
    if (!table) return PodChoice::pods_unknown;
    const PodChoice choice = cluster::choice_among(*pool, table->pods());
    if (choice != PodChoice::by_cost) return choice;
    if (!options_.workloads.pod_deletion_cost) return PodChoice::turned_off;
    return may_patch_pods_ ? PodChoice::by_cost : PodChoice::forbidden;
}

std::vector<cluster::SurveyedWorkload> KubeFleet::workloads() const {
    std::vector<cluster::SurveyedWorkload> all;
    if (!options_.pods.enabled) return all;
    for (const Part& part : parts_) {
        const std::optional<cluster::PodTable>& table = part.inventory.table();
        const wire::GraphPool* pool = last_ ? pool_of(part) : nullptr;
        // The inventory takes the pods a moment after their list has come.
        const bool is_reading = watch_.awaits_pods() || (!table && watch_.pods_of(part.object));
        all.push_back({.role = part.role,
                       .pool = part.name,
                       .pods = table ? std::span{table->pods()} : std::span<const wire::Pod>{},
                       .choice = choice_of(part),
                       .awaits_pods = trouble_.empty() ? is_reading : !last_ && !has_failed_,
                       .has_groups = pool != nullptr && pool->nodes > 1,
                       .desired = part.inventory.expected(),
                       .each = part.inventory.cost().gpus.value_or(Gpus{0}),
                       .notices = options_.pods.nodes.get(),
                       .name_space = options_.graph.name_space,
                       .is_refused = pool != nullptr && pool->creation_failure});
    }
    return all;
}

// A server that does not answer this may still allow the patch.
void KubeFleet::review_pod_access() {
    constexpr std::chrono::seconds retry_wait{60};
    const auto owns = [this](const Part& part) {
        return callbacks_.owns_counts && callbacks_.owns_counts(part.role);
    };
    const bool is_due = !reviewed_at_ || (!may_patch_pods_ && Clock::now() - *reviewed_at_ >= retry_wait);
    if (!is_due || !options_.workloads.pod_deletion_cost || std::ranges::none_of(parts_, owns)) return;
    reviewed_at_ = Clock::now();
    client_.call(wire::pod_patch_review(options_.graph.name_space),
                 [this, alive = std::weak_ptr{alive_}](const net::KubeResult<std::string>& answer) {
                     if (alive.expired()) return;
                     if (!answer && answer.error().status == 0 && review_retries_-- > 0)
                         return reviewed_at_.reset();
                     set_pod_access(!answer || !wire::is_denied(*answer));
                 });
}

void KubeFleet::set_pod_access(bool allowed) {
    if (std::exchange(may_patch_pods_, allowed) && !allowed)
        remark(
            "scale-downs free fewer nodes, because Kubernetes chooses their pods; allow the verb 'patch' on "
            "the resource 'pods' in the namespace " +
            options_.graph.name_space);
}

// A scale-up clears the costs that a failed scale-down has left.
std::vector<wire::KubeCall> KubeFleet::deletion_costs(const cluster::PoolChange& change) {
    const Part* part = part_of(change);
    if (part == nullptr || !options_.workloads.pod_deletion_cost || !may_patch_pods_ ||
        !work_->order.may_write())
        return {};
    const auto selected = watch_.pods_of(change.pool);
    const wire::GraphPool* pool = pool_of(*part);
    if (!selected || pool == nullptr) return {};
    const cluster::PodTable table{*pool, *selected, {}, true};
    const cluster::PodChoice choice = cluster::choice_among(*pool, table.pods());
    if (choice != cluster::PodChoice::by_cost && choice != cluster::PodChoice::updating) return {};
    const bool shrinks = change.to < change.from;
    return cluster::plan_deletion_costs(
        options_.graph.name_space, table.pods(), shrinks ? *options_.pods.nodes : wire::NodeNotices{},
        shrinks ? work_->order.remove_workers[change.role] : std::vector<std::string>{});
}

// Deletion costs are only a preference, so the count is written even if they fail.
void KubeFleet::patch_pods(std::vector<wire::KubeCall> patches) {
    if (patches.empty()) return write();
    wire::KubeCall next = std::move(patches.back());
    patches.pop_back();
    client_.call(std::move(next), [this, alive = std::weak_ptr{alive_},
                                   rest = std::move(patches)](const net::KubeResult<std::string>& answer) {
        if (alive.expired()) return;
        if (answer || answer.error().status == net::http_status::not_found) return patch_pods(rest);
        options_.workloads.on_warning(
            "Kubernetes chooses the pods of this scale-down, so the named ones may stay: " +
            answer.error().message);
        if (answer.error().status == net::http_status::forbidden) set_pod_access(false);
        write();
    });
}

}  // namespace dynaplan::connector
