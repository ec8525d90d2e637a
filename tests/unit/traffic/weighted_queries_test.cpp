#include "traffic/weighted_queries.hpp"

#include <doctest/doctest.h>

#include <cmath>

#include "answers.hpp"

namespace weighted_queries_test {

using namespace dynaplan;
using namespace dynaplan::traffic;
using namespace dynaplan::traffic::testing;

namespace {

constexpr Seconds window{180.0};

WeightedSettings settings() {
    WeightedSettings s;
    s.of = MetricsOf::frontend;
    s.series = {"ns-a", true, "Qwen"};
    s.range_min = window;
    return s;
}

wire::MetricLabels labels(const std::string& name_space, const std::string& instance = "a:8000") {
    return {{"dynamo_namespace", name_space}, {"model", "qwen"}, {"instance", instance}};
}

Answered counts(Asked what, double value) { return read(what, {series(labels("ns-a"), value)}); }

std::vector<Answered> busy() {
    return {counts(Asked::started, 5400), counts(Asked::completed, 1800), read(Asked::isl, 3000),
            read(Asked::osl, 300),        read(Asked::ttft, 0.21),        read(Asked::itl, 0.018),
            read(Asked::hit_rate, 0.4),   nothing(Asked::labels)};
}
std::vector<Answered> without_averages(std::vector<Answered> answers) {
    return with(std::move(answers), {read(Asked::isl, NAN), read(Asked::osl, NAN), read(Asked::ttft, NAN),
                                     read(Asked::itl, NAN), read(Asked::hit_rate, NAN)});
}

struct Plan {
    std::unique_ptr<QueryPlan> plan = weighted_queries(settings());
    port::TrafficAnswer read(const std::vector<Answered>& answers, Seconds of = window) {
        return plan->read(of, answers, now_s);
    }
    std::string why_unknown(const std::vector<Answered>& answers) {
        const port::TrafficAnswer answer = read(answers);
        CHECK(answer.traffic.is_unknown());
        CHECK(!answer.reason.empty());
        return answer.reason;
    }
    Traffic known(const std::vector<Answered>& answers, Seconds of = window) {
        const port::TrafficAnswer answer = read(answers, of);
        REQUIRE_MESSAGE(answer.traffic.is_known(), answer.reason);
        return answer.traffic.value();
    }
};

}  // namespace

TEST_CASE("weighted queries: the deployment's series are chosen in the query, sums are divided by sums") {
    const Plan p;
    const std::vector<Query> all = p.plan->queries(window);
    REQUIRE(all.size() == 8);
    const std::string ours = R"x({dynamo_namespace=~"(?i:ns[-_]a([-_][0-9a-f]{8})?)",model=~"(?i:Qwen)"})x";
    const std::string started = "dynamo_frontend_requests_started_total" + ours;
    CHECK(all[0].promql ==
          "sum by (dynamo_namespace, model, instance) (increase(" + started + "[180s])) and on() " + started);
    const std::string isl = "dynamo_frontend_input_sequence_tokens_";
    CHECK(all[2].promql == "sum(increase(" + isl + "sum" + ours + "[180s])) / sum(increase(" + isl + "count" +
                               ours + "[180s]))");
    CHECK(all[6].promql.find("dynamo_component_router_kv_hit_rate_sum{dynamo_namespace=~") !=
          std::string::npos);
    CHECK(all[6].promql.find("model") == std::string::npos);
    CHECK(all[7].what == Asked::labels);
    CHECK(p.plan->probe()->promql == "absent(dynamo_frontend_requests_total" + ours + ")");
}

TEST_CASE("weighted queries: demand is what arrives, not what is finished (A03)") {
    Plan p;
    const Traffic traffic = p.known(busy());
    CHECK(traffic.duration == window);
    CHECK(traffic.num_req == 5400.0);
    CHECK(traffic.isl == 3000.0);
    CHECK(traffic.osl == 300.0);
    CHECK(traffic.kv_hit_rate == 0.4);
    CHECK(traffic.ttft == Millis{210.0});
    CHECK(traffic.itl == Millis{18.0});
    CHECK(p.read(busy()).remarks.empty());
    CHECK(p.plan->queries(window).size() == 7);  // something is ours: no more look at all series
}

TEST_CASE("weighted queries: without a counter of starts finished requests count, and it is said (A03)") {
    Plan p;
    const auto old = with(busy(), {nothing(Asked::started)});
    CHECK(p.known(old).num_req == 1800.0);
    REQUIRE(p.read(old).remarks.size() == 1);
    CHECK(p.read(old).remarks[0].find("dynamo_frontend_requests_started_total") != std::string::npos);
    CHECK(p.known(with(busy(), {counts(Asked::started, NAN)})).num_req == 1800.0);
    // While frontends of both eras run, each counts as it can.
    const auto mixed =
        with(busy(),
             {read(Asked::completed, {series(labels("ns-a"), 1800), series(labels("ns-a", "b:8000"), 70)})});
    CHECK(p.known(mixed).num_req == 5470.0);
}

TEST_CASE("weighted queries: a readable 0 is idle, whatever the averages are (A02)") {
    Plan p;
    CHECK(p.read(without_averages(with(busy(), {counts(Asked::started, 0), counts(Asked::completed, 0)})))
              .traffic.is_idle());
    CHECK(p.read(with(busy(), {counts(Asked::started, 0)})).traffic.is_idle());  // the last ones finish
    const auto old = with(busy(), {nothing(Asked::started), counts(Asked::completed, 0)});
    CHECK(p.read(without_averages(old)).traffic.is_idle());
    CHECK(p.why_unknown(old) == "requests are in flight, but none finished in the window");
}

TEST_CASE("weighted queries: a count that cannot be read is unknown, never 0 (A01)") {
    Plan p;
    CHECK(p.why_unknown(without_averages(with(busy(), {failed(Asked::started)}))) ==
          "requests started: failed to connect");
    CHECK(p.why_unknown(with(busy(), {late(Asked::started)})) == "requests started: request timed out");
    CHECK(p.why_unknown(with(busy(), {nothing(Asked::started), failed(Asked::completed)})) ==
          "requests completed: failed to connect");
    CHECK(p.why_unknown(with(busy(), {counts(Asked::started, INFINITY)}))
              .ends_with("count is negative or not finite"));
    CHECK(p.why_unknown(with(busy(), {counts(Asked::started, -1)}))
              .ends_with("count is negative or not finite"));
    Answered wrong = counts(Asked::started, 5400);
    wrong.answer.malformed = 1;
    CHECK(p.why_unknown(with(busy(), {wrong})).ends_with("malformed series"));
    wrong.answer.malformed = 0;
    wrong.answer.repeated = 1;
    CHECK(p.why_unknown(with(busy(), {wrong})).ends_with("duplicate series"));
    wrong.answer.repeated = 0;
    wrong.answer.refusal = "'timeout: query timed out'";
    CHECK(p.why_unknown(with(busy(), {wrong})).ends_with("query timed out'"));
    CHECK(p.known(busy()).num_req == 5400.0);  // the next good window is as any other
}

TEST_CASE("weighted queries: an answer for another time than now is no reading") {
    Plan p;
    for (const double off : {-3600.0, -61.0, 61.0}) {
        Answered old = counts(Asked::started, 5400);
        old.answer.series[0].at += off;
        CHECK(p.why_unknown(with(busy(), {old})).find(" s from local time") != std::string::npos);
    }
    Answered close = counts(Asked::started, 5400);
    close.answer.series[0].at -= 59.0;
    CHECK(p.known(with(busy(), {close})).num_req == 5400.0);
}

TEST_CASE("weighted queries: lengths that no request of the window tells are those of the last that did") {
    Plan p;
    CHECK(p.why_unknown(without_averages(busy())) ==
          "input and output lengths unknown: no request has finished yet");
    CHECK(p.read(without_averages(busy())).unmeasured_requests == 5400.0);
    CHECK(p.known(busy()).osl == 300.0);
    const Traffic stuck = p.known(with(busy(), {read(Asked::isl, 4000), nothing(Asked::osl)}));
    CHECK(stuck.isl == 4000.0);
    CHECK(stuck.osl == 300.0);
    // A length that could not be asked for is another matter.
    CHECK(p.why_unknown(with(busy(), {failed(Asked::osl)})) == "OSL: failed to connect");
    CHECK(p.why_unknown(with(busy(), {read(Asked::isl, INFINITY)})).starts_with("ISL: "));
    CHECK(p.why_unknown(with(busy(), {read(Asked::isl, {series({{"a", "b"}}, 1), series({}, 2)})}))
              .starts_with("ISL: "));
}

TEST_CASE("weighted queries: what no decision needs may be missing") {
    Plan p;
    const Traffic traffic = p.known(with(busy(), {failed(Asked::ttft), read(Asked::itl, NAN),
                                                  read(Asked::hit_rate, 17), failed(Asked::labels)}));
    CHECK(traffic.num_req == 5400.0);
    CHECK(!traffic.ttft);
    CHECK(!traffic.itl);
    CHECK(!traffic.kv_hit_rate);
}

TEST_CASE(
    "weighted queries: series of another spelling are ours, those of a generation while none is plain "
    "(A04)") {
    Plan p;
    const auto started = [](std::vector<wire::PrometheusSeries> all) {
        return with(busy(), {read(Asked::started, std::move(all)), nothing(Asked::completed)});
    };
    CHECK(p.known(started({series(labels("ns_a_c76086f3"), 100)})).num_req == 100.0);
    CHECK(p.plan->queries(window)[2].promql.find("{8}") != std::string::npos);
    CHECK(p.known(started({series(labels("ns_a"), 10), series(labels("ns-a-20260101"), 1)})).num_req == 10.0);
    // Means have no labels left to look at: from now on their query asks for the plain name.
    CHECK(p.plan->queries(window)[2].promql.find("{8}") == std::string::npos);
    CHECK(p.plan->queries(window)[0].promql.find("{8}") != std::string::npos);
}

TEST_CASE("weighted queries: selectors that match nothing are named after some windows (A04)") {
    Plan p;
    wire::MetricLabels other = labels("ns-b");
    other.erase("instance");
    const auto none = with(busy(), {nothing(Asked::started), nothing(Asked::completed),
                                    read(Asked::labels, {series(other, 3)})});
    for (int i = 0; i < 3; ++i) {
        CHECK(p.plan->never_matched().empty());
        CHECK(p.why_unknown(none) == "no series has dynamo_namespace 'ns-a' (namespace), found 'ns-b'");
    }
    CHECK(p.plan->never_matched() == std::vector<std::string>{"namespace"});
    CHECK(p.why_unknown(with(none, {failed(Asked::labels)})) == "labels: failed to connect");
    CHECK(p.known(busy()).num_req == 5400.0);
    CHECK(p.plan->never_matched().empty());
    std::vector<Answered> gone = with(busy(), {nothing(Asked::started), nothing(Asked::completed)});
    gone.pop_back();
    CHECK(p.why_unknown(gone).starts_with("the series of dynamo_frontend_requests_total disappeared"));
}

TEST_CASE("weighted queries: a short window is a share of a range in which Prometheus has samples") {
    Plan p;
    CHECK(p.plan->queries(Seconds{5.0})[0].promql.find("[180s]") != std::string::npos);
    CHECK(p.known(busy(), Seconds{5.0}).num_req == doctest::Approx(150.0));
    CHECK(p.known(busy(), Seconds{5.0}).duration == Seconds{5.0});
    CHECK(p.plan->queries(Seconds{600.0})[0].promql.find("[600s]") != std::string::npos);
    CHECK(p.known(busy(), Seconds{600.0}).num_req == 5400.0);
}

TEST_CASE("weighted queries: the accept length of each engine, where it is wanted (specification 1.7)") {
    const auto query = [](EngineMetrics::Engine engine) {
        WeightedSettings s = settings();
        s.engines = EngineMetrics{engine, {"backend", "tensorrt_llm"}};
        return weighted_queries(s)->queries(window)[7].promql;
    };
    const std::string workers =
        R"x({dynamo_namespace=~"(?i:ns[-_]a([-_][0-9a-f]{8})?)",model=~"(?i:Qwen)",dynamo_endpoint="generate",)x"
        R"x(dynamo_component=~"backend|tensorrt_llm"}[180s])))x";
    CHECK(query(EngineMetrics::Engine::vllm) ==
          "1 + (sum(rate(vllm:spec_decode_num_accepted_tokens_total" + workers +
              ") / (sum(rate(vllm:spec_decode_num_drafts_total" + workers + ")");
    CHECK(query(EngineMetrics::Engine::sglang) == "avg(avg_over_time(sglang:spec_accept_length" + workers);
    CHECK(query(EngineMetrics::Engine::trtllm) ==
          "avg(avg_over_time(trtllm_spec_decode_acceptance_length" + workers);
    Plan p;
    std::vector<Answered> answers = busy();
    answers.push_back(read(Asked::accept_length, 1.8));
    CHECK(p.known(answers).accept_length == 1.8);
    CHECK(!p.known(busy()).accept_length);
}

TEST_CASE("weighted queries: the routers' metrics count a disaggregated request once") {
    Plan p{weighted_queries(
        {.of = MetricsOf::router, .series = {"ns-a", true, ""}, .engines = {}, .disaggregated = true})};
    CHECK(std::ranges::count(p.plan->queries(window), Asked::phases, &Query::what) == 1);
    std::vector<Answered> answers = with(busy(), {counts(Asked::started, 40), read(Asked::osl, 10.5)});
    answers.push_back(
        read(Asked::phases, {series({{"phase", "prefill"}}, 20), series({{"phase", "decode"}}, 20)}));
    answers.push_back(read(Asked::outputs, 40));
    CHECK(p.known(answers).num_req == 20);
    CHECK(p.known(answers).osl == 20);
    // Only prefills have finished, so the last length stays.
    CHECK(p.known(with(answers, {read(Asked::osl, 1), read(Asked::outputs, 20)})).osl == 20);
    CHECK(p.read(with(answers, {read(Asked::phases, 40)})).remarks.at(0).find("no phase label") !=
          std::string::npos);
    CHECK(p.why_unknown(with(answers, {late(Asked::phases)})) == "requests by phase: request timed out");
}

}  // namespace weighted_queries_test
