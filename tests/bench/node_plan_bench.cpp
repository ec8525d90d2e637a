// The time to plan the nodes of 250 models on 500 nodes with 8 GPUs, from their pods to each model's terms.
// Pods without GPUs never reach the plan. nodes_cost.py measures what they cost.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>
#include <vector>

#include "cluster/node_survey.hpp"

namespace dynaplan::bench {
namespace {

constexpr std::size_t models = 250;
constexpr std::size_t nodes = 500;
constexpr std::int64_t replicas = 14;  // of each model

// A quarter of the models want more replicas, the others have spare ones, and 50 other pods are pending.
int run() {
    cluster::ClusterTable table;
    for (std::size_t i = 0; i < nodes; ++i)
        table.set_node("node-" + std::to_string(i),
                       wire::GpuNode{Gpus{8}, Gpus{8}, Gpus{8}, "H100", false, false, "{}"}, {});
    std::vector<std::vector<wire::Pod>> pods(models);
    for (std::size_t i = 0; i < 8 * nodes + 50; ++i) {
        wire::Pod pod;
        pod.uid = pod.name = "model-7d9f8b6c5d-pod-" + std::to_string(i);
        pod.gpus = Gpus{1};
        pod.ready = i < 8 * nodes;
        if (pod.ready) pod.node = "node-" + std::to_string(i * 7 % nodes);
        if (!pod.ready) pod.obstacle = {"Unschedulable", ""};
        table.set_pod("team/" + pod.name, pod, {});
        if (const std::size_t model = i / replicas; model < models) pods[model].push_back(pod);
    }
    std::vector<cluster::SurveyedWorkload> workloads;
    for (const std::vector<wire::Pod>& own : pods) {
        const Replicas needed{workloads.size() % 4 == 0 ? replicas + 2 : replicas - 4};
        workloads.push_back({.pods = own,
                             .choice = cluster::PodChoice::by_cost,
                             .desired = Replicas{replicas},
                             .each = Gpus{1},
                             .ask = NodeAsk{needed, needed}});
    }
    std::vector<Millis> times(201);
    std::int64_t going = 0;
    for (Millis& time : times) {
        const auto begin = std::chrono::steady_clock::now();
        going = std::ranges::count(cluster::NodeSurvey{workloads, &table, {}}.plan().pods,
                                   cluster::PodFate::goes);
        time = std::chrono::steady_clock::now() - begin;
    }
    std::ranges::sort(times);
    std::cout << models << " models on " << nodes << " nodes, " << going << " pods go: median "
              << times[times.size() / 2].count() << " ms\n";
    return 0;
}

}  // namespace
}  // namespace dynaplan::bench

int main() { return dynaplan::bench::run(); }
