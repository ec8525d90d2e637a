// How the fleet follows workloads and their pods, on a scripted API server.
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "connector/kube/kube_fleet.hpp"
#include "net/kube/kube_host.hpp"
#include "support/pod_lists.hpp"

namespace dynaplan::connector::model_watch_test {
namespace {

using net::testing::KubeHost;

// 3 groups, of which only the first serves.
constexpr const char* graph_of_groups = R"({"metadata":{"name":"g"},
    "spec":{"components":[{"name":"Dec","type":"decode","replicas":3,"multinode":{"nodeCount":2}}]},
    "status":{"components":{"Dec":{"componentKind":"LeaderWorkerSet","readyReplicas":1}}}})";
constexpr const char* pods_of_groups = R"({"items":[{
    "metadata":{"name":"g-0","labels":{"leaderworkerset.sigs.k8s.io/group-index":"0"}},
    "status":{"conditions":[{"type":"Ready","status":"True"}]}}]})";

TEST_CASE("model watch: a change of the removal order alone is told") {
    boost::asio::io_context loop;
    unsigned pods_status = 200;
    KubeHost host{loop, [&](const KubeHost::Request& request) -> KubeHost::Answer {
                      if (request.target.find("/pods?") == std::string::npos) return {200, graph_of_groups};
                      CHECK(request.target.find("Pending") == std::string::npos);
                      return {pods_status, pods_of_groups};
                  }};
    auto client = net::KubeClient::create(loop, {.server = host.url()}, net::testing::quick());
    KubeFleetOptions options;
    options.graph = {"v1beta1", "ns", "g"};
    options.named_pools = {{Role::decode, "spot", "Dec"}};
    options.pods.enabled = true;
    options.poll_every = std::chrono::milliseconds{5};
    std::vector<std::int64_t> told;
    KubeFleet::Callbacks callbacks;
    callbacks.on_inventory = [&told](const InventoryRead& read) {
        told.push_back(read.unready_removed_first.value_or(Replicas{-1}).count());
    };
    callbacks.on_remark = [](const std::string&) {};
    KubeFleet fleet{loop, *client, std::move(options), std::move(callbacks)};

    fleet.read([](const auto&) {});
    REQUIRE(net::testing::run_until(loop, [&] { return told.size() == 1; }));
    CHECK(told.back() == 2);

    pods_status = 403;
    REQUIRE(net::testing::run_until(loop, [&] { return told.size() == 2; }));
    CHECK(told.back() == 0);
}

// The Deployment chat with one pod.
struct WatchRig {
    explicit WatchRig(bool may_watch) : may_watch{may_watch} {
        KubeFleetOptions options;
        options.graph = {"", "ns", "chat"};
        options.pools.needed = {false, true};
        options.workloads.names = {{Role::decode, "deployment/chat"}};
        options.pods.enabled = true;
        options.poll_every = std::chrono::milliseconds{5};
        fleet.emplace(loop, client, std::move(options),
                      KubeFleet::Callbacks{[this](const InventoryRead& read) { told.push_back(read); },
                                           {},
                                           [this](const std::string& remark) { remarks.push_back(remark); }});
        fleet->start();
        until([this] { return held() == 1 && host.count("watch=1") >= 2; });
    }
    [[nodiscard]] KubeHost::Answer answer(const std::string& target) const {
        const auto has = [&target](const char* part) { return target.find(part) != std::string::npos; };
        if (has("watch=1")) return may_watch ? KubeHost::Answer{.watch = true} : KubeHost::Answer{403, "{}"};
        if (has("limit="))
            return {200, nlohmann::json{{"metadata", {{"resourceVersion", "1"}}},
                                        {"items", has("/pods?") ? pods : decltype(pods){}}}
                             .dump()};
        if (target == "/apis") return {200, R"({"groups":[{"name":"apps","versions":[{"version":"v1"}]}]})"};
        if (!has("/namespaces/"))
            return {
                200,
                has("apps")
                    ? R"({"groupVersion":"apps/v1","resources":[{"name":"deployments","kind":"Deployment","namespaced":true},{"name":"deployments/scale"}]})"
                    : "{}"};
        if (hangs) return {.silent = true};
        if (deleted) return {404, R"({"message":"deployments.apps \"chat\" not found"})"};
        return {
            200,
            R"({"kind":"Scale","metadata":{"name":"chat"},"spec":{"replicas":1},"status":{"selector":"app=chat","replicas":1,"updatedReplicas":1,"readyReplicas":1}})"};
    }
    void until(const std::function<bool()>& test) { REQUIRE(net::testing::run_until(loop, test)); }
    void polls(std::size_t count) {
        until([this, end = told.size() + count] { return told.size() >= end; });
    }
    void send(const char* resource, const char* type, const nlohmann::json& object) {
        for (const auto& watch : host.watches) {
            if (watch_targets.at(static_cast<std::size_t>(&watch - host.watches.data())).find(resource) !=
                std::string::npos)
                watch->send(nlohmann::json{{"type", type}, {"object", object}}.dump() + '\n');
        }
    }
    [[nodiscard]] std::int64_t held() const {
        return fleet ? fleet->holding(Role::decode, "").value_or(cluster::Holding{}).gpus.count() : 0;
    }

    bool may_watch;
    bool deleted = false;
    bool hangs = false;  // a read of the workload
    std::vector<nlohmann::json> pods = std::vector(1, wire::deployment_pod("chat", "a"));
    std::vector<std::string> watch_targets;
    boost::asio::io_context loop;
    KubeHost host{loop, [this](const KubeHost::Request& request) {
                      KubeHost::Answer given = answer(request.target);
                      hangs = hangs || request.method == "PATCH";
                      if (given.watch) watch_targets.push_back(request.target);
                      return given;
                  }};
    net::KubeClient client = *net::KubeClient::create(loop, {.server = host.url()}, net::testing::quick());
    std::vector<InventoryRead> told;
    std::vector<std::string> remarks;
    std::optional<KubeFleet> fleet;
};

TEST_CASE("model watch: while nothing changes, the inventory is told without a request") {
    WatchRig rig{true};
    CHECK(rig.host.count("&resourceVersion=0") == rig.host.count("limit="));  // from the server's cache
    rig.polls(50);
    const std::size_t requests = rig.host.requests.size();
    rig.polls(50);
    rig.send("/pods", "ADDED", wire::deployment_pod("chat", "b", 2));
    rig.until([&] { return rig.held() == 3; });
    CHECK(rig.host.requests.size() == requests);
    CHECK(rig.remarks.empty());
}

TEST_CASE("model watch: a removed replica holds its GPUs until the workload has been read again") {
    WatchRig rig{false};
    port::FleetOrder order;
    order.targets = {{Role::decode, Replicas{0}, {}}};
    bool applied = false;
    rig.fleet->apply(order, [&applied](const port::FleetOutcome&) { applied = true; });
    rig.until([&applied] { return applied; });
    rig.pods.clear();
    rig.until([&rig] { return rig.held() == 0; });
    CHECK(rig.told.back().terminating == Replicas{1});
}

TEST_CASE("model watch: a deleted workload is missing until it returns") {
    WatchRig rig{true};
    const nlohmann::json deployment{{"metadata", {{"name", "chat"}}}};
    rig.deleted = true;
    rig.send("/deployments", "DELETED", deployment);
    rig.until([&] { return rig.told.back().missing; });
    CHECK(rig.held() == 1);
    rig.send("/pods", "DELETED", rig.pods.front());
    rig.until([&] { return rig.held() == 0; });
    REQUIRE(rig.remarks.size() == 1);
    CHECK(rig.remarks.front().starts_with("deployment/chat is missing"));
    rig.deleted = false;
    rig.send("/deployments", "ADDED", deployment);
    rig.until([&] { return !rig.told.back().missing; });
}

TEST_CASE(
    "model watch: pods are listed again after an expired watch, or at each poll without the right to watch") {
    for (const bool may_watch : {true, false}) {
        WatchRig rig{may_watch};
        rig.pods.push_back(wire::deployment_pod("chat", "b"));
        rig.send("/pods", "ERROR", {{"code", 410}, {"message", "too old resource version"}});
        rig.until([&] { return rig.held() == 2; });
        rig.polls(20);
        REQUIRE(rig.remarks.size() == 1);
        CHECK(rig.remarks.front().find(may_watch ? "has expired" : "allow watch on pods") !=
              std::string::npos);
    }
}

}  // namespace
}  // namespace dynaplan::connector::model_watch_test
