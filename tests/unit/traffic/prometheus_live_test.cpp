// Both ways of asking, on a real Prometheus that reads a frontend which this test plays. Its counters follow
// the clock, so that a rate is the same however often they are read. Nothing here sleeps: a question is asked
// until the answer is the one that has to come.
#include <doctest/doctest.h>

#include "net/http/http_server.hpp"
#include "prometheus_server.hpp"
#include "rig.hpp"
#include "traffic/prometheus_source.hpp"
#include "traffic/reference_queries.hpp"
#include "traffic/weighted_queries.hpp"

namespace prometheus_live_test {

using namespace dynaplan;
using namespace dynaplan::traffic;
using namespace dynaplan::traffic::testing;

namespace {

constexpr Seconds window{3.0};
constexpr double started_rate = 100.0;  // requests/s
constexpr double finished_rate = 25.0;

struct Fixture : Rig {
    Fixture()
        : server{io, {}, [this](const net::HttpRequest& request, net::Reply reply) {
                     reply.answer({200, "text/plain", request.path == "/router" ? router() : frontend()});
                 }} {
        REQUIRE(server.start());
    }
    // A namespace as the operator labels it, one as components spell it, and a stranger beside them.
    [[nodiscard]] std::string jobs() const {
        const auto job = [this](const std::string& name, const std::string& path, const std::string& labels) {
            return "{job_name: " + name + ", metrics_path: " + path + ", static_configs: [{targets: ['" +
                   server.address() + "'], labels: {" + labels + "}}]}";
        };
        return "[" + job("frontend", "/frontend", "dynamo_namespace: ns-a") + ", " +
               job("stranger", "/frontend", "dynamo_namespace: ns-b") + ", " + job("router", "/router", "") +
               "]";
    }

    [[nodiscard]] double elapsed() const { return frozen_at ? *frozen_at : (clock.now() - started).count(); }
    [[nodiscard]] std::string page(const std::string& prefix, const std::string& labels) const {
        const double begun = std::floor(elapsed() * started_rate);
        const double done = std::floor(elapsed() * finished_rate);
        std::string out;
        const auto line = [&](const std::string& name, double value) {
            out += prefix + name + "{" + labels + "} " + std::to_string(value) + "\n";
        };
        const auto histogram = [&](const std::string& name, double each, double n) {
            line(name + "_sum", each * n);
            line(name + "_count", n);
            // All are of one length, which lies between two bounds.
            for (const auto& [bound, share] : {std::pair{each / 2.0, 0.0}, {each * 2.0, 1.0}})
                out += prefix + name + "_bucket{" + labels + ",le=\"" + std::to_string(bound) + "\"} " +
                       std::to_string(share * n) + "\n";
        };
        if (counts_starts) line("requests_started_total", begun);
        line("requests_total", done);
        histogram("input_sequence_tokens", 3000, begun);
        histogram("output_sequence_tokens", 300, done);
        histogram("time_to_first_token_seconds", 0.25, begun);
        histogram("inter_token_latency_seconds", 0.02, done);
        histogram("request_duration_seconds", 6, done);
        return out;
    }
    [[nodiscard]] std::string frontend() const {
        return empty ? "up_and_running 1\n" : page("dynamo_frontend_", "model=\"qwen/qwen3\"");
    }
    [[nodiscard]] std::string router() const {
        const std::string labels = "dynamo_namespace=\"ns_a\"";
        const std::string rate = "dynamo_component_router_kv_hit_rate_";
        const double routed = std::floor(elapsed() * started_rate);  // once: the two lines belong together
        return page("dynamo_component_router_", labels) + rate + "sum{" + labels + "} " +
               std::to_string(0.25 * routed) + "\n" + rate + "count{" + labels + "} " +
               std::to_string(routed) + "\n";
    }

    void open(const std::string& endpoint, MetricsOf of, bool reference) {
        PrometheusOptions options;
        options.endpoint = endpoint;
        options.of = of;
        options.random = [] { return 0.0; };
        WeightedSettings settings;
        settings.of = of;
        settings.series = {"ns-a", true, "Qwen/Qwen3"};
        settings.range_min = window;
        auto plan = reference ? reference_queries(of, "ns-a", "Qwen/Qwen3") : weighted_queries(settings);
        auto opened = open_prometheus(io, clock, std::move(options), std::move(plan));
        REQUIRE_MESSAGE(opened.has_value(), opened.error().message);
        source = std::move(*opened);
    }
    // Asks until the answer is so.
    port::TrafficAnswer until(const std::function<bool(const port::TrafficAnswer&)>& holds) {
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{60};
        port::TrafficAnswer answer;
        do {
            REQUIRE_MESSAGE(std::chrono::steady_clock::now() < deadline, answer.reason);
            io.restart();
            io.run_for(std::chrono::milliseconds{50});  // Prometheus reads us meanwhile
            answer = ask(window);
        } while (!holds(answer));
        return answer;
    }
    port::TrafficAnswer until_rate(double rate) {
        return until([rate](const port::TrafficAnswer& a) {
            return a.traffic.is_known() &&
                   a.traffic.value().num_req == doctest::Approx(rate * window.count()).epsilon(0.2);
        });
    }

    TimePoint started = clock.now();
    std::optional<double> frozen_at;
    bool counts_starts = true;
    bool empty = false;
    net::HttpServer server;
};

bool is_unknown(const port::TrafficAnswer& a) { return a.traffic.is_unknown(); }
bool is_idle(const port::TrafficAnswer& a) { return a.traffic.is_idle(); }

}  // namespace

TEST_CASE("live Prometheus: known, idle, gone, away and back") {
    if (!prometheus_program()) return;
    Fixture f;
    PrometheusServer prometheus{f.jobs()};
    f.open(prometheus.url(), MetricsOf::frontend, false);

    const port::TrafficAnswer busy = f.until_rate(started_rate);
    CHECK(busy.traffic.value().isl == doctest::Approx(3000.0));
    CHECK(busy.traffic.value().osl == doctest::Approx(300.0));
    CHECK(busy.traffic.value().ttft->count() == doctest::Approx(250.0));
    CHECK(busy.traffic.value().kv_hit_rate.value() == doctest::Approx(0.25));  // of the router beside it
    CHECK(busy.remarks.empty());

    f.open(prometheus.url(), MetricsOf::router, false);
    CHECK(f.until_rate(started_rate).traffic.value().isl == doctest::Approx(3000.0));
    f.open(prometheus.url(), MetricsOf::frontend, true);
    CHECK(f.until_rate(finished_rate).traffic.value().osl == doctest::Approx(300.0));
    f.open(prometheus.url(), MetricsOf::router, true);
    CHECK(f.until_rate(finished_rate).traffic.value().kv_hit_rate.value() == doctest::Approx(0.25));

    f.open(prometheus.url(), MetricsOf::frontend, false);
    f.counts_starts = false;
    CHECK(f.until_rate(finished_rate).remarks.size() == 1);
    f.counts_starts = true;
    f.until_rate(started_rate);

    f.frozen_at = f.elapsed();
    f.until(is_idle);
    f.empty = true;
    CHECK(f.until(is_unknown).reason.find("disappeared") != std::string::npos);
    f.empty = false;
    f.until(is_idle);

    prometheus.process().kill();
    CHECK(f.until(is_unknown).reason.find("failed to connect") != std::string::npos);
    f.frozen_at.reset();
    prometheus.process().start_again();
    f.until_rate(started_rate);
}

TEST_CASE("live Prometheus: a selector that matches nothing is named with what there is (A04)") {
    if (!prometheus_program()) return;
    Fixture f;
    PrometheusServer prometheus{f.jobs()};
    PrometheusOptions options;
    options.endpoint = prometheus.url();
    options.random = [] { return 0.0; };
    WeightedSettings settings;
    settings.series = {"ns-c", true, "Qwen/Qwen3"};
    settings.range_min = window;
    auto opened = open_prometheus(f.io, f.clock, std::move(options), weighted_queries(settings));
    REQUIRE(opened);
    f.source = std::move(*opened);
    const std::string why = "no series has dynamo_namespace 'ns-c' (namespace), found 'ns-a', 'ns-b'";
    f.until([&](const port::TrafficAnswer& a) { return a.reason == why; });  // once both were read
    f.until([&f](const port::TrafficAnswer&) {
        return f.source->counts().never_matched == std::vector<std::string>{"namespace"};
    });
}

}  // namespace prometheus_live_test
