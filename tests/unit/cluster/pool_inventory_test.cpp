#include "cluster/pool_inventory.hpp"

#include <doctest/doctest.h>

#include "cluster/deletion_cost.hpp"
#include "support/pod_lists.hpp"

namespace dynaplan::cluster::pool_inventory_test {
namespace {

using nlohmann::json;

// The Deployment chat, with 4 ready replicas of 1 GPU.
struct InventoryRig {
    InventoryRig() {
        pool.name = "deployment/chat";
        pool.component_kind = "Deployment";
        pool.scale.emplace();
        pool.gpus = "1";
        pool.replicas = pool.serving = pool.updated = pool.present = 4;
        for (const char* suffix : {"a", "b", "c", "d"}) pods.push_back(wire::deployment_pod("chat", suffix));
    }
    [[nodiscard]] std::vector<wire::Pod> parsed() const {
        return wire::parse_pods(json{{"items", pods}}.dump());
    }
    InventoryRead read() {
        return inventory.update({graph, found ? &pool : nullptr, found,
                                 listed ? std::optional{parsed()} : std::nullopt, claims, nodes,
                                 Seconds{60.0}, now, now});
    }
    std::int64_t held() {
        read();
        return inventory.holding().value_or(Holding{0.0, Gpus{-1}}).gpus.count();
    }
    std::string warnings() {
        read();
        std::string text;
        for (const wire::Obstacle& warning : inventory.warnings()) text += warning.text();
        return text;
    }

    wire::WorkerGraph graph;
    wire::GraphPool pool;
    std::vector<json> pods;
    wire::ResourceClaims claims;
    wire::NodeNotices nodes;
    bool found = true;
    bool listed = true;
    TimePoint now = at_seconds(1000);
    PoolInventory inventory{{.role = Role::decode, .grace = Seconds{300.0}}};
};

TEST_CASE("pod table: a pod holds its GPUs from the time it has a node until it is gone") {
    InventoryRig rig;
    rig.pods[0] = wire::deployment_pod("chat", "a", 1, false);
    rig.pods[0]["status"]["containerStatuses"][0]["state"]["waiting"]["reason"] = "CrashLoopBackOff";
    rig.pods[1]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    CHECK(rig.held() == 4);
    CHECK(rig.read().ready == Replicas{2});
    rig.pods.push_back(wire::deployment_pod("chat", "e", 1, false));
    rig.pods.back()["spec"].erase("nodeName");
    CHECK(rig.held() == 4);
    CHECK(rig.read().terminating == Replicas{1});
    rig.pods[1]["status"]["phase"] = "Failed";
    CHECK(rig.held() == 3);
}

TEST_CASE("pod table: the type of GPU comes from the template, the node selector or the affinity") {
    InventoryRig rig;
    rig.pods[0]["spec"]["nodeSelector"] = {{"cloud.google.com/gke-accelerator", "nvidia-l4"},
                                           {"node.kubernetes.io/instance-type", "g2"}};
    rig.read();
    CHECK(rig.inventory.gpu_types().next == "nvidia-l4");
    for (const std::size_t i : {1U, 2U}) {
        rig.pods[i]["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
                ["nodeSelectorTerms"][0]["matchExpressions"][0] = {{"key", "nvidia.com/gpu.product"},
                                                                   {"operator", i == 1 ? "In" : "NotIn"},
                                                                   {"values", {"A100", "H100"}}};
    }
    rig.pool.gpu_type = "H200";
    rig.read();
    CHECK(rig.inventory.gpu_types().next == "H200");
    CHECK((rig.inventory.gpu_types().held ==
           std::map<std::string, Gpus>{{"nvidia-l4", Gpus{1}}, {"A100|H100", Gpus{1}}}));
}

TEST_CASE("pod table: the type of a claim is kept while there are no pods") {
    const std::string product = "device.attributes['gpu.nvidia.com'].productName";
    for (const auto& [expression, type] : std::map<std::string, std::string>{
             {product + " == 'NVIDIA H100' && device.driver == 'x'", "NVIDIA H100"},
             {product + R"( in ["L4", "T4"])", "L4|T4"},
             {product + " != 'L4'", "gpu-large"},
             {product + " == 'L4", "gpu-large"}}) {
        json claim;
        json& request = claim["spec"]["devices"]["requests"][0]["exactly"];
        request["deviceClassName"] = "gpu-large";
        request["selectors"][0]["cel"]["expression"] = expression;
        InventoryRig rig;
        rig.claims["gpus"] = wire::parse_resource_claim(claim.dump());
        rig.pods[0]["spec"]["resourceClaims"][0]["resourceClaimName"] = "gpus";
        rig.read();
        rig.pods.clear();
        rig.read();
        CHECK(rig.inventory.gpu_types().next == type);
    }
}

TEST_CASE("pod table: a running pod holds its GPUs, even if its node is not named") {
    InventoryRig rig;
    for (json& pod : rig.pods) {
        pod["spec"].erase("nodeName");
        pod["status"]["phase"] = "Running";
    }
    rig.pods[0]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    rig.pool.replicas = rig.pool.serving = 3;
    CHECK(rig.held() == 4);
    CHECK(rig.read().terminating == Replicas{1});
}

TEST_CASE("pod table: in an update, each replica counts with its own GPUs") {
    InventoryRig rig;
    CHECK(!rig.read().expected_gpus);
    rig.pool.gpus = "2";
    rig.pool.has_old_replicas = true;
    rig.pods.push_back(wire::deployment_pod("chat", "e", 2, false));
    CHECK(rig.held() == 6);
    CHECK(rig.read().gpus == Gpus{2});
    CHECK(rig.read().expected_gpus == Gpus{4});
    CHECK(rig.read().terminating == Replicas{1});
    rig.pods.back() = wire::deployment_pod("chat", "e", 2);
    rig.pods[0]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    CHECK(rig.read().expected_gpus == Gpus{5});
    CHECK(rig.read().terminating_gpus == Gpus{1});
}

TEST_CASE("pod table: pods that wait to be replaced do not count twice") {
    InventoryRig rig;
    for (json& pod : rig.pods) pod["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    CHECK(rig.read().terminating == Replicas{0});
    rig.pool.replicas = 1;
    CHECK(rig.read().terminating == Replicas{3});
}

TEST_CASE("pod table: replicas that only the status shows to terminate hold their GPUs, for a while") {
    InventoryRig rig;
    rig.pool.replicas = rig.pool.serving = rig.pool.terminating = 2;
    CHECK(rig.read().terminating == Replicas{2});
    rig.pods[3]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    CHECK(rig.read().terminating == Replicas{2});
    rig.pods.resize(2);
    CHECK(rig.read().terminating == Replicas{2});
    rig.now += Seconds{20.0};
    CHECK(rig.read().terminating == Replicas{2});
    SUBCASE("the status follows") { rig.pool.terminating = 0; }
    SUBCASE("the status is old") { rig.now += Seconds{20.0}; }
    CHECK(rig.read().terminating == Replicas{0});
}

TEST_CASE("pod table: a pod that terminates on a lost node holds no budget") {
    InventoryRig rig;
    rig.pods[0]["metadata"]["deletionTimestamp"] = "1970-01-01T00:16:40Z";
    rig.pool.replicas = rig.pool.serving = 3;
    rig.pool.terminating = 1;
    CHECK(rig.read().terminating == Replicas{1});
    rig.pods[0]["status"]["conditions"] =
        json::parse(R"([{"type":"Ready","status":"False"},{"type":"ContainersReady","status":"True"}])");
    CHECK(rig.read().terminating == Replicas{0});
}

TEST_CASE("pod table: a pod that terminates past its grace period is named, and holds no budget") {
    InventoryRig rig;
    rig.pods[0]["metadata"]["deletionTimestamp"] = "1970-01-01T00:16:40Z";
    rig.pool.replicas = rig.pool.serving = 3;
    rig.pool.terminating = 1;
    rig.now += Seconds{30.0};
    CHECK(rig.read().terminating == Replicas{1});
    CHECK(rig.warnings().empty());
    rig.now += Seconds{60.0};
    CHECK(rig.read().terminating == Replicas{0});
    CHECK(rig.held() == 4);
    CHECK(
        rig.warnings().find("1 pod terminating past the grace period, such as chat-5d8f-a on node node-a") !=
        std::string::npos);
}

TEST_CASE(
    "pod table: a notice lasts until its replacement has been ready for a lifetime, and does not return") {
    InventoryRig rig;
    const auto disrupted_after = [&rig](double seconds, std::int64_t serving, std::int64_t replicas) {
        rig.now += Seconds{seconds};
        rig.pool.serving = rig.pool.updated = serving;
        rig.pool.replicas = replicas;
        return rig.read().disrupted.count();
    };
    rig.nodes["node-a"].push_back({.text = "is cordoned", .since = rig.now});
    CHECK(disrupted_after(1.0, 4, 4) == 1);
    for (int step = 0; step < 20; ++step) CHECK(disrupted_after(10.0, 4, 5) == 1);
    rig.pods.push_back(wire::deployment_pod("chat", "e"));
    CHECK(disrupted_after(50.0, 5, 5) == 1);
    CHECK(disrupted_after(20.0, 5, 5) == 0);
    CHECK(disrupted_after(10.0, 5, 6) == 0);
}

TEST_CASE("pod table: the pods of other workloads are named, and not counted") {
    InventoryRig rig;
    rig.pods.push_back(wire::deployment_pod("chat-canary", "e"));
    rig.pods.push_back(wire::deployment_pod("chat", "debug"));
    rig.pods.back()["metadata"].erase("ownerReferences");
    CHECK(rig.held() == 4);
    CHECK(
        rig.warnings().starts_with("ForeignPods: the selector of deployment/chat also matches 2 pods of "
                                   "other workloads, such as chat-canary-5d8f-e"));
}

TEST_CASE("pod table: a missing workload wants nothing, and holds what its pods do") {
    InventoryRig rig;
    rig.read();
    rig.found = false;
    rig.pods.resize(3);
    CHECK(rig.read().missing);
    CHECK(rig.read().expected == Replicas{0});
    CHECK(rig.read().terminating == Replicas{3});
    rig.pods.clear();
    CHECK(rig.held() == 0);
    rig.found = true;
    CHECK(!rig.read().missing);
}

TEST_CASE("pod table: the status stands in for pods that are unknown") {
    InventoryRig rig;
    SUBCASE("they cannot be listed") { rig.listed = false; }
    SUBCASE("the selector misses them") { rig.pods.clear(); }
    CHECK(rig.read().ready == Replicas{4});
    CHECK(!rig.inventory.holding());
}

TEST_CASE("pod table: GPUs are requested as the scheduler counts them") {
    json pod = wire::deployment_pod("chat", "a", 2);
    const auto gpus = [&pod] { return wire::parse_pod(pod.dump()).value_or(wire::Pod{}).gpus.count(); };
    pod["spec"]["initContainers"][0]["resources"]["requests"]["amd.com/gpu"] = 2;
    CHECK(gpus() == 2);
    pod["spec"]["initContainers"][0]["restartPolicy"] = "Always";
    CHECK(gpus() == 4);
}

TEST_CASE("pod table: a group holds the GPUs of those of its pods that have a node") {
    InventoryRig rig;
    rig.pool.name = "leaderworkerset/chat";
    rig.pool.component_kind = "LeaderWorkerSet";
    rig.pool.nodes = rig.pool.replicas = 2;
    for (std::size_t i = 0; i < rig.pods.size(); ++i) {
        rig.pods[i]["metadata"]["labels"] = {
            {"leaderworkerset.sigs.k8s.io/name", "chat"},
            {"leaderworkerset.sigs.k8s.io/group-index", std::to_string(i / 2)}};
    }
    CHECK(rig.read().ready == Replicas{2});
    rig.pods[3]["spec"].erase("nodeName");
    rig.pods[3].erase("status");
    CHECK(rig.read().ready == Replicas{1});
    CHECK(rig.held() == 3);
    CHECK(!rig.read().expected_gpus);
}

TEST_CASE("resource claims: only devices that are GPUs count") {
    const wire::ResourceClaim allocated =
        wire::parse_resource_claim(R"({"status":{"allocation":{"devices":{"results":[
        {"driver":"gpu.nvidia.com"},{"driver":"gpu.nvidia.com"},{"driver":"compute-domain.nvidia.com"},
        {"driver":"gpu.nvidia.com","adminAccess":true}]}}}})");
    CHECK(allocated.allocated);
    CHECK(allocated.gpus == Gpus{2});
    const wire::ResourceClaim pending = wire::parse_resource_claim(R"({"spec":{"devices":{"requests":[
        {"exactly":{"deviceClassName":"gpu.amd.com","count":4}},{"exactly":{"deviceClassName":"dra.net"}},
        {"firstAvailable":[{"deviceClassName":"mig.nvidia.com"},{"deviceClassName":"gpu.nvidia.com"}]}]}}})");
    CHECK(!pending.allocated);
    CHECK(pending.gpus == Gpus{5});
}

TEST_CASE("pod table: claims give a pod its GPUs, and a shared one counts once") {
    InventoryRig rig;
    rig.pool.gpus.reset();
    for (std::size_t i = 0; i < rig.pods.size(); ++i) {
        const std::string name = "claim-" + std::to_string(i);
        rig.pods[i]["spec"].erase("containers");
        rig.pods[i]["status"]["resourceClaimStatuses"][0]["resourceClaimName"] = name;
        rig.claims[name] = {Gpus{2}, true};
    }
    CHECK(rig.held() == 8);
    CHECK(rig.read().gpus == Gpus{2});
    SUBCASE("shared") {
        for (json& pod : rig.pods) pod["status"]["resourceClaimStatuses"][0]["resourceClaimName"] = "claim-0";
        CHECK(rig.held() == 2);
    }
    SUBCASE("not allocated") {
        rig.claims["claim-3"].allocated = false;
        CHECK(rig.warnings().empty());
        rig.now += Seconds{10.0};
        CHECK(rig.warnings().starts_with("ClaimPending: the ResourceClaim claim-3"));
    }
}

TEST_CASE("pod table: a new pod that crashes beside the old ones is reported") {
    InventoryRig rig;
    rig.pool.has_old_replicas = true;
    rig.pods.push_back(wire::deployment_pod("chat", "e", 1, false));
    rig.pods.back()["status"]["containerStatuses"][0]["state"]["waiting"]["reason"] = "CrashLoopBackOff";
    CHECK(
        rig.warnings().starts_with("PodFails: pod chat-5d8f-e of deployment/chat fails (CrashLoopBackOff)"));
    rig.now += Seconds{300.0};
    CHECK(rig.warnings().starts_with("UpdateStalled: the update of deployment/chat does not advance (Crash"));
    CHECK(rig.read().unschedulable == Replicas{0});
}

TEST_CASE("pod table: a first crash is named at once, and a pod that only starts is not") {
    InventoryRig rig;
    rig.pods[0] = wire::deployment_pod("chat", "a", 1, false);
    json& container = rig.pods[0]["status"]["containerStatuses"][0];
    container = {{"started", false}, {"state", {{"running", json::object()}}}};
    CHECK(rig.warnings().empty());
    container["lastState"]["terminated"] = {{"reason", "OOMKilled"}, {"exitCode", 137}};
    CHECK(rig.warnings().find("(OOMKilled: a container has exited with code 137)") != std::string::npos);
    CHECK(rig.read().unschedulable == Replicas{0});
    container["ready"] = true;
    CHECK(rig.warnings().empty());
}

TEST_CASE("pod table: claims that give no known accelerator are reported, until it is added") {
    const std::string claim = R"({"spec": {"devices": {"requests": [
        {"name": "chips", "exactly": {"deviceClassName": "big-chip", "count": 2}}]}},
        "status": {"allocation": {"devices": {"results": [
        {"request": "chips", "driver": "chips.example.com"}, {"request": "chips", "driver": "chips.example.com"}]}}}})";
    InventoryRig rig;
    rig.pool.gpus.reset();
    rig.pods.resize(1);
    rig.pool.replicas = rig.pool.serving = rig.pool.updated = rig.pool.present = 1;
    rig.pods[0]["spec"].erase("containers");
    rig.pods[0]["spec"]["resourceClaims"][0]["resourceClaimName"] = "chips";
    rig.claims["chips"] = wire::parse_resource_claim(claim);
    CHECK(rig.warnings().starts_with("ClaimsWithoutGpus: the claims of pod chat-5d8f-a"));
    for (const char* name : {"big-chip", "chips.example.com"}) {
        rig.claims["chips"] = wire::parse_resource_claim(claim, {name});
        CHECK(rig.held() == 2);
        CHECK(rig.warnings().empty());
    }
}

TEST_CASE("pod table: a vendor's name is no type of GPU") {
    const auto type_of = [](const json& selector) {
        return wire::parse_pod(json{{"spec", {{"nodeSelector", selector}}}}.dump())
            .value_or(wire::Pod{})
            .gpu_type;
    };
    CHECK(type_of({{"accelerator", "nvidia"}}).empty());
    CHECK(type_of({{"accelerator", "nvidia"}, {"karpenter.azure.com/sku-gpu-name", "H100"}}) == "H100");
    CHECK(type_of({{"kubernetes.azure.com/accelerator", "nvidia"},
                   {"node.kubernetes.io/instance-type", "Standard_NC40ads_H100_v5"}}) ==
          "Standard_NC40ads_H100_v5");
}

TEST_CASE("pod table: a cordon that lasts orders no replacements, and is reported") {
    InventoryRig rig;
    rig.nodes["node-a"] = {{"is cordoned", rig.now}};
    CHECK(rig.read().disrupted == Replicas{1});
    rig.now += Seconds{60.0};
    CHECK(rig.read().disrupted == Replicas{0});
    CHECK(rig.inventory.expired_notices() == Replicas{1});
    CHECK(rig.warnings().find("node node-a is cordoned") != std::string::npos);
}

TEST_CASE("deletion costs: a pod on a node with a notice goes before the least loaded one") {
    InventoryRig rig;
    rig.nodes["node-c"] = {{"is cordoned", TimePoint{}}};
    std::string costs;
    for (const wire::KubeCall& patch : plan_deletion_costs("ns", rig.parsed(), rig.nodes, {"chat-5d8f-a"}))
        costs +=
            patch.path.back() +
            json::parse(patch.body)["metadata"]["annotations"][wire::deletion_cost_key].get<std::string>() +
            ' ';
    CHECK(costs == "a-1 c-2 ");
}

}  // namespace
}  // namespace dynaplan::cluster::pool_inventory_test
