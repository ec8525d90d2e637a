// What the pods of a multinode component add to its inventory, on a scripted API server.
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "connector/kube/kube_fleet.hpp"
#include "net/kube/kube_host.hpp"

namespace dynaplan::connector {
namespace {

using net::testing::KubeHost;

// 3 groups, of which only the first serves.
constexpr const char* graph_of_groups = R"({"metadata":{"name":"g"},
    "spec":{"components":[{"name":"Dec","type":"decode","replicas":3,"multinode":{"nodeCount":2}}]},
    "status":{"components":{"Dec":{"componentKind":"LeaderWorkerSet","readyReplicas":1}}}})";
constexpr const char* pods_of_groups = R"({"items":[{
    "metadata":{"labels":{"leaderworkerset.sigs.k8s.io/group-index":"0"}},
    "status":{"conditions":[{"type":"Ready","status":"True"}]}}]})";

TEST_CASE("pod checks: a change of the removal order alone is told") {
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
    std::vector<std::int64_t> told;
    KubeFleet::Callbacks callbacks;
    callbacks.on_inventory = [&told](const InventoryRead& read) {
        told.push_back(read.unready_removed_first.value_or(Replicas{-1}).count());
    };
    callbacks.on_remark = [](const std::string&) {};
    KubeFleet fleet{loop, *client, std::move(options), std::move(callbacks)};

    fleet.read([](const auto&) {});
    REQUIRE(net::testing::run_until(loop, [&] { return told.size() == 2; }));
    CHECK(told == std::vector<std::int64_t>{0, 2});

    pods_status = 403;
    fleet.read([](const auto&) {});
    REQUIRE(net::testing::run_until(loop, [&] { return told.size() == 4; }));
    CHECK(told.back() == 0);
}

}  // namespace
}  // namespace dynaplan::connector
