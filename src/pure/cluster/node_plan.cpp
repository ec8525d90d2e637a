#include "cluster/node_plan.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <numeric>
#include <set>
#include <tuple>
#include <utility>

namespace dynaplan::cluster {

namespace {

using Positions = std::vector<std::size_t>;

class NodePlanning {
public:
    explicit NodePlanning(const NodeFacts& facts)
        : facts_{facts}, nodes_(facts.nodes.size()), workloads_(facts.workloads.size()) {
        plan_.workloads.resize(workloads_.size());
        plan_.pods.resize(facts.pods.size());
        plan_.awaited.resize(nodes_.size());
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            nodes_[i].free = nodes_[i].room = facts.nodes[i].gpus;
            nodes_[i].is_paid_anyway = facts.nodes[i].is_paid_anyway;
        }
        for (std::size_t i = 0; i < facts.pods.size(); ++i) count(i);
    }

    NodePlan run() && {
        for (std::size_t w = 0; w < workloads_.size(); ++w) remove_those_that_go_first(w);
        make_room_for_pods();
        for (std::size_t w = 0; w < workloads_.size(); ++w) make_room_for_orders(w);
        empty_nodes();
        for (std::size_t w = 0; w < workloads_.size(); ++w) {
            while (workloads_[w].staying > facts_.workloads[w].desired) remove(next_to_go(w));
            if (facts_.workloads[w].keeps_spare) plan_.workloads[w].terms.kept = workloads_[w].staying;
        }
        limit_orders();
        for (std::size_t w = 0; w < workloads_.size(); ++w) {
            while (spare_of(w) > Replicas{0}) take(next_to_go(w), PodFate::spare);
        }
        return std::move(plan_);
    }

private:
    struct Node {
        Positions pods;  // that are not terminating
        Gpus staying{};
        Gpus free{};  // now
        Gpus room{};  // once the pods that go are gone
        bool has_fixed_pod = false;
        bool is_paid_anyway = false;
        Seconds oldest{HUGE_VAL};  // when its oldest pod was created
    };
    struct Workload {
        Positions pods;  // that are not terminating
        Replicas staying{};
        Replicas ordered_now{};  // beyond the desired ones
    };
    struct Request {
        Gpus gpus{};
        std::size_t placement = 0;
        bool is_overdue = false;
        auto operator<=>(const Request&) const = default;
    };
    enum class Found : std::uint8_t { now, soon, never };

    void count(std::size_t i) {
        const GpuPod& pod = facts_.pods[i];
        if (pod.terminating) plan_.pods[i] = PodFate::goes;
        if (pod.workload && !pod.terminating) {
            Workload& workload = workloads_[*pod.workload];
            workload.pods.push_back(i);
            workload.staying = workload.staying + Replicas{1};
        }
        if (!pod.node) return;
        Node& node = nodes_[*pod.node];
        node.free = node.free - pod.gpus;
        if (pod.is_stuck) node.room = node.room - pod.gpus;
        if (pod.terminating) return;
        node.pods.push_back(i);
        node.staying = node.staying + pod.gpus;
        node.room = node.room - pod.gpus;
        node.has_fixed_pod = node.has_fixed_pod || !pod.workload;
        node.oldest = std::min(node.oldest, pod.created_at - TimePoint{});
    }

    [[nodiscard]] bool stays(std::size_t pod) const { return plan_.pods[pod] == PodFate::stays; }

    [[nodiscard]] Replicas spare_of(std::size_t w) const {
        const NodeWorkload& workload = facts_.workloads[w];
        return workloads_[w].staying -
               (workload.keeps_spare ? std::min(workload.needed, workload.desired) : workload.desired);
    }

    void take(std::size_t i, PodFate fate) {
        const GpuPod& pod = facts_.pods[i];
        plan_.pods[i] = fate;
        Workload& workload = workloads_[pod.workload.value()];
        workload.staying = workload.staying - Replicas{1};
        if (pod.node) nodes_[*pod.node].staying = nodes_[*pod.node].staying - pod.gpus;
    }

    void remove(std::size_t i) {
        const GpuPod& pod = facts_.pods[i];
        take(i, PodFate::goes);
        plan_.workloads[pod.workload.value()].removals.push_back(i);
        if (pod.node) nodes_[*pod.node].room = nodes_[*pod.node].room + pod.gpus;
    }

    // Whether a workload has all its replicas there, one of which will hardly go.
    [[nodiscard]] bool has_last_replica(const Node& node) const {
        return std::ranges::any_of(node.pods, [&](std::size_t i) {
            const std::optional<std::size_t> w = facts_.pods[i].workload;
            if (!w || !stays(i) || workloads_[*w].staying.count() > std::ssize(node.pods)) return false;
            return std::ranges::count_if(node.pods, [&](std::size_t k) {
                       return stays(k) && facts_.pods[k].workload == w;
                   }) == workloads_[*w].staying.count();
        });
    }

    // Among equal nodes, all workloads must choose the same one, unless this pod empties either.
    [[nodiscard]] auto rank_of(const Node& node, Gpus going) const {
        return std::tuple{node.is_paid_anyway, node.has_fixed_pod, has_last_replica(node), node.staying,
                          node.staying > going ? -node.oldest : Seconds{0.0}};
    }

    // The workload must have a pod that stays.
    [[nodiscard]] std::size_t next_to_go(std::size_t w) const {
        const Node none;
        return std::ranges::min(workloads_[w].pods, {}, [&](std::size_t i) {
            const GpuPod& pod = facts_.pods[i];
            return std::tuple{!stays(i), pod.turn, rank_of(pod.node ? nodes_[*pod.node] : none, pod.gpus)};
        });
    }

    // No other pod of the workload can go before them, so they are never spare.
    void remove_those_that_go_first(std::size_t w) {
        while (spare_of(w) > Replicas{0} && facts_.pods[next_to_go(w)].turn < GpuPod::usual_turn)
            remove(next_to_go(w));
    }

    // The spare pods of a node that free this many GPUs, or else all that can go.
    void find_spare(std::size_t node, Gpus gpus, Positions& found) const {
        found.clear();
        for (const std::size_t i : nodes_[node].pods) {
            const GpuPod& pod = facts_.pods[i];
            if (gpus <= Gpus{0}) return;
            if (!stays(i) || !pod.workload || pod.turn != GpuPod::usual_turn) continue;
            const auto is_sibling = [&](std::size_t k) { return facts_.pods[k].workload == pod.workload; };
            if (std::ranges::count_if(found, is_sibling) >= spare_of(*pod.workload).count()) continue;
            found.push_back(i);
            gpus = gpus - pod.gpus;
        }
    }

    [[nodiscard]] Gpus gpus_of(const Positions& pods) const {
        return std::accumulate(pods.begin(), pods.end(), Gpus{0},
                               [this](Gpus sum, std::size_t i) { return sum + facts_.pods[i].gpus; });
    }

    // The GPUs that pods must give up. If the scheduler leaves free GPUs unused, the node lacks something
    // else, such as memory, and any spare pod may hold that.
    [[nodiscard]] Gpus lack(std::size_t i, const Request& request) const {
        const Node& node = nodes_[i];
        const bool was_refused = request.is_overdue && facts_.nodes[i].is_settled &&
                                 node.free >= request.gpus && node.room == node.free;
        return was_refused ? Gpus{1} : request.gpus - node.room;
    }

    // Sets GPUs aside on the node where the fewest spare pods have to go.
    Found make_room(const Request& request) {
        if (hopeless_.contains(request)) return Found::never;
        std::optional<std::tuple<std::size_t, bool, Gpus, std::size_t>> best;
        Positions spare;
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            if (!facts_.nodes[i].admits(request.placement)) continue;
            const Gpus missing = lack(i, request);
            if (missing > Gpus{0} && best && std::get<0>(*best) == 0) continue;
            find_spare(i, missing, spare);
            if (gpus_of(spare) < missing) continue;
            const std::tuple rank{spare.size(), nodes_[i].free < request.gpus, nodes_[i].room, i};
            best = std::min(best.value_or(rank), rank);
        }
        if (!best) {
            hopeless_.insert(request);
            return Found::never;
        }
        const auto [removed, is_later, room, i] = *best;
        find_spare(i, lack(i, request), spare);
        for (const std::size_t pod : spare) remove(pod);
        nodes_[i].free = nodes_[i].free - request.gpus;
        nodes_[i].room = nodes_[i].room - request.gpus;
        plan_.awaited[i] = true;
        return is_later ? Found::soon : Found::now;
    }

    void make_room_for_pods() {
        std::vector<Request> requests;
        for (std::size_t i = 0; i < facts_.pods.size(); ++i) {
            const GpuPod& pod = facts_.pods[i];
            if (!pod.node && stays(i) && pod.gpus > Gpus{0})
                requests.push_back({pod.gpus, pod.placement, pod.is_overdue});
        }
        std::ranges::sort(requests, std::greater{});
        for (const Request& request : requests) make_room(request);
    }

    // A pod that is pending brings a node, even if its GPUs are about to be free. So its order waits, unless
    // the rest of the order needs a node anyway.
    void make_room_for_orders(std::size_t w) {
        const NodeWorkload& stated = facts_.workloads[w];
        Workload& workload = workloads_[w];
        if (stated.each <= Gpus{0}) return;
        for (Replicas count = stated.desired; count < stated.wanted; count = count + Replicas{1}) {
            const Found found = make_room({stated.each, stated.placement});
            if (found == Found::never) {
                workload.ordered_now = stated.wanted - stated.desired;
                return;
            }

            if (found == Found::now) workload.ordered_now = workload.ordered_now + Replicas{1};
        }
    }

    void empty_nodes() {
        Positions order(nodes_.size());
        std::iota(order.begin(), order.end(), 0);
        std::ranges::stable_sort(order, {}, [this](std::size_t i) {
            const Node& node = nodes_[i];
            const bool has_one = node.pods.size() == 1;  // the order of the pods decides, as in rank_of()
            return std::tuple{node.staying, has_one ? Seconds{0.0} : -node.oldest,
                              has_one ? node.pods.front() : 0};
        });
        Positions spare;
        for (const std::size_t i : order) {
            find_spare(i, nodes_[i].staying, spare);
            const bool must_stay = plan_.awaited[i] || nodes_[i].is_paid_anyway || nodes_[i].has_fixed_pod;
            if (must_stay || gpus_of(spare) < nodes_[i].staying) continue;
            for (const std::size_t pod : spare) remove(pod);
        }
    }

    // A workload asks before it orders more than the free GPUs hold, if other GPUs could become free.
    void limit_orders() {
        const auto will_free = [](const Node& node) { return node.room > node.free; };
        bool may_free = std::ranges::any_of(nodes_, will_free);
        for (std::size_t w = 0; w < workloads_.size(); ++w) may_free = may_free || spare_of(w) > Replicas{0};
        for (std::size_t w = 0; may_free && w < workloads_.size(); ++w) {
            const NodeWorkload& stated = facts_.workloads[w];
            if (stated.each <= Gpus{0}) continue;
            const std::int64_t ample = 2 * stated.desired.count() + 8;  // more than one decision orders
            std::int64_t fit = workloads_[w].ordered_now.count();
            for (std::size_t i = 0; i < nodes_.size() && fit < ample; ++i) {
                if (nodes_[i].free >= stated.each && facts_.nodes[i].admits(stated.placement))
                    fit += nodes_[i].free.count() / stated.each.count();
            }
            if (fit < ample) plan_.workloads[w].terms.room = stated.desired + Replicas{fit};
        }
    }

    const NodeFacts& facts_;
    std::vector<Node> nodes_;
    std::vector<Workload> workloads_;
    std::set<Request> hopeless_;
    NodePlan plan_;
};

}  // namespace

NodePlan plan_nodes(const NodeFacts& facts) { return NodePlanning{facts}.run(); }

}  // namespace dynaplan::cluster
