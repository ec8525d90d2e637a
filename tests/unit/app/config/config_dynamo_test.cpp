#include "app/config/config_dynamo.hpp"

#include <doctest/doctest.h>

#include "app/config/config_deployments.hpp"
#include "app/config/config_describe.hpp"
#include "config_test_files.hpp"

namespace config_dynamo_test {

using namespace dynaplan;
using namespace dynaplan::app;
using Lines = std::vector<std::string>;

namespace {

// `fields` are the members of a JSON object. `variable` is the only environment variable.
LoadedConfig load_fields(const std::string& fields, const std::string& variable = "",
                         const std::string& value = "") {
    ConfigRequest request;
    request.config = "{" + fields + "}";
    request.environment = variables({{variable, value}});
    return load_config(request);
}

LoadedConfig with_etcd(const std::string& fields) {
    return load_fields(fields, "ETCD_ENDPOINTS", "http://etcd:2379");
}
LoadedConfig in_graph(const std::string& fields) {
    return load_fields(fields, "DYN_PARENT_DGD_K8S_NAME", "graph");
}

}  // namespace

TEST_CASE("dynamo: a parent graph or Dynamo's discovery selects the event plane") {
    CHECK(load_fields("").config.bus.plane == Plane::engine);
    CHECK(in_graph("").config.bus.plane == Plane::event);
    CHECK(with_etcd("").config.bus.plane == Plane::event);
    for (const char* backend : {"kubernetes", "etcd", "file"})
        CHECK(load_fields("", "DYN_DISCOVERY_BACKEND", backend).config.bus.plane == Plane::event);
    for (const char* fields : {R"("bus.plane": "engine")", R"("bus.endpoints": ["tcp://h:1"])",
                               R"("scale_requests.enabled": true)"})
        CHECK(in_graph(fields).config.bus.plane == Plane::engine);
}

TEST_CASE("dynamo: ETCD_ENDPOINTS selects discovery unless the configuration works without it") {
    CHECK(with_etcd("").config.discovery.backend == DiscoveryBackend::etcd);
    CHECK(with_etcd("").origins.at("discovery.backend").place == "ETCD_ENDPOINTS");
    for (const char* fields :
         {R"("discovery.backend": "engines")", R"("bus.endpoints": ["tcp://h:1"])",
          R"("bus.transport": "nats")", R"("bus.broker": "xsub=tcp://h:1,xpub=tcp://h:2")"})
        CHECK(with_etcd(fields).config.discovery.backend == DiscoveryBackend::engines);
}

TEST_CASE("dynamo: only a written virtual environment selects the etcd store") {
    const std::string written = R"("environment": "virtual")";
    CHECK(with_etcd(written).config.decisions.store == StoreKind::etcd);
    CHECK(with_etcd("").config.decisions.store == StoreKind::file);
    const auto chosen = with_etcd(written + R"(, "decisions.store": "file")");
    CHECK(chosen.config.decisions.store == StoreKind::file);
    CHECK_FALSE(any_has(chosen.warnings, "decisions.store"));
    const auto kept = with_etcd(written + R"(, "decisions.path": "state")");
    CHECK(kept.config.decisions.store == StoreKind::file);
    CHECK(any_has(kept.warnings, "Set decisions.store: etcd"));
}

TEST_CASE("dynamo: a virtual environment uses the local etcd unless it works without one") {
    const std::string written = R"("environment": "virtual")";
    for (const LoadedConfig& loaded :
         {load_fields(written), load_fields(written, "DYN_DISCOVERY_BACKEND", "etcd"),
          load_fields(written, "DYN_EVENT_PLANE", "zmq"), load_fields(written, "DYN_EVENT_PLANE", "nats"),
          load_fields(written + R"(, "bus.transport": "nats")"),
          with_etcd(written + R"(, "bus.transport": "nats")"),
          load_fields(written + R"(, "bus.transport": "nats", "discovery.backend": "etcd")"),
          load_fields(written + R"(, "bus.broker": "xsub=tcp://h:1,xpub=tcp://h:2")"),
          load_fields(written, "DYN_ZMQ_BROKER_URL", "xsub=tcp://h:1,xpub=tcp://h:2")}) {
        CHECK(loaded.config.discovery.backend == DiscoveryBackend::etcd);
        CHECK(loaded.config.bus.plane == Plane::event);
        CHECK(loaded.config.decisions.store == StoreKind::etcd);
        CHECK_FALSE(any_has(loaded.warnings, "VirtualConnector"));
    }
    const auto with = [&](const std::string& fields) { return load_fields(written + ", " + fields); };
    for (const LoadedConfig& loaded :
         {with(R"("bus.endpoints": ["tcp://h:1"])"), with(R"("scrape.targets": ["http://h:1/metrics"])"),
          load_fields(written, "DYN_DISCOVERY_BACKEND", "file")}) {
        CHECK(loaded.config.discovery.backend != DiscoveryBackend::etcd);
        CHECK(loaded.config.decisions.store == StoreKind::file);
        CHECK(any_has(loaded.warnings, "VirtualConnector clients do not see them"));
    }
    for (const char* fields : {R"("decisions.path": "state")", R"("decisions.store": "file")"}) {
        CHECK(with(fields).config.decisions.store == StoreKind::file);
        CHECK(with(fields + std::string{R"(, "bus.transport": "nats")"}).config.discovery.backend ==
              DiscoveryBackend::engines);
    }
    const LoadedConfig global = with(R"("scale_requests.enabled": true)");
    CHECK(global.config.discovery.backend == DiscoveryBackend::engines);
    CHECK(global.config.decisions.store == StoreKind::file);
    CHECK_FALSE(any_has(global.warnings, "VirtualConnector"));
}

TEST_CASE("dynamo: under a budget that was set, a replica of unknown size counts as 1 GPU") {
    const auto gpus = [](const std::string& fields) {
        return load_fields(fields).config.planner.decode_engine_num_gpu;
    };
    CHECK(gpus(R"("max_gpu_budget": 6)") == 1);
    CHECK_FALSE(gpus(R"("max_gpu_budget": 8)"));  // generated files repeat the default
    CHECK(gpus(R"("max_gpu_budget": 8, "decode_engine_num_gpu": 4)") == 4);
    for (const char* fields :
         {"", R"("max_gpu_budget": -1)", R"("max_gpu_budget": 6, "environment": "kubernetes")"})
        CHECK_FALSE(gpus(fields));
    CHECK_FALSE(load_fields(R"("mode": "agg", "max_gpu_budget": 2, "min_endpoint": 3)").ok());
}

TEST_CASE("dynamo: the scale interval must divide the intervals in use") {
    const auto problems = [](const std::string& rest) {
        return load_fields(R"("scheduling.scale_interval_seconds": )" + rest).problems;
    };
    for (const char* good : {"5", "0.25", "0.1", "null", R"(5, "throughput_adjustment_interval": 62)"})
        CHECK(problems(good) == Lines{});
    for (const char* bad : {"7", "2", "1e30"})
        CHECK(any_has(problems(bad), "must divide load_adjustment_interval"));
    CHECK(any_has(problems("0"), "must be above 0"));
    CHECK(any_has(problems(R"(5, "throughput_adjustment_interval": 62, "enable_throughput_scaling": true)"),
                  "must divide throughput_adjustment_interval"));
    CHECK_FALSE(load_fields(R"("scheduling.tick_max_duration_seconds": 0)").ok());
}

TEST_CASE("dynamo: the estimator fields share one warning") {
    const auto loaded = in_graph(R"("aic_interpolation": {"a": 1}, "ais_perf_model": [{}])");
    CHECK(loaded.ok());
    CHECK(loaded.warnings.size() == 1);
    CHECK(any_has(loaded.warnings, "aic_interpolation, ais_perf_model: ignored"));
    CHECK_FALSE(load_fields(R"("ais_perf_model": 3)").ok());
}

TEST_CASE("dynamo: the traffic wait leaves room for the Prometheus timeout") {
    const auto slow = [](const std::string& fields) {
        return load_fields(fields, "DYN_PLANNER_PROMETHEUS_REQUEST_TIMEOUT_SECONDS", "20");
    };
    CHECK(slow("").config.traffic.query_timeout == Seconds{20.0});
    CHECK(slow("").config.planner.traffic_wait == Seconds{23.0});
    CHECK_FALSE(any_has(slow("").warnings, "is limited by"));
    const auto short_window = slow(R"("throughput_adjustment_interval": 10)");
    CHECK(short_window.config.planner.traffic_wait == Seconds{9.0});
    CHECK(any_has(short_window.warnings, "raise throughput_adjustment_interval"));
    CHECK(any_has(slow(R"("traffic_wait_s": 3)").warnings, "limited by traffic_wait_s (3 s)"));
    CHECK(slow(R"("traffic.query_timeout_s": 1.5)").config.traffic.query_timeout == Seconds{1.5});
}

TEST_CASE("dynamo: a power limit needs its switch and a disaggregated mode") {
    const std::string limit = R"("total_gpu_power_limit": 900)";
    CHECK(any_has(in_graph(limit).warnings, "no effect without enable_power_awareness"));
    CHECK(any_has(in_graph(limit + R"(, "enable_power_awareness": true, "mode": "agg")").problems,
                  "not supported in mode agg"));
}

TEST_CASE("dynamo: deployments share min_gpu_budget but no power limit") {
    const auto load_entry = [](const std::string& fields, const std::vector<Override>& overrides) {
        ConfigRequest request;
        request.config =
            R"({"max_gpu_budget": -1, "min_gpu_budget": 4, "deployments": [{"name": "a")" + fields + "}]}";
        request.overrides = overrides;
        return load_deployments(request);
    };
    const auto flag = load_entry("", {{"--set", "min_gpu_budget", "6"}});
    REQUIRE(flag.ok());
    CHECK(flag.list[0].share.value_or(DeploymentShare{}).least_gpus == 6);
    CHECK(flag.list[0].config.planner.min_gpu_budget == -1);
    CHECK(any_has(load_entry(R"(, "min_gpu_budget": 2)", {}).problems, "at the top level"));
    CHECK(load_entry(R"(, "total_gpu_power_limit": 900)", {}).ok());
    CHECK(any_has(load_entry("", {{"--set", "total_gpu_power_limit", "900"}}).problems, "in each entry"));
}

TEST_CASE("dynamo: each differing default is named with a setting that removes the warning") {
    CHECK(differing_defaults(load_fields("")) == Lines{});
    const Lines all = differing_defaults(in_graph(""));
    CHECK(all.size() == 3);
    for (const char* line : {"optimization_target: throughput", "enable_throughput_scaling: true",
                             "traffic.accept_length: true"})
        CHECK(any_has(all, line));
    CHECK(differing_defaults(in_graph(R"("optimization_target": "throughput")")) == Lines{});
    CHECK(
        differing_defaults(in_graph(
            R"("optimization_target": "sla", "enable_throughput_scaling": true, "traffic.accept_length": true)")) ==
        Lines{});
    CHECK(any_has(differing_defaults(in_graph(R"("bus.server": "nats://n:1")")), "DYN_EVENT_PLANE=nats"));
}

TEST_CASE("dynamo: variables of the operator's pod") {
    CHECK(load_fields("", "DYN_SYSTEM_PORT", "9090").config.http.system_port == 9090);
    CHECK_FALSE(load_fields("", "DYN_SYSTEM_PORT", "-1").config.http.system_port.has_value());
    CHECK(load_fields("", "POD_NAME", "planner-0").config.deployment.pod_name == "planner-0");
    CHECK(any_has(load_fields("", "NATS_TLS_CLIENT_CERT_PATH", "c.pem").problems, "bus.tls_client_key"));
}

TEST_CASE("traffic credentials appear neither in the shown configuration nor in errors") {
    const auto loaded =
        load_fields(R"("traffic": {"headers": {"X-Key": "SECRET"}, "username": "u", "password": "SECRET"})");
    REQUIRE(loaded.ok());
    CHECK_FALSE(any_has({show_config(loaded), show_config_json(loaded)}, "SECRET"));
    for (const std::string fields :
         {R"("traffic.password": "SECRET")", R"("traffic": {"username": "a:b", "password": "SECRET"})",
          R"("traffic": {"username": "u", "password": "p"}, "metric_pulling_prometheus_token": "SECRET")",
          R"("traffic.headers": {"Authorization": "SECRET"}, "metric_pulling_prometheus_token": "t")",
          R"("traffic.headers": {"X-Key: SECRET": ""})", R"("traffic.headers": {"X-Key": "SECRET\n"})",
          R"("traffic.headers": {"Host": "SECRET"})",
          R"("traffic.scrape_urls": ["http://u:SECRET@h/metrics"])",
          R"("metric_pulling_prometheus_endpoint": "https://u:SECRET@h")"}) {
        CAPTURE(fields);
        const Lines problems = load_fields(fields).problems;
        CHECK(problems.size() == 1);
        CHECK_FALSE(any_has(problems, "SECRET"));
    }
}

}  // namespace config_dynamo_test
