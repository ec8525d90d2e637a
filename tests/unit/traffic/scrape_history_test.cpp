#include "traffic/scrape_history.hpp"

#include <doctest/doctest.h>

#include <cmath>

#include "traffic/page_increase.hpp"

namespace scrape_history_test {

using namespace dynaplan;
using namespace dynaplan::traffic;

namespace {

constexpr Seconds window{180.0};

// What a frontend has counted so far. Requests finish one after the other, each of 1,000 tokens in, 100 out.
struct Counted {
    std::optional<double> started;
    std::optional<double> completed;
    double prompts = 0.0;
    double finished = 0.0;
    std::string model = "qwen";
};

std::string histogram(const std::string& name, const std::string& model, double count, double each,
                      double bound) {
    const auto line = [&](const std::string& part, const std::string& le, double value) {
        return name + part + "{model=\"" + model + "\"" + le + "} " + std::to_string(value) + "\n";
    };
    return line("_bucket", ",le=\"" + std::to_string(bound) + "\"", count) +
           line("_bucket", ",le=\"+Inf\"", count) + line("_sum", "", count * each) +
           line("_count", "", count);
}

std::string text_of(const Counted& c) {
    std::string out = "dynamo_frontend_disconnected_clients 0\n";
    const auto counter = [&](const std::string& name, std::optional<double> value) {
        if (value) out += name + "{model=\"" + c.model + "\"} " + std::to_string(*value) + "\n";
    };
    counter("dynamo_frontend_requests_started_total", c.started);
    counter("dynamo_frontend_requests_total", c.completed);
    if (c.prompts > 0.0) {
        out += histogram("dynamo_frontend_input_sequence_tokens", c.model, c.prompts, 1000.0, 2000.0);
        out += histogram("dynamo_frontend_time_to_first_token_seconds", c.model, c.prompts, 0.25, 1.0);
    }
    if (c.finished > 0.0)
        out += histogram("dynamo_frontend_output_sequence_tokens", c.model, c.finished, 100.0, 500.0);
    return out;
}

struct Rig {
    explicit Rig(std::vector<std::string> processes = {"http://a/metrics"}, std::string model = "Qwen")
        : history{{MetricsOf::frontend, std::move(processes), {"dynamo", false, std::move(model)}, 3}} {}

    void reading(double at, std::size_t process, const Counted& counted) {
        history.add(process, at_seconds(at),
                    wire::parse_metrics_text(text_of(counted), wanted_metrics(MetricsOf::frontend)));
    }
    port::TrafficAnswer after(double at, Seconds of = window) { return history.read(at_seconds(at), of); }
    Traffic known(double at, Seconds of = window) {
        const port::TrafficAnswer answer = after(at, of);
        REQUIRE_MESSAGE(answer.traffic.is_known(), answer.reason);
        return answer.traffic.value();
    }
    std::string why_unknown(double at) {
        const port::TrafficAnswer answer = after(at);
        CHECK(answer.traffic.is_unknown());
        return answer.reason;
    }
    ScrapeHistory history;
};

Counted counted(double started, double finished) { return {started, finished, finished, finished, "qwen"}; }

}  // namespace

TEST_CASE("scrape: a window is what lies between the readings at its ends") {
    Rig rig;
    rig.reading(0, 0, counted(100, 50));
    CHECK(rig.why_unknown(0).find("waiting for a second scrape") != std::string::npos);
    rig.reading(180, 0, counted(640, 230));
    const port::TrafficAnswer answer = rig.after(180);
    REQUIRE(answer.traffic.is_known());
    const Traffic& traffic = answer.traffic.value();
    CHECK(traffic.duration == window);
    CHECK(traffic.num_req == 540.0);
    CHECK(traffic.isl == 1000.0);
    CHECK(traffic.osl == 100.0);
    CHECK(traffic.ttft == Millis{250.0});
    CHECK(!traffic.itl);
    CHECK(answer.remarks.empty());
}

TEST_CASE(
    "scrape: a frontend that starts anew counts from 0, also where a counter has overtaken its old value") {
    Rig rig;
    rig.reading(0, 0, counted(1000, 50));
    rig.reading(180, 0, counted(120, 90));  // finished: 90 since the start, not 40
    const Traffic traffic = rig.known(180);
    CHECK(traffic.num_req == 120.0);
    CHECK(traffic.isl == 1000.0);
    rig.reading(360, 0, counted(300, 270));
    CHECK(rig.known(360).num_req == 180.0);
}

TEST_CASE("scrape: a counter that stands still is idle, one that never came is, too") {
    Rig rig;
    rig.reading(0, 0, counted(100, 100));
    rig.reading(180, 0, counted(100, 100));
    CHECK(rig.after(180).traffic.is_idle());
    Rig fresh;
    fresh.reading(0, 0, {});
    fresh.reading(180, 0, {});
    CHECK(fresh.after(180).traffic.is_idle());
    fresh.reading(360, 0, counted(7, 5));
    CHECK(fresh.known(360).num_req == 7.0);  // born at 0 within the window
}

TEST_CASE("scrape: without a counter of starts finished requests count, and it is said (A03)") {
    Rig rig;
    rig.reading(0, 0, {std::nullopt, 10.0, 30.0, 10.0});
    rig.reading(180, 0, {std::nullopt, 40.0, 90.0, 40.0});
    const port::TrafficAnswer answer = rig.after(180);
    REQUIRE(answer.traffic.is_known());
    CHECK(answer.traffic.value().num_req == 30.0);
    REQUIRE(answer.remarks.size() == 1);
    CHECK(answer.remarks[0].find("requests_started_total") != std::string::npos);
    // Prompts are taken in, nothing finishes: busy, though no one can say how busy.
    rig.reading(360, 0, {std::nullopt, 40.0, 100.0, 40.0});
    CHECK(rig.why_unknown(360) == "requests are in flight, but none finished in the window");
    rig.reading(540, 0, {std::nullopt, 40.0, 100.0, 40.0});
    CHECK(rig.after(540).traffic.is_idle());
}

TEST_CASE("scrape: frontends add up, their means weighted by what each has served") {
    Rig rig{{"http://a/metrics", "http://b/metrics"}};
    for (const std::size_t process : {0U, 1U}) rig.reading(0, process, counted(100, 100));
    rig.reading(180, 0, counted(400, 400));
    rig.reading(180, 1, counted(200, 200));
    CHECK(rig.known(180).num_req == 400.0);
    CHECK(rig.known(180).isl == 1000.0);
}

TEST_CASE("scrape: a frontend that has had no request yet says nothing of how the others count") {
    Rig rig{{"http://a/metrics", "http://b/metrics"}};
    for (const double at : {0.0, 180.0}) {
        rig.reading(at, 0, counted(100 + at, 100 + at));
        rig.reading(at, 1, {});
    }
    CHECK(rig.known(180).num_req == 180.0);
    CHECK(rig.after(180).remarks.empty());
    rig.reading(360, 0, {280.0, 290.0, 290.0, 290.0});  // the last ones finish, none comes
    rig.reading(360, 1, {});
    CHECK(rig.after(360).traffic.is_idle());
}

TEST_CASE("scrape: one page that cannot be read makes the traffic unknown, until it is left out (A01)") {
    Rig rig{{"http://a/metrics", "http://b/metrics"}};
    for (const std::size_t process : {0U, 1U}) rig.reading(0, process, counted(0, 0));
    double at = 0.0;
    const auto next_window = [&](bool both) {
        at += 180;
        rig.reading(at, 0, counted(at, at));
        if (both) {
            rig.reading(at, 1, counted(at, at));
        } else {
            rig.history.add(1, at_seconds(at), failure("failed to connect"));
        }
    };
    next_window(false);
    CHECK(rig.why_unknown(at) == "http://b/metrics: failed to connect");
    next_window(true);  // the next good window is as any other, though the one before it is missing
    CHECK(rig.known(at).num_req == doctest::Approx(360.0));
    for (int i = 0; i < 3; ++i) {
        next_window(false);
        CHECK(rig.why_unknown(at) == "http://b/metrics: failed to connect");
    }
    next_window(false);
    const port::TrafficAnswer answer = rig.after(at);
    REQUIRE(answer.traffic.is_known());
    CHECK(answer.traffic.value().num_req == 180.0);
    CHECK(answer.remarks == std::vector<std::string>{"http://b/metrics skipped: failed to connect"});
}

TEST_CASE("scrape: with every page gone the traffic stays unknown") {
    Rig rig;
    rig.reading(0, 0, counted(0, 0));
    for (int i = 1; i < 9; ++i) {
        rig.history.add(0, at_seconds(180.0 * i), failure("failed to connect"));
        CHECK(rig.why_unknown(180.0 * i).find("failed to connect") != std::string::npos);
    }
}

TEST_CASE("scrape: a page of something else says so") {
    Rig rig;
    rig.history.add(0, at_seconds(0),
                    wire::parse_metrics_text("node_load1 0.5\n", wanted_metrics(MetricsOf::frontend)));
    CHECK(rig.why_unknown(0).find("not a frontend metrics endpoint: no metric named dynamo_frontend_") !=
          std::string::npos);
}

TEST_CASE("scrape: a model that nobody asks for is named after some windows (A04)") {
    Rig rig{{"http://a/metrics"}, "Llama"};
    rig.reading(0, 0, counted(0, 0));
    for (int i = 1; i <= 3; ++i) {
        CHECK(rig.history.never_matched().empty());
        rig.reading(180.0 * i, 0, counted(100.0 * i, 100.0 * i));
        CHECK(rig.why_unknown(180.0 * i) == "no series has model 'Llama' (model_name), found 'qwen'");
    }
    CHECK(rig.history.never_matched() == std::vector<std::string>{"model_name"});
    rig.reading(720, 0, {500, 500, 500, 500, "LLAMA"});
    CHECK(rig.known(720).num_req == 500.0);
    CHECK(rig.history.never_matched().empty());
}

TEST_CASE("scrape: short windows and long ones find their own beginnings") {
    Rig rig;
    for (int i = 0; i <= 40; ++i) rig.reading(5.0 * i, 0, counted(10.0 * i, 10.0 * i));
    CHECK(rig.known(200, Seconds{5.0}).num_req == 10.0);
    CHECK(rig.known(200, Seconds{180.0}).num_req == 360.0);
    // After a long pause the old readings are worth nothing.
    rig.reading(5000, 0, counted(10'000, 10'000));
    CHECK(rig.why_unknown(5000).find("waiting for a second scrape") != std::string::npos);
}

TEST_CASE("page increase: what has gone adds nothing, other buckets are another program") {
    const auto page = [](const std::string& text) {
        return *wire::parse_metrics_text(text, {{"a_total"}, {"h"}, ""});
    };
    const std::string buckets = "h_bucket{le=\"1\"} 2\nh_sum 3\nh_count 4\n";
    const auto gone =
        increase_between(page("a_total{m=\"x\"} 5\na_total{m=\"y\"} 50\n"), page("a_total{m=\"x\"} 8\n"));
    REQUIRE(gone.counters.size() == 1);
    CHECK(gone.counters[0].value == 3.0);
    const auto other = increase_between(page(buckets), page("h_bucket{le=\"2\"} 3\nh_sum 9\nh_count 9\n"));
    CHECK(other.histograms[0].count == 9.0);
    const auto same = increase_between(page(buckets), page("h_bucket{le=\"1\"} 3\nh_sum 9\nh_count 9\n"));
    CHECK(same.histograms[0].count == 5.0);
    CHECK(same.histograms[0].up_to == std::vector<double>{1.0});
}

TEST_CASE("scrape history: the routers' metrics count a disaggregated request once") {
    const std::string router = "dynamo_component_router_";
    ScrapeHistory history{{MetricsOf::router, {"http://a/metrics"}, {"dynamo", false, ""}, 3, true}};
    for (const double n : {0.0, 20.0}) {
        const std::string text =
            router + "requests_started_total " + std::to_string(2 * n) + "\n" +
            histogram(router + "input_sequence_tokens", R"(m",phase="prefill)", n, 900, 2000) +
            histogram(router + "input_sequence_tokens", R"(m",phase="decode)", n, 900, 2000) +
            histogram(router + "output_sequence_tokens", "m", 2 * n, 10.5, 50);
        history.add(0, at_seconds(9 * n), wire::parse_metrics_text(text, wanted_metrics(MetricsOf::router)));
    }
    const port::TrafficAnswer answer = history.read(at_seconds(180), window);
    REQUIRE(answer.traffic.is_known());
    CHECK(answer.traffic.value().num_req == 20);
    CHECK(answer.traffic.value().isl == 900);
    CHECK(answer.traffic.value().osl == 20);
    CHECK(answer.remarks.empty());
}

}  // namespace scrape_history_test
