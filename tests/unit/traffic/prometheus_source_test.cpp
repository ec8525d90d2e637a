#include "traffic/prometheus_source.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "net/http/http_server.hpp"
#include "rig.hpp"
#include "support/temp_folder.hpp"
#include "traffic/reference_queries.hpp"
#include "traffic/weighted_queries.hpp"

namespace prometheus_source_test {

using namespace dynaplan;
using namespace dynaplan::traffic;
using namespace dynaplan::traffic::testing;

namespace {

constexpr Seconds window{180.0};

// A Prometheus that answers each query by what it asks for; a test changes what it says.
struct Fixture : Rig {
    Fixture()
        : server{io, {}, [this](net::HttpRequest request, net::Reply reply) {
                     requests_seen.push_back(request);
                     if (hangs) return waiting.push_back(std::move(reply));
                     reply.answer(answer ? answer(request) : vector_for(*request.query_value("query")));
                 }} {
        REQUIRE(server.start());
    }

    void open(
        const std::function<void(PrometheusOptions&)>& change = [](PrometheusOptions&) {},
        bool reference = false) {
        PrometheusOptions options;
        options.endpoint = "http://" + server.address() + "/";
        options.random = [] { return 0.0; };
        change(options);
        std::unique_ptr<QueryPlan> plan = reference_queries(MetricsOf::frontend, "ns-a", "qwen");
        if (!reference) {
            WeightedSettings settings;
            settings.series = {"ns-a", true, "qwen"};
            settings.range_min = window;
            plan = weighted_queries(settings);
        }
        auto opened = open_prometheus(io, clock, std::move(options), std::move(plan));
        REQUIRE_MESSAGE(opened.has_value(), opened.error().message);
        source = std::move(*opened);
    }

    [[nodiscard]] net::HttpResponse vector_for(const std::string& query) const {
        for (const auto& [part, value] : values) {
            if (query.find(part) == std::string::npos) continue;
            return {
                200, "application/json",
                R"({"status":"success","data":{"resultType":"vector","result":[{"metric":{"dynamo_namespace":"ns-a",)"
                R"("model":"qwen","instance":"f:8000"},"value":[)" +
                    std::to_string(clock.wall_s()) + ",\"" + value + "\"]}]}}"};
        }
        return {200, "application/json",
                R"({"status":"success","data":{"resultType":"vector","result":[]}})"};
    }
    // Every request is answered so, whatever it asks.
    void says(unsigned status, const std::string& type, const std::string& body) {
        answer = [=](const net::HttpRequest&) { return net::HttpResponse{status, type, body}; };
    }
    std::string why_unknown(Seconds within = Seconds{10.0}) {
        const port::TrafficAnswer a = ask(window, within);
        CHECK(a.traffic.is_unknown());
        return a.reason;
    }

    std::vector<std::pair<std::string, std::string>> values{{"requests_started_total", "5400"},
                                                            {"requests_total", "1800"},
                                                            {"input_sequence_tokens", "3000"},
                                                            {"output_sequence_tokens", "300"}};
    std::function<net::HttpResponse(const net::HttpRequest&)> answer;
    std::vector<net::HttpRequest> requests_seen;
    std::vector<net::Reply> waiting;
    bool hangs = false;
    net::HttpServer server;
};

}  // namespace

TEST_CASE("Prometheus: one question becomes several queries and one answer") {
    Fixture f;
    f.open([](PrometheusOptions& o) { o.query_parameters = {{"dedup", "true"}, {"tenant", "a&b"}}; });
    const port::TrafficAnswer answer = f.ask(window);
    REQUIRE_MESSAGE(answer.traffic.is_known(), answer.reason);
    CHECK(answer.traffic.value().num_req == 5400.0);
    CHECK(answer.traffic.value().isl == 3000.0);
    CHECK(f.requests_seen.size() == 8);
    for (const net::HttpRequest& request : f.requests_seen) {
        CHECK(request.path == "/api/v1/query");
        CHECK(*request.query_value("dedup") == "true");
        CHECK(*request.query_value("tenant") == "a&b");
        CHECK(!request.bearer);
    }
    CHECK(f.requests("answered") == 8);
    CHECK(f.source->counts().time_sum_s > 0.0);
    CHECK(f.source->description().find(f.server.address()) != std::string::npos);
}

TEST_CASE("Prometheus: the queries run side by side") {
    Fixture f;
    f.open();
    f.hangs = true;
    std::vector<port::TrafficAnswer> answers;
    f.source->ask({window, Seconds{10.0}}, [&](const port::TrafficAnswer& a) { answers.push_back(a); });
    REQUIRE(net::testing::run_until(f.io, [&] { return f.waiting.size() == 8; }));  // none waits for another
    for (std::size_t i = 0; i < 8; ++i)
        f.waiting[i].answer(f.vector_for(*f.requests_seen[i].query_value("query")));
    REQUIRE(net::testing::run_until(f.io, [&] { return !answers.empty(); }));
    CHECK(answers[0].traffic.is_known());
}

TEST_CASE("Prometheus: what it cannot say is unknown, with the reason (A01)") {
    Fixture f;
    f.open();
    CHECK(f.ask(window).traffic.is_known());
    f.says(503, "text/plain", "Service Unavailable");
    CHECK(f.why_unknown() == "requests started: HTTP status 503");
    f.says(422, "application/json",
           R"({"status":"error","errorType":"execution","error":"too many samples"})");
    CHECK(f.why_unknown() == "requests started: HTTP status 422, 'execution: too many samples'");
    f.says(200, "application/json", R"({"status":"error","errorType":"timeout","error":"query timed out"})");
    CHECK(f.why_unknown() == "requests started: 'timeout: query timed out'");
    f.says(200, "text/html", "<html>Log in</html>");
    CHECK(f.why_unknown().find("'<html>Log in</html>'") != std::string::npos);
    f.says(200, "application/json", R"({"status":"success","data":{"resultType":"vector","res)");
    CHECK(f.why_unknown().find("invalid or truncated JSON response") != std::string::npos);
    f.says(200, "application/json",
           R"({"status":"success","data":{"resultType":"scalar","result":[1,"5400"]}})");
    CHECK(f.why_unknown().find("malformed series") != std::string::npos);
    f.says(302, "text/html", "");
    CHECK(f.why_unknown() == "requests started: HTTP status 302");
    f.answer = {};
    f.values.clear();
    CHECK(f.why_unknown().starts_with("the series of dynamo_frontend_requests_total disappeared"));
    for (const char* value : {"+Inf", "-5"}) {
        f.values = {{"requests_started_total", value}};
        CHECK(f.why_unknown() == "requests started: count is negative or not finite");
    }
    f.values = {{"requests_started_total", "NaN"}, {"requests_total", "NaN"}};
    CHECK(f.why_unknown().starts_with("the series of"));
    CHECK(f.requests("refused") > 0);
    CHECK(f.requests("unreadable") > 0);
}

TEST_CASE("Prometheus: idle is a count of 0 with averages that are none (A02)") {
    Fixture f;
    f.open();
    f.values = {{"requests_started_total", "0"}, {"requests_total", "0"}, {"_sum", "NaN"}};
    CHECK(f.ask(window).traffic.is_idle());
}

TEST_CASE("Prometheus: no query has a regular expression for the metric name") {
    for (const bool reference : {false, true}) {
        Fixture f;
        f.open([](PrometheusOptions&) {}, reference);
        CHECK(f.ask(window).traffic.is_known());
        for (const net::HttpRequest& request : f.requests_seen)
            CHECK(request.query_value("query")->find("__name__") == std::string::npos);
    }
}

TEST_CASE("Prometheus: warnings of any query are remarks, and a partial response is never idle") {
    for (const bool reference : {false, true}) {
        Fixture f;
        f.open([](PrometheusOptions&) {}, reference);
        f.answer = [&f](const net::HttpRequest& request) {
            const std::string& query = *request.query_value("query");
            net::HttpResponse response = f.vector_for(query);
            if (query.find("sequence_tokens") != std::string::npos)
                response.body.insert(1, R"("isPartial":true,"warnings":["a store is down"],)");
            return response;
        };
        const port::TrafficAnswer answer = f.ask(window);
        CHECK(answer.traffic.is_known());
        CHECK(std::ranges::count(answer.remarks, wire::partial_response_warning) == 1);
        CHECK(std::ranges::count(answer.remarks, "'a store is down'") == 1);
        if (reference) continue;  // its readings are never idle
        f.values = {{"requests_started_total", "0"}, {"requests_total", "0"}, {"_sum", "NaN"}};
        CHECK(f.why_unknown() == wire::partial_response_warning);
    }
}

TEST_CASE("Prometheus: a long error keeps its cause") {
    Fixture f;
    f.open();
    f.says(422, "application/json",
           R"({"status":"error","errorType":"422","error":"cannot execute )" + std::string(2000, 'q') +
               R"(: the cause"})");
    const std::string reason = f.why_unknown();
    CHECK(reason.find("cannot execute") != std::string::npos);
    CHECK(reason.ends_with(": the cause'"));
    CHECK(reason.size() < 600);
}

TEST_CASE("Prometheus: a refusal that passes is asked again within the time") {
    Fixture f;
    f.open();
    std::map<std::string, int> times;
    f.answer = [&](const net::HttpRequest& request) {
        const std::string& query = *request.query_value("query");
        return ++times[query] == 1 ? net::HttpResponse{503, "text/plain", "starting"} : f.vector_for(query);
    };
    CHECK(f.ask(window).traffic.is_known());
    for (const auto& [query, n] : times) CHECK(n == 2);
    f.says(400, "text/plain", "no");
    f.requests_seen.clear();
    f.why_unknown();
    CHECK(f.requests_seen.size() == 7);  // what will not pass is not asked again
}

TEST_CASE("Prometheus: one that hangs, one that answers too late, and one that has gone") {
    Fixture f;
    f.open([](PrometheusOptions& o) { o.query_timeout = std::chrono::milliseconds{100}; });
    f.hangs = true;
    const std::string why = f.why_unknown(Seconds{0.15});  // on a busy machine the time is over earlier
    CHECK(why.starts_with("requests started: "));
    CHECK(why.ends_with(" timed out"));
    CHECK(f.requests("late") == 8);
    for (net::Reply& reply : f.waiting) reply.answer({200, "application/json", "{}"});
    f.hangs = false;
    CHECK(f.ask(window).traffic.is_known());  // nothing of the old answers is left
    f.server.stop(std::chrono::milliseconds{0}, [] {});
    net::testing::run_ready(f.io);
    CHECK(f.why_unknown().find("failed to connect") != std::string::npos);
    CHECK(f.requests("unreachable") > 0);
}

TEST_CASE("Prometheus: a newer question takes the place of the open one, and with the source both are gone") {
    Fixture f;
    f.open();
    f.hangs = true;
    int first = 0;
    f.source->ask({window, Seconds{10.0}}, [&](const port::TrafficAnswer&) { ++first; });
    REQUIRE(net::testing::run_until(f.io, [&] { return !f.waiting.empty(); }));
    f.hangs = false;
    CHECK(f.ask(window).traffic.is_known());
    CHECK(first == 0);
    int last = 0;
    f.source->ask({window, Seconds{0.001}}, [&](const port::TrafficAnswer&) { ++last; });
    f.source.reset();
    f.io.restart();
    f.io.run_for(std::chrono::milliseconds{20});  // beyond its deadline
    CHECK(last == 0);
}

TEST_CASE("Prometheus: the answer may end the source") {
    Fixture f;
    f.open();
    bool told = false;
    f.source->ask({window, Seconds{10.0}}, [&](const port::TrafficAnswer&) {
        f.source.reset();
        told = true;
    });
    REQUIRE(net::testing::run_until(f.io, [&] { return told; }));
    net::testing::run_ready(f.io);
}

TEST_CASE("Prometheus: the token's file is read for each request") {
    const support::TempFolder folder;
    Fixture f;
    support::write_bytes(folder / "token", "first\n");
    f.open([&](PrometheusOptions& o) {
        o.token = "of the environment";
        o.token_file = folder / "token";
    });
    CHECK(f.ask(window).traffic.is_known());
    CHECK(f.requests_seen.back().bearer == "first");
    support::write_bytes(folder / "token", "second");
    CHECK(f.ask(window).traffic.is_known());
    CHECK(f.requests_seen.back().bearer == "second");
    std::filesystem::remove(folder / "token");
    const std::size_t before = f.requests_seen.size();
    CHECK(f.why_unknown().find("token file " + (folder / "token")) != std::string::npos);
    CHECK(f.requests_seen.size() == before);  // nothing is asked without it
    f.open([](PrometheusOptions& o) { o.token = "plain"; });
    CHECK(f.ask(window).traffic.is_known());
    CHECK(f.requests_seen.back().bearer == "plain");
}

TEST_CASE("Prometheus: a look at the start says what is amiss") {
    Fixture f;
    std::vector<std::string> remarks;
    const auto listening = [&](PrometheusOptions& o) {
        o.on_remark = [&](const std::string& remark) { remarks.push_back(remark); };
    };
    f.open(listening);
    REQUIRE(net::testing::run_until(f.io, [&] { return f.requests("answered") == 1; }));
    CHECK(f.requests_seen[0].query_value("query")->starts_with("absent(dynamo_frontend_requests_total{"));
    REQUIRE(remarks.size() == 1);  // every query has a result here, this one too
    CHECK(remarks[0].starts_with("Prometheus has no series dynamo_frontend_requests_total{"));
    f.values.clear();
    f.open(listening);
    REQUIRE(net::testing::run_until(f.io, [&] { return f.requests("answered") == 1; }));
    CHECK(remarks.size() == 1);
    f.says(401, "text/plain", "");
    f.open(listening);
    REQUIRE(net::testing::run_until(f.io, [&] { return remarks.size() == 2; }));
    CHECK(remarks[1].ends_with("HTTP status 401"));
}

TEST_CASE("Prometheus: as the reference asks it, an outage is a window without requests") {
    Fixture f;
    f.open([](PrometheusOptions&) {}, true);
    const port::TrafficAnswer busy = f.ask(window);
    REQUIRE_MESSAGE(busy.traffic.is_known(), busy.reason);
    CHECK(busy.traffic.value().num_req == 1800.0);
    CHECK(f.requests_seen.size() == 6);
    f.says(503, "text/plain", "");
    const port::TrafficAnswer outage = f.ask(window);
    REQUIRE(outage.traffic.is_known());
    CHECK(outage.traffic.value().num_req == 0.0);
    CHECK(outage.remarks.size() == 6);
    f.hangs = true;
    CHECK(f.ask(window, Seconds{0.05}).traffic.is_unknown());
}

TEST_CASE("Prometheus: an address that cannot be used is refused") {
    Rig rig;
    for (const char* endpoint : {"", "prometheus:9090", "ftp://a", "http://a/?x=1"}) {
        PrometheusOptions options;
        options.endpoint = endpoint;
        CHECK(!open_prometheus(rig.io, rig.clock, options, reference_queries(MetricsOf::frontend, "n", "")));
    }
}

}  // namespace prometheus_source_test
