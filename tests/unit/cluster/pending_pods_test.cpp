#include "cluster/pending_pods.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "support/pod_lists.hpp"

namespace dynaplan::cluster::pending_pods_test {
namespace {

nlohmann::json waiting_pod(const std::string& uid, const std::string& reason = "Unschedulable") {
    return {
        {"metadata", {{"uid", uid}}},
        {"status", {{"conditions", {{{"type", "PodScheduled"}, {"status", "False"}, {"reason", reason}}}}}}};
}

nlohmann::json pod_with_container(const nlohmann::json& status, const char* list = "containerStatuses") {
    return {{"metadata", {{"uid", "a"}}}, {"status", {{list, {status}}}}};
}

nlohmann::json waiting_container(const char* reason) {
    return {{"state", {{"waiting", {{"reason", reason}}}}}};
}

struct PendingRig {
    PendingRig() { pool.replicas = 5; }
    std::int64_t at(double seconds, const std::vector<nlohmann::json>& items) {
        pods.update(wire::parse_pods(nlohmann::json{{"items", items}}.dump()), at_seconds(seconds),
                    Seconds{60.0});
        return pods.unschedulable(pool).count();
    }
    PendingPods pods;
    wire::GraphPool pool;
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

TEST_CASE("pending pods: nominated, terminating and failed pods do not count") {
    nlohmann::json nominated = waiting_pod("b");
    nominated["status"]["nominatedNodeName"] = "node";
    nlohmann::json terminating = waiting_pod("c");
    terminating["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    nlohmann::json failed = waiting_pod("a");
    failed["status"]["phase"] = "Failed";
    PendingRig rig;
    for (const double seconds : {0.0, 600.0})
        CHECK(rig.at(seconds, {failed, nominated, terminating, 7}) == 0);
}

TEST_CASE("pending pods: a gate, an image and a crash count after the grace time, and are named") {
    const std::vector<std::pair<nlohmann::json, std::string>> cases{
        {waiting_pod("a", "SchedulingGated"), "SchedulingGated"},
        {pod_with_container(waiting_container("ImagePullBackOff")), "ImagePullBackOff"},
        {pod_with_container(waiting_container("CrashLoopBackOff"), "initContainerStatuses"),
         "CrashLoopBackOff"},
        {pod_with_container({{"restartCount", 2}, {"ready", false}}), "CrashLoopBackOff"},
        {pod_with_container({{"restartCount", 2}, {"ready", true}}), ""},
        {pod_with_container({{"restartCount", 1}, {"ready", false}}), ""},
        {pod_with_container(waiting_container("ContainerCreating")), ""}};
    for (const auto& [pod, reason] : cases) {
        PendingRig rig;
        CHECK(rig.at(0, {pod}) == 0);
        CHECK(rig.at(60, {pod}) == (reason.empty() ? 0 : 1));
        CHECK(rig.pods.obstacle().value_or(wire::Obstacle{}).reason == reason);
    }
}

TEST_CASE("pending pods: without a grace time, a gate or a missing pod must still last for a moment") {
    PendingRig rig;
    rig.pool.creation_failure = "no pod is created";
    const std::string gated = nlohmann::json{{"items", {waiting_pod("a", "SchedulingGated")}}}.dump();
    for (const double seconds : {0.0, 2.0, 3.0}) {
        rig.pods.update(wire::parse_pods(gated), at_seconds(seconds), Seconds{0.0});
        rig.pods.update(rig.pool, at_seconds(seconds), Seconds{0.0});
        CHECK(rig.pods.unschedulable(rig.pool) == Replicas{seconds < 3.0 ? 0 : 5});
    }
}

TEST_CASE("pending pods: a LeaderWorkerSet counts the groups in which any pod waits") {
    PendingRig rig;
    rig.pool.scale.emplace();
    rig.pool.pod_selector = "leaderworkerset.sigs.k8s.io/name=a,leaderworkerset.sigs.k8s.io/worker-index=0";
    CHECK(pod_selector_of({}, rig.pool) == "leaderworkerset.sigs.k8s.io/name=a");
    std::vector pods{waiting_pod("a"), waiting_pod("b"), waiting_pod("c")};
    for (nlohmann::json& pod : pods)
        pod["metadata"]["labels"]["leaderworkerset.sigs.k8s.io/group-index"] =
            &pod == pods.data() ? "3" : "4";
    rig.at(0, pods);
    CHECK(rig.at(60, pods) == 2);
}

TEST_CASE("pending pods: a group that lacks a worker has an obstacle, unless it waits for its leader") {
    wire::GraphPool pool;
    const auto marked = [&pool](std::size_t count, bool ready) {
        wire::Pod member;
        member.group = "set/1";
        member.group_size = 3;
        member.ready = ready;
        std::vector pods(count, member);
        mark_incomplete_groups(pool, pods);
        return pods.front().obstacle.value_or(wire::Obstacle{}).text();
    };
    CHECK(marked(2, false).starts_with("FailedCreate: its group has 2 of 3 pods"));
    CHECK(marked(3, false).empty());
    pool.leader_first = true;
    CHECK(marked(1, false).empty());
    CHECK(!marked(1, true).empty());
}

TEST_CASE("pending pods: pods that are not created count sooner than the grace time, until they are") {
    PendingRig rig;
    rig.pool.present = rig.pool.serving = 2;
    rig.pool.creation_failure = "exceeded quota";
    const auto at = [&](double seconds) {
        rig.pods.update(rig.pool, at_seconds(seconds), Seconds{60.0});
        return rig.pods.unschedulable(rig.pool).count();
    };
    CHECK(at(0) == 0);
    CHECK(at(19) == 0);
    CHECK(at(20) == 3);
    rig.pool.creation_failure.reset();
    CHECK(at(61) == 0);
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
    rig.pool.serving_known = false;
    CHECK(rig.at(63, three) == 2);
}

}  // namespace
}  // namespace dynaplan::cluster::pending_pods_test
