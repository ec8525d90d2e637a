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
        const std::string message = kind == UnderClassic::warned
                                        ? std::string{warning} + ", which policy.load_step selects"
                                        : "needs the default policy; remove it, or remove policy.load_step";
        CHECK(any_has(said(R"(, "policy.load_step": "one")"), row.path() + ": " + message));
        CHECK_FALSE(any_has(said(""), "classic"));
    }
}

TEST_CASE("policy: a setting that is turned off needs no policy") {
    CHECK(load(R"({"preset": "dynamo", "kubernetes.pod_deletion_cost": false})").ok());
}

}  // namespace config_policy_test
