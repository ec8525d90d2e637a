#include "app/config/config_policy.hpp"

#include <doctest/doctest.h>

#include <map>

#include "app/config/config_table.hpp"
#include "config_test_files.hpp"

namespace config_policy_test {

using namespace dynaplan;
using namespace dynaplan::app;

TEST_CASE("policy: each setting of the table is reported under the classic policy, and only there") {
    const std::map<std::string_view, std::string> values{
        {"pools", R"([{"name": "a"}])"},
        {"gateway.scrape_urls", R"(["http://g:1"], "gateway.requests": "r")"},
        {"gateway.prometheus_url", R"("http://p:1", "gateway.waiting_query": "q")"},
        {"kubernetes.discover_namespaces", R"(["a"])"},
        {"scrape.targets", R"(["http://e:1"])"},
        {"traffic.policy_classes", R"(["a"])"},
        {"schedules", R"([{"name": "a", "cron": "0 9 * * *", "duration_s": 60, "min_endpoint": 2}])"}};
    for (const auto& [name, kind, warning] : default_policy_settings()) {
        const Row row = find_row(name);
        CAPTURE(row.path());
        REQUIRE(row.found());
        const bool is_switch = row.info() != nullptr && row.info()->type == FieldType::boolean;
        const std::string value = values.contains(name) ? values.at(name) : is_switch ? "true" : "55";
        const std::string setting = R"({"mode": "agg", ")" + row.path() + "\": " + value;
        const auto said = [&setting, kind = kind](const std::string& more) {
            const LoadedConfig loaded = load(setting + more + "}");
            std::vector<std::string> lines = kind == UnderClassic::warned ? loaded.warnings : loaded.problems;
            if (kind == UnderClassic::not_served || kind == UnderClassic::not_discovered) {
                for (const Problem& p : policy_problems(loaded.config, kind))
                    lines.push_back(p.field + ": " + p.message);
            }
            return lines;
        };
        const std::string message =
            kind == UnderClassic::warned
                ? std::string{warning} + ", which optimization_target selects"
                : "needs the default policy; remove it, or remove optimization_target";
        CHECK(any_has(said(R"(, "optimization_target": "latency")"), row.path() + ": " + message));
        CHECK_FALSE(any_has(said(""), "classic"));
    }
}

TEST_CASE("policy: a removed switch is an error with its place, whatever its value and the preset") {
    const std::string message =
        "has been removed; delete it, and choose the rules with preset and optimization_target";
    CHECK(load(R"({"policy": {"load_step": "queue"}})").problems ==
          std::vector<std::string>{"--config:1: policy.load_step: " + message});
    CHECK(any_has(load(R"({"preset": "dynamo", "policy.reconcile": "strict"})").problems,
                  "policy.reconcile: " + message));
}

TEST_CASE("policy: values that need the rules of release 0.1.0 are errors") {
    CHECK(load(R"({"policy.algorithm": "classic"})").problems ==
          std::vector<std::string>{
              "--config:1: policy.algorithm: classic has been removed for optimization_target sla; delete "
              "it to use the default policy, or set preset: dynamo and keep your optimization_target and "
              "environment"});
    CHECK(load(R"({"load_predictor": "auto"})").problems ==
          std::vector<std::string>{"--config:1: load_predictor: auto has been removed; delete it to use "
                                   "constant, or choose arima, kalman or prophet"});
    CHECK(load(R"({"optimization_target": "latency", "policy.algorithm": "classic"})").ok());
    CHECK(load(R"({"preset": "dynamo", "optimization_target": "sla", "policy.algorithm": "classic"})").ok());
    CHECK(
        any_has(load(R"({"preset": "dynamo", "optimization_target": "sla", "itl_percentile": 95})").problems,
                "--config:1: itl_percentile: needs the default policy; remove it, or remove preset: dynamo"));
    CHECK(load(R"({"ttft_percentile": 95, "itl_percentile": 95})").ok());
    CHECK(any_has(load(R"({"optimization_target": "latency", "ttft_percentile": 95})").warnings,
                  "ttft_percentile: has no effect unless optimization_target is sla"));
}

TEST_CASE("policy: a setting that is turned off needs no policy") {
    CHECK(load(R"({"preset": "dynamo", "kubernetes.pod_deletion_cost": false})").ok());
}

}  // namespace config_policy_test
