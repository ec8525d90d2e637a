#include "explain/pod_conditions.hpp"

#include <algorithm>
#include <utility>

#include "core/plural.hpp"
#include "core/printable.hpp"
#include "core/text.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

constexpr std::size_t longest_cause = 400;

struct WaitingPods {
    std::int64_t count = 0;
    const wire::Pod* oldest = nullptr;
    TimePoint since{};

    void add(const wire::Pod& pod, TimePoint from) {
        if (count++ > 0 && from >= since) return;
        oldest = &pod;
        since = from;
    }
    [[nodiscard]] std::string state() const {
        const std::string text = oldest->serves == false ? "it is Ready, but its engine does not answer"
                                                         : oldest->obstacle.value_or(oldest->state).text();
        return " (pod " + oldest->name + ": " + printable_prose(text, longest_cause) + ").";
    }
};

}  // namespace

void PodWaits::update(std::span<const wire::Pod> pods, TimePoint now) {
    constexpr Seconds first_scrapes{10.0};  // until then, a pod without a probe only seems to serve
    const auto before = std::exchange(pods_, {});
    for (const wire::Pod& pod : pods) {
        if (pod.terminating) continue;
        std::string key = pod.name + pod.uid;
        const bool serves = pod.serves.value_or(pod.ready);
        // A pod that is pending has never served.
        const TimePoint begun = pod.is_pending ? std::min(now, pod.created_at.value_or(now)) : now;
        const auto known = before.find(key);
        History history = known == before.end() ? History{begun, serves} : known->second;
        history.has_served = history.has_served || (history.serves && now - history.since >= first_scrapes);
        if (std::exchange(history.serves, serves) != serves) history.since = now;
        pods_.emplace(std::move(key), history);
    }
}

Conditions PodWaits::conditions(std::span<const wire::Pod> pods, TimePoint now, const Rules& rules) const {
    constexpr Seconds passing{3.0};
    WaitingPods for_node;
    WaitingPods lost;
    WaitingPods stopped;
    WaitingPods starting;
    WaitingPods overdue;
    for (const wire::Pod& pod : pods) {
        const auto known = pods_.find(pod.name + pod.uid);
        if (known == pods_.end() || known->second.serves || pod.failure) continue;
        const TimePoint since = known->second.since;
        const Seconds waited = now - since;
        const Seconds patience =
            std::max(passing, pod.is_pending ? rules.grace : rules.grace + 2.0 * rules.startup);
        if (pod.waits_for_node()) {
            for_node.add(pod, since);
        } else if (pod.node_lost) {
            lost.add(pod, since);
        } else if (waited >= passing && !(pod.obstacle && rules.counts_as_unable)) {
            (known->second.has_served ? stopped : waited >= patience ? overdue : starting).add(pod, since);
        }
    }
    Conditions out;
    if (for_node.count > 0) {
        const std::string text = pluralized(for_node.count, "pod") +
                                 (for_node.count == 1 ? " has" : " have") + " waited " +
                                 wire::rounded_time(now - for_node.since) + " for a node";
        out.push_back(
            rules.counts_as_unable
                ? Condition{ConditionType::replicas_cannot_start, text + for_node.state(),
                            "Check the node autoscaler, and the quota and stock of GPUs.", "node"}
                : Condition{ConditionType::waiting_for_node, text + for_node.state(),
                            "If no node is on its way, check the node autoscaler, and the quota and "
                            "stock of GPUs."});
        out.back().since = for_node.since;
    }
    const auto describe = [&rules](const WaitingPods& some) {
        return "See kubectl -n " + rules.name_space + " describe pod " + some.oldest->name + '.';
    };
    if (lost.count > 0) {
        out.push_back({ConditionType::pod_fails,
                       pluralized(lost.count, "pod") + (lost.count == 1 ? " is" : " are") +
                           " on a node that is not ready (pod " + lost.oldest->name + ", node " +
                           lost.oldest->node + ").",
                       "Repair or delete the node.", lost_node});
        out.back().since = lost.since;
    }
    if (stopped.count > 0) {
        out.push_back({ConditionType::pod_fails,
                       pluralized(stopped.count, "pod") + " stopped serving " +
                           wire::rounded_time(now - stopped.since) + " ago" + stopped.state(),
                       describe(stopped), "stopped"});
        out.back().since = stopped.since;
    }
    if (overdue.count > 0) {
        out.push_back({ConditionType::replicas_cannot_start,
                       pluralized(overdue.count, "pod") + (overdue.count == 1 ? " does" : " do") +
                           " not serve after " + wire::rounded_time(now - overdue.since) + overdue.state(),
                       describe(overdue), "overdue"});
        out.back().since = overdue.since;
    } else if (starting.count > 0) {
        out.push_back({ConditionType::replicas_starting,
                       "Waiting for " + pluralized(starting.count, "pod") + " to serve, for " +
                           wire::rounded_time(now - starting.since) + " so far" + starting.state()});
        out.back().since = starting.since;
    }
    return out;
}

std::optional<Condition> failed_pod_condition(const wire::FailedPod& pod, TimePoint now) {
    constexpr Seconds relevant_for{300.0};  // a failed pod stays in the cluster for days
    if (now - pod.at > relevant_for) return std::nullopt;
    return Condition{ConditionType::pod_fails,
                     "The kubelet of node " + pod.node + " has failed the pod " + pod.name + " (" +
                         printable_prose(pod.cause.text(), longest_cause) + ").",
                     "Check the node, and cordon it if this repeats.", "kubelet"};
}

Condition abort_condition(std::string_view name_space, std::string_view workload,
                          std::string_view container) {
    const std::string name{workload};
    Condition found{
        ConditionType::scale_down_aborts,
        "Scale-downs abort running requests, because the container " + std::string{container} + " of " +
            name + " has no preStop hook.",
        "Add one that sleeps longer than a request takes, and a longer terminationGracePeriodSeconds.", name};
    // Only built-in kinds merge a list of containers.
    const std::string kind = ascii_lower(name);
    if (kind.starts_with("deployment") || kind.starts_with("statefulset"))
        found.remedy =
            "At a quiet time, replace its pods with: kubectl -n " + std::string{name_space} + " patch " +
            name +
            R"( -p '{"spec":{"template":{"spec":{"terminationGracePeriodSeconds":150,"containers":[{"name":")" +
            std::string{container} +
            R"(","lifecycle":{"preStop":{"exec":{"command":["sleep","120"]}}}}]}}}}')";
    return found;
}

}  // namespace dynaplan::explain
