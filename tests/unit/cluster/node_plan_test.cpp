#include "cluster/node_plan.hpp"

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace dynaplan::cluster::node_plan_test {
namespace {

using Positions = std::vector<std::size_t>;

// Each text is a node with 8 GPUs. A letter is a pod of that workload with one GPU, and x is another's pod.
NodeFacts cluster_of(const std::vector<std::string>& nodes, bool keeps_spare) {
    NodeFacts facts;
    facts.workloads.assign(2, {.each = Gpus{keeps_spare ? 1 : 0}, .keeps_spare = keeps_spare});
    for (const std::string& pods : nodes) {
        for (const char letter : pods) {
            GpuPod pod{std::nullopt, facts.nodes.size(), Gpus{1}};
            if (letter != 'x') {
                pod.workload = static_cast<std::size_t>(letter - 'a');
                NodeWorkload& workload = facts.workloads.at(*pod.workload);
                workload.desired = workload.needed = workload.wanted = workload.desired + Replicas{1};
            }
            facts.pods.push_back(pod);
        }
        facts.nodes.push_back({Gpus{8}});
    }
    return facts;
}

void scale(NodeWorkload& workload, std::int64_t count) {
    workload.desired = workload.needed = workload.wanted = Replicas{count};
}

Positions nodes_of_removals(const NodeFacts& facts, std::size_t workload) {
    const NodePlan plan = plan_nodes(facts);
    Positions nodes;
    for (const std::size_t pod : plan.workloads[workload].removals)
        nodes.push_back(facts.pods[pod].node.value());
    return nodes;
}

NodeFacts random_cluster(std::mt19937& random) {
    const auto below = [&random](std::int64_t end) {
        return static_cast<std::int64_t>(random() % static_cast<std::uint32_t>(end));
    };
    NodeFacts facts;
    for (std::int64_t w = 1 + below(4); w > 0; --w)
        facts.workloads.push_back({.each = Gpus{std::int64_t{1} << below(3)},
                                   .placement = static_cast<std::size_t>(below(2)),
                                   .keeps_spare = below(4) > 0});
    facts.nodes.resize(static_cast<std::size_t>(1 + below(6)));
    for (GpuNode& node : facts.nodes) node = {Gpus{8}, {false, below(3) == 0}, below(2) == 0};
    std::vector<Gpus> used(facts.nodes.size());
    for (std::int64_t i = below(30); i > 0; --i) {
        const auto w = static_cast<std::size_t>(below(std::ssize(facts.workloads)));
        const auto node = static_cast<std::size_t>(below(std::ssize(facts.nodes)));
        NodeWorkload& workload = facts.workloads[w];
        GpuPod pod{w,
                   node,
                   workload.each,
                   below(10) == 0,
                   below(8) == 0 ? below(3) - 1 : 0,
                   workload.placement,
                   below(2) == 0};
        if (below(6) == 0) pod.workload.reset();
        if (used[node] + pod.gpus > Gpus{8}) pod.node.reset();
        if (pod.node) used[node] = used[node] + pod.gpus;
        if (pod.workload && !pod.terminating) workload.desired = workload.desired + Replicas{1};
        facts.pods.push_back(pod);
    }
    for (NodeWorkload& workload : facts.workloads) {
        if (below(3) == 0) workload.desired = Replicas{below(workload.desired.count() + 3)};
        workload.needed = Replicas{below(workload.desired.count() + 4)};
        workload.wanted = std::max(workload.needed, workload.desired);
    }
    return facts;
}

}  // namespace

TEST_CASE("node plan: a scale-down empties the node with the fewest GPUs in use, counting all workloads") {
    NodeFacts facts = cluster_of({"abbbb", "aa", "aaa"}, false);
    scale(facts.workloads[0], 3);
    CHECK(nodes_of_removals(facts, 0) == Positions{1, 1, 2});
    CHECK(nodes_of_removals(facts, 1).empty());
    CHECK(plan_nodes(facts).workloads[0].terms == NodeTerms{});
}

TEST_CASE("node plan: a node that another team's pod keeps is emptied last") {
    NodeFacts facts = cluster_of({"ax", "aaaa"}, false);
    scale(facts.workloads[0], 4);
    CHECK(nodes_of_removals(facts, 0) == Positions{1});
}

TEST_CASE("node plan: so is a node with the last replicas of a workload") {
    NodeFacts facts = cluster_of({"ab", "aaaa"}, false);
    scale(facts.workloads[0], 4);
    CHECK(nodes_of_removals(facts, 0) == Positions{1});
}

TEST_CASE("node plan: of equal nodes the younger is emptied, unless one pod empties either") {
    for (const std::string pods : {"ab", "a"}) {
        NodeFacts facts = cluster_of({pods, pods}, false);
        for (GpuPod& pod : facts.pods) pod.created_at = at_seconds(pod.node == 1U ? 100.0 : 0.0);
        scale(facts.workloads[0], 1);
        CHECK(nodes_of_removals(facts, 0) == Positions{pods.size() - 1});
    }
}

TEST_CASE("node plan: a pod with an earlier turn goes first, and is never spare") {
    NodeFacts facts = cluster_of({"aaab", "ab"}, true);
    facts.pods[0].turn = -1;
    facts.workloads[0].needed = Replicas{2};
    CHECK(plan_nodes(facts).workloads[0].removals == Positions{0});
    CHECK(plan_nodes(facts).workloads[0].terms.kept == Replicas{3});
}

TEST_CASE("node plan: spare replicas stay while their node must") {
    NodeFacts facts = cluster_of({"aaaabbbb", "aab"}, true);
    facts.workloads[0].needed = Replicas{3};
    NodePlan plan = plan_nodes(facts);
    CHECK(plan.workloads[0].terms.kept == Replicas{6});
    CHECK(std::ranges::count(plan.pods, PodFate::spare) == 3);

    facts.workloads[1].needed = Replicas{4};
    plan = plan_nodes(facts);
    CHECK(plan.workloads[0].terms.kept == Replicas{4});
    CHECK(plan.workloads[1].terms.kept == Replicas{4});
    CHECK(nodes_of_removals(facts, 0) == Positions{1, 1});
}

TEST_CASE("node plan: spare replicas yield to a pending pod, but only where it could run") {
    NodeFacts facts = cluster_of({"aaaaaaab"}, true);
    facts.workloads[0].needed = Replicas{3};
    facts.pods.push_back({.workload = {}, .node = {}, .gpus = Gpus{2}, .placement = 1});
    std::int64_t kept = 7;
    SUBCASE("it fits") { kept = 5; }
    SUBCASE("it needs more than the spare GPUs") { facts.pods.back().gpus = Gpus{5}; }
    SUBCASE("the node refuses it") { facts.nodes[0].refuses = {false, true}; }
    SUBCASE("terminating pods free enough") {
        facts.pods[0].terminating = facts.pods[1].terminating = true;
        facts.workloads[0].desired = facts.workloads[0].wanted = Replicas{kept = 5};
    }
    CHECK(plan_nodes(facts).workloads[0].terms.kept == Replicas{kept});
}

TEST_CASE("node plan: a pod that stays pending beside free GPUs displaces one more spare replica") {
    NodeFacts facts = cluster_of({"aaab"}, true);
    facts.workloads[0].needed = Replicas{1};
    facts.pods.push_back({.workload = {}, .node = {}, .gpus = Gpus{2}, .is_overdue = true});
    CHECK(plan_nodes(facts).workloads[0].terms.kept == Replicas{3});
    facts.nodes[0].is_settled = true;
    CHECK(plan_nodes(facts).workloads[0].terms.kept == Replicas{2});
}

TEST_CASE("node plan: an order waits for the GPUs of spare replicas, unless it needs a node anyway") {
    NodeFacts facts = cluster_of({"aaaaaab"}, true);
    facts.workloads[0].needed = Replicas{4};
    facts.workloads[1].needed = facts.workloads[1].wanted = Replicas{4};
    NodePlan plan = plan_nodes(facts);
    CHECK(plan.workloads[0].terms.kept == Replicas{4});
    CHECK(plan.workloads[1].terms.room == Replicas{2});

    facts.workloads[1].needed = facts.workloads[1].wanted = Replicas{6};
    CHECK(plan_nodes(facts).workloads[1].terms.room.value_or(Replicas{6}) >= Replicas{6});
}

TEST_CASE("node plan: in any cluster, needed replicas stay and spare ones keep no node") {
    for (unsigned seed = 0; seed < 3000; ++seed) {
        CAPTURE(seed);
        std::mt19937 random{seed};
        const NodeFacts facts = random_cluster(random);
        const NodePlan plan = plan_nodes(facts);
        for (std::size_t w = 0; w < facts.workloads.size(); ++w) {
            const NodeWorkload& workload = facts.workloads[w];
            const auto pods = std::ranges::count_if(
                facts.pods, [w](const GpuPod& pod) { return pod.workload == w && !pod.terminating; });
            const Replicas left{pods - std::ssize(plan.workloads[w].removals)};
            REQUIRE(left <= workload.desired);
            REQUIRE(left >= std::min({Replicas{pods}, workload.desired,
                                      workload.keeps_spare ? workload.needed : workload.desired}));
            REQUIRE(plan.workloads[w].terms.kept == (workload.keeps_spare ? left : Replicas{0}));
            REQUIRE(plan.workloads[w].terms.room.value_or(workload.desired) >= workload.desired);
        }
        std::vector<bool> must_stay = plan.awaited;
        for (std::size_t i = 0; i < facts.pods.size(); ++i) {
            const GpuPod& pod = facts.pods[i];
            REQUIRE((pod.workload || pod.terminating || plan.pods[i] == PodFate::stays));
            if (pod.node && (plan.pods[i] == PodFate::stays || pod.turn > 0)) must_stay[*pod.node] = true;
        }
        for (std::size_t i = 0; i < facts.pods.size(); ++i) {
            const GpuPod& pod = facts.pods[i];
            if (plan.pods[i] == PodFate::spare && pod.node) REQUIRE(must_stay[*pod.node]);
        }
    }
}

TEST_CASE("node plan: an order waits for a terminating pod, unless that is stuck") {
    NodeFacts facts = cluster_of({"aaxxxxxx"}, true);
    facts.workloads[0].wanted = Replicas{3};
    facts.pods.back().terminating = true;
    CHECK(plan_nodes(facts).workloads[0].terms.room == Replicas{2});
    facts.pods.back().is_stuck = true;
    CHECK_FALSE(plan_nodes(facts).workloads[0].terms.room);
}

}  // namespace dynaplan::cluster::node_plan_test
