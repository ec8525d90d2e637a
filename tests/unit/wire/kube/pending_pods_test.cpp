#include "wire/kube/pending_pods.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

namespace dynaplan::wire {
namespace {

nlohmann::json waiting_pod(const std::string& uid, const std::string& reason = "Unschedulable") {
    return {
        {"metadata", {{"uid", uid}}},
        {"status", {{"conditions", {{{"type", "PodScheduled"}, {"status", "False"}, {"reason", reason}}}}}}};
}

struct PendingRig {
    PendingRig() { pool.replicas = 5; }
    std::int64_t at(double seconds, const std::vector<nlohmann::json>& items) {
        pods.update(nlohmann::json{{"items", items}}.dump(), at_seconds(seconds), Seconds{60.0});
        return pods.unschedulable(pool).count();
    }
    PendingPods pods;
    GraphPool pool;
};

TEST_CASE("pending pods: all count once one has waited for the grace time") {
    PendingRig rig;
    CHECK(rig.at(0, {waiting_pod("a")}) == 0);
    CHECK(rig.at(59, {waiting_pod("a"), waiting_pod("b")}) == 0);
    CHECK(rig.at(60, {waiting_pod("a"), waiting_pod("b")}) == 2);
    CHECK(rig.at(61, {waiting_pod("b")}) == 0);  // a node has come
    CHECK(rig.at(119, {waiting_pod("b")}) == 1);
    CHECK(rig.at(120, {}) == 0);
}

TEST_CASE("pending pods: gated, nominated and terminating pods do not count") {
    nlohmann::json nominated = waiting_pod("b");
    nominated["status"]["nominatedNodeName"] = "node";
    nlohmann::json terminating = waiting_pod("c");
    terminating["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    PendingRig rig;
    for (const double seconds : {0.0, 600.0})
        CHECK(rig.at(seconds, {waiting_pod("a", "SchedulingGated"), nominated, terminating, 7}) == 0);
}

TEST_CASE("pending pods: the count is of missing replicas") {
    PendingRig rig;
    const std::vector<nlohmann::json> three{waiting_pod("a"), waiting_pod("b"), waiting_pod("c")};
    rig.at(0, three);
    rig.pool.nodes = 2;
    CHECK(rig.at(60, three) == 2);
    rig.pool.serving = 4;
    CHECK(rig.at(61, three) == 1);
    rig.pool.serving = 6;
    CHECK(rig.at(62, three) == 0);
}

}  // namespace
}  // namespace dynaplan::wire
