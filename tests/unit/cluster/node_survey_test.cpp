#include "cluster/node_survey.hpp"

#include <algorithm>

#include <doctest/doctest.h>

#include "cluster/node_report.hpp"
#include "support/pod_lists.hpp"

namespace dynaplan::cluster::node_survey_test {
namespace {

using nlohmann::json;

// chat, in the namespace a, has 3 pods on node-a and 4 on node-b, and needs 5 of them.
struct SurveyRig {
    SurveyRig() {
        set_node("node-a", json::object());
        set_node("node-b", json::object());
        for (const std::string suffix : {"a1", "a2", "a3", "b1", "b2", "b3", "b4"}) {
            pods.push_back(wire::deployment_pod("chat", suffix));
            pods.back()["spec"]["nodeName"] = "node-" + suffix.substr(0, 1);
        }
    }
    void set_node(const std::string& name, const json& labels) {
        const json gpus{{"nvidia.com/gpu", "8"}};
        const json node{{"metadata", {{"name", name}, {"labels", labels}}},
                        {"status", {{"capacity", gpus}, {"allocatable", gpus}}}};
        table.set_node(name, wire::parse_gpu_node(node.dump()), {});
    }
    void add_waiting_job(const char* reason, const char* message) {
        json pod = wire::deployment_pod("job", "x");
        pod["spec"].erase("nodeName");
        pod["status"]["conditions"][0] = {
            {"type", "PodScheduled"}, {"status", "False"}, {"reason", reason}, {"message", message}};
        table.set_pod("ml/job", wire::parse_pod(pod.dump()), {});
    }
    NodeSurvey survey(double now_s = 100.0) {
        parsed = wire::parse_pods(json{{"items", pods}}.dump());
        workloads.front().pods = parsed;
        workloads.front().choice = choice_among({}, parsed);
        return {workloads, &table, at_seconds(now_s)};
    }
    std::int64_t kept(double now_s = 100.0) { return survey(now_s).terms_of(0).kept.count(); }
    std::string notes() {
        const std::vector<std::string> all = node_notes(survey(), at_seconds(100.0));
        return all.empty() ? "" : all.front();
    }

    ClusterTable table;
    std::vector<json> pods;
    std::vector<wire::Pod> parsed;
    std::vector<SurveyedWorkload> workloads{{.desired = Replicas{7},
                                             .each = Gpus{1},
                                             .name_space = "a",
                                             .model = "chat",
                                             .ask = NodeAsk{Replicas{5}, Replicas{5}}}};
};

}  // namespace

TEST_CASE("node survey: no replica is spare while a model of the namespace is refused its pods") {
    SurveyRig rig;
    rig.workloads.push_back({.name_space = "b", .is_refused = true, .model = "code"});
    CHECK(rig.kept() == 7);
    rig.workloads.back().name_space = "a";
    CHECK(rig.kept() == 0);
    CHECK(rig.notes() == "chat: No replica is spare, because code may need its quota.");
}

TEST_CASE("node survey: no replica is spare while a pod stays behind a gate") {
    SurveyRig rig;
    rig.add_waiting_job("SchedulingGated", "");
    CHECK(rig.kept(10.0) == 7);
    CHECK(rig.kept() == 0);
}

TEST_CASE("node survey: beside free GPUs, a spare replica yields only to a pod that lacks a resource") {
    SurveyRig rig;
    rig.add_waiting_job("Unschedulable",
                        "0/2 nodes are available: pod has unbound immediate PersistentVolumeClaims.");
    CHECK(rig.kept() == 7);
    rig.add_waiting_job("Unschedulable", "0/2 nodes are available: 2 Insufficient memory.");
    CHECK(rig.kept() == 6);
}

TEST_CASE("node survey: a scale-down empties the node whose removal saves money") {
    SurveyRig rig;
    const auto removed_from = [&rig](char node) {
        return std::ranges::count_if(rig.survey().removals_of(0), [node](const std::string& name) {
            return name[name.size() - 2] == node;
        });
    };
    rig.workloads.front().desired = Replicas{4};
    rig.workloads.front().ask.reset();
    CHECK(removed_from('a') == 3);
    rig.set_node("node-a", {{"karpenter.sh/capacity-type", "reserved"}});
    CHECK(removed_from('b') == 3);
}

TEST_CASE("node survey: Kubernetes chooses among pods that must spread") {
    SurveyRig rig;
    rig.workloads.front().desired = Replicas{4};
    for (json& pod : rig.pods)
        pod["spec"]["topologySpreadConstraints"][0]["whenUnsatisfiable"] = "ScheduleAnyway";
    CHECK(rig.survey().removals_of(0).size() == 3);
    for (json& pod : rig.pods)
        pod["spec"]["topologySpreadConstraints"][1]["whenUnsatisfiable"] = "DoNotSchedule";
    CHECK(rig.survey().removals_of(0).empty());
    CHECK(rig.notes().ends_with("because its pods have a strict topology spread constraint."));
}

TEST_CASE("node survey: no replica is spare if a class can preempt a model, or another workload") {
    SurveyRig rig;
    for (json& pod : rig.pods) pod["spec"]["priority"] = 100;
    rig.table.admission.preempting = {{"serving", 100}, {"low", -5}};
    json job = wire::deployment_pod("job", "x");
    job["spec"]["nodeName"] = "node-a";
    for (const auto& [priority, kept] : {std::pair{100, 7}, {-5, 7}, {0, 0}}) {
        job["spec"]["priority"] = priority;
        rig.table.set_pod("ml/job", wire::parse_pod(job.dump()), {});
        CHECK(rig.kept() == kept);
    }
    rig.table.set_pod("ml/job", std::nullopt, {});
    rig.table.admission.preempting.clear();
    rig.pods.front()["spec"]["priority"] = -1;
    CHECK(rig.notes().find("pods without a PriorityClass could preempt") != std::string::npos);
}

TEST_CASE("node survey: a pod without GPUs keeps its node, unless it comes with each node") {
    SurveyRig rig;
    rig.workloads.front().ask = NodeAsk{Replicas{4}, Replicas{4}};
    json pod{{"metadata", {{"name", "web"}}}, {"spec", {{"nodeName", "node-a"}}}};
    for (const auto& [kind, emptied] :
         {std::pair{"ReplicaSet", false}, {"DaemonSet", true}, {"Node", true}}) {
        pod["metadata"]["ownerReferences"] = {{{"kind", kind}, {"name", "web-1"}}};
        rig.table.set_pod("a/web", wire::parse_pod(pod.dump()), {});
        CHECK(rig.kept() == (emptied ? 4 : 7));
    }
}

TEST_CASE("node survey: no drain is advised for a model that lacks replicas") {
    SurveyRig rig;
    rig.workloads.front().ask = NodeAsk{Replicas{8}, Replicas{8}};
    CHECK(rig.notes().find("Drain") == std::string::npos);
}

TEST_CASE("node survey: a node whose few replicas would fit elsewhere is named with its cost") {
    SurveyRig rig;
    rig.workloads.front().ask = NodeAsk{Replicas{7}, Replicas{7}};
    const auto priced = [](const std::string&) { return std::optional{2.5}; };
    CHECK(node_notes(rig.survey(), at_seconds(100.0), priced) ==
          std::vector<std::string>{
              "node-a: Kept by replicas with 3 GPUs, which the free and spare GPUs of other "
              "nodes would hold. Drain it to save 20 an hour."});
    CHECK(rig.notes().ends_with("Drain it to save 1 node."));
    json job = wire::deployment_pod("job", "x", 2);
    job["spec"]["nodeName"] = "node-b";
    rig.table.set_pod("ml/job", wire::parse_pod(job.dump()), {});
    CHECK(rig.notes().empty());
}

TEST_CASE("cluster table: placements that are in use keep their matches when the others go") {
    SurveyRig rig;
    rig.set_node("node-a", {{"zone", "1"}});
    const auto selects = [](int zone) {
        json pod = wire::deployment_pod("job", "x");
        pod["spec"]["nodeSelector"] = {{"zone", std::to_string(zone)}};
        return wire::parse_pod(pod.dump()).value().placement;
    };
    ClusterTable& table = rig.table;
    const auto survey = [&](int first, int last) {
        table.begin_survey();
        for (int zone = last; zone >= first; --zone) static_cast<void>(table.position_of(selects(zone)));
        table.match_placements();
    };
    const std::vector<bool>& refuses = table.nodes().at("node-a").refuses;
    survey(0, 2999);
    table.begin_survey();
    CHECK(refuses.size() == 3000);
    for (const int zone : {1, 2}) static_cast<void>(table.position_of(selects(zone)));
    table.begin_survey();
    REQUIRE(refuses.size() == 2);
    CHECK_FALSE(refuses.at(table.position_of(selects(1))));
    CHECK(refuses.at(table.position_of(selects(2))));
}

TEST_CASE("node survey: no order waits for a pod that is past its grace period") {
    SurveyRig rig;
    json job = wire::deployment_pod("job", "a", 5);
    job["metadata"]["deletionTimestamp"] = "1970-01-01T00:01:40Z";
    rig.table.set_pod("ml/job", wire::parse_pod(job.dump()), {});
    rig.workloads.front().ask = NodeAsk{Replicas{13}, Replicas{13}};
    CHECK(rig.survey(100.0).terms_of(0).room == Replicas{11});
    CHECK_FALSE(rig.survey(200.0).terms_of(0).room);
}

}  // namespace dynaplan::cluster::node_survey_test
