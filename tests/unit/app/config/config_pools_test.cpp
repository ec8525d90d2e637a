#include "app/config/config_pools.hpp"

#include <doctest/doctest.h>

#include "app/config/config_deployments.hpp"
#include "app/config/config_describe.hpp"
#include "config_test_files.hpp"

namespace config_pools_test {

using namespace dynaplan;
using namespace dynaplan::app;

namespace {

std::string problem_text(const LoadedConfig& loaded) {
    std::string text;
    for (const std::string& line : loaded.problems) text += line + "\n";
    return text;
}

LoadedConfig load_pools(const std::string& pools, std::vector<Override> flags = {}) {
    const TestFolder folder;
    const std::string file = folder.write("p.yaml", "mode: agg\npools:\n" + pools);
    LoadedConfig loaded = load_config({.config = file, .overrides = std::move(flags)});
    for (std::string& line : loaded.problems) {
        if (line.starts_with(file)) line.erase(0, file.size() + 1);
    }
    return loaded;
}

void check_pool_problem(const std::string& pools, const std::string& problem) {
    const LoadedConfig loaded = load_pools(pools);
    INFO(problem_text(loaded));
    CHECK(loaded.problems.size() == 1);
    CHECK(problem_text(loaded).starts_with(problem));
}

}  // namespace

TEST_CASE("pools: an entry gives the planner's settings and the place of the replicas") {
    const auto loaded = load_pools(R"(
  - {name: 123, price: 2, max_replicas: 6, workload: deployment/a, scrape: {targets: [{service: a}]}}
  - {name: true, role: agg, price: 1.3, workload: deployment/b, capabilities: {max_num_seqs: 8}}
  - {name: a.b, price: 7, gpus: 2, workload: sts/b, scrape.targets: ["http://b:8000"]}
environment: kubernetes
)",
                                   {{"--set", "pools.a.b.price", "5"}});
    REQUIRE(problem_text(loaded) == "");
    const AppConfig& c = loaded.config;
    CHECK(c.planner.pools == std::vector<PoolConfig>{{.name = "123", .price = 2, .max_replicas = 6},
                                                     {.name = "true", .price = 1.3},
                                                     {.name = "a.b", .price = 5, .gpus = 2}});
    CHECK(c.pools[1].workload == "deployment/b");
    CHECK(c.pools[1].capabilities.max_num_seqs == 8);
    REQUIRE(c.scrape.targets.size() == 2);
    CHECK(c.scrape.targets[0] == ScrapeEntry{.service = "a", .role = Role::decode, .pool = "123"});
    CHECK(c.scrape.targets[1].pool == "a.b");

    const TestFolder folder;
    for (const std::string& shown :
         {folder.write("shown.yaml", show_config(loaded)), header_config(loaded)}) {
        const auto again = load(shown);
        CHECK(problem_text(again) == "");
        CHECK(again.config.planner.pools == c.planner.pools);
        CHECK(again.config.pools == c.pools);
        CHECK(again.config.scrape.targets == c.scrape.targets);
    }
}

TEST_CASE("pools: each mistake is one problem with its line and remedy") {
    check_pool_problem("- {name: a}\n- {name: a}\n",
                       "4: pools[1].name: \"a\" is used twice; choose another name");
    check_pool_problem("- {name: a}\n- {price: 1}\n", "4: pools[1]: has no name; add one");
    check_pool_problem("- {name: a}\n- {name: ''}\n",
                       "4: pools[1].name: a pool's name must have 1 to 63 bytes");
    check_pool_problem("- {name: a, prize: 1}\n", "3: pools[0].prize: unknown field; did you mean price?");
    check_pool_problem("- {name: a, price: 1}\n- name: b\n  price: -1\n", "5: pools.b.price: must be");
    check_pool_problem("- {name: a, price: 1}\n- {name: b}\n",
                       "4: pools.b.price: is missing; give every pool");
    check_pool_problem("- {name: a, min_replicas: 9}\nmax_gpu_budget: 8\n",
                       "2: pools: the minimums need 9 GPUs, and max_gpu_budget is 8; lower");
    check_pool_problem("- {name: a, gpus: 1, max_replicas: 1}\n- {name: b, gpus: 8}\nmin_endpoint: 3\n",
                       "2: pools: the minimums need 17 GPUs");
    check_pool_problem("- {name: a}\noptimization_target: latency\n",
                       "2: pools: needs the default policy; remove");
    check_pool_problem("- {name: a, component: w}\n- {name: b, component: w}\n",
                       "4: pools.b.component: w already belongs to pool a; give each pool its own component");
    check_pool_problem(
        "- {name: a, scrape.targets: [http://e:1]}\n- {name: b, scrape.targets: [e:1/metrics]}\n",
        "4: pools.b.scrape.targets: http://e:1 already belongs to pool a; give each");
    check_pool_problem("- {name: a, scrape.targets: [{url: http://e:1, role: prefill}]}\n",
                       "3: pools.a.scrape.targets: has a target whose role differs");
    check_pool_problem("- {name: a, scrape.targets: [{ulr: e}]}\n",
                       "3: pools.a.scrape.targets[0].ulr: unknown field");
    check_pool_problem("  spot: {price: 1}\n", "2: pools: must be a list");
}

TEST_CASE("pools: on Kubernetes, each pool has its own workload or component") {
    const std::string kubernetes = "environment: kubernetes\n";
    const std::string first = "- {name: a, workload: deployment/x}\n";
    check_pool_problem(
        first + "- {name: b, workload: deploy/x}\n" + kubernetes,
        "4: pools.b.workload: deploy/x already belongs to pool a; give each pool its own workload");
    check_pool_problem(first + "- {name: b}\n" + kubernetes, "4: pools.b.workload: is missing");
    check_pool_problem(first + "- {name: b, component: w}\n" + kubernetes,
                       "4: pools.b.component: cannot be mixed");
    check_pool_problem(first + kubernetes + "kubernetes: {decode_workload: deployment/y}\n",
                       "5: kubernetes.decode_workload: conflicts with pools; remove it");
    check_pool_problem(first, "3: pools.a.workload: requires environment: kubernetes");
}

TEST_CASE("pools: a listed worker names a pool of its role") {
    const std::string listed = "- {name: a}\ndiscovery:\n  backend: static\n  workers: ";
    CHECK(load_pools(listed + "[{worker_id: 7, pool: a}]").config.discovery.workers.at(0).pool == "a");
    check_pool_problem(listed + "[{worker_id: 7, pool: b}]", "6: discovery.workers: pool b is not in pools");
    check_pool_problem(listed + "[{worker_id: 7, pool: a, role: prefill}]",
                       "6: discovery.workers: pool a has another role");
    check_pool_problem("- {name: a}\nbus.endpoints: [{url: 'tcp://e:1', pool: a}]",
                       "4: bus.endpoints: pool needs a worker_id");
}

TEST_CASE("pools: the minimums of each deployment's pools count against a shared budget") {
    const auto problems = [](const std::string& budget) {
        return load_deployments(
                   {.config = R"({"mode": "agg", "max_gpu_budget": )" + budget + R"(, "deployments": [
            {"name": "x", "pools": [{"name": "a", "gpus": 4, "min_replicas": 2}, {"name": "b", "gpus": 1}]},
            {"name": "y", "pools": [{"name": "a", "gpus": 4}, {"name": "b", "gpus": 2}]}]})",
                    .overrides = {}})
            .problems;
    };
    CHECK(problems("10").empty());
    CHECK(problems("9") ==
          std::vector<std::string>{"max_gpu_budget: deployment minimums exceed the GPU budget: "
                                   "8 (x) + 2 (y) = 10 GPUs, budget 9"});
}

TEST_CASE("pools: a flag cannot add a pool or a field") {
    for (const char* name : {"pools.b.price", "pools.a.prize", "pools.a"}) {
        const auto loaded = load_pools("- {name: a}\n", {{"--set", name, "1"}});
        CHECK(problem_text(loaded).starts_with("--set: " + std::string{name} + ": no such pool or field"));
    }
}

}  // namespace config_pools_test
