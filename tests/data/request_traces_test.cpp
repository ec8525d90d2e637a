// Public request traces as load_predictor_warmup_trace reads them, against the figures that come with them.
#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <string>

#include "app/input/traffic_history.hpp"
#include "data_files.hpp"

namespace dynaplan::request_traces_test {

namespace {

constexpr Seconds interval{180.0};
constexpr wire::WindowRules all_windows{wire::EmptyWindows::zeros, wire::CutWindow::as_it_is};

app::TraceResult<app::TrafficHistory> read(const std::string& name, Seconds window = interval) {
    return app::read_traffic_history((data::folder() / "traces" / name).string(), window, all_windows);
}

}  // namespace

TEST_CASE("data: public request traces have the counts, spans and lengths that are published with them") {
    struct Published {
        const char* name;
        wire::RequestFormat format;
        double requests;
        double span_s;
        double isl;  // mean
        double osl;
    };
    using enum wire::RequestFormat;
    const Published traces[]{
        {"mooncake_conversation_trace.jsonl", mooncake, 12031, 3537, 12035, 343},
        {"dynamo_mooncake_trace_1000.jsonl", mooncake, 1000, 177, 9792, 199},
        {"dynamo_replay_mooncake_tiny.jsonl", mooncake, 16, 3, 9663, 272},
        {"azure_llm_2023_conv.csv", azure, 19366, 3502, 1155, 211},
        {"ragpulse_first5days.jsonl", ragpulse, 5167, 431998, 2937, 277},
        {"dynamo_pi_request_trace.jsonl", dynamo, 17, 162, 3913, 476},
        {"dynamo_pi_request_trace.jsonl.gz", dynamo, 17, 162, 3913, 476},
        {"llmservingsim_sharegpt-llama-3.1-8b-300-sps10.lengths.jsonl", llmservingsim, 300, 29, 857, 653},
    };
    for (const Published& p : traces) {
        CAPTURE(p.name);
        const auto history = read(p.name);
        REQUIRE(history);
        CHECK(history->format == p.format);
        CHECK(history->traffic.requests == p.requests);
        CHECK(history->remarks().empty());
        const double span = (history->traffic.last - history->traffic.first).count();
        CHECK(std::abs(span - p.span_s) <= 0.5);
        double input = 0.0;
        double output = 0.0;
        for (const Traffic& t : history->traffic.windows) {
            input += t.num_req * t.isl;
            output += t.num_req * t.osl;
        }
        CHECK(std::abs(input / p.requests - p.isl) <= 0.5);
        CHECK(std::abs(output / p.requests - p.osl) <= 0.5);
    }
}

TEST_CASE("data: two weeks of ServeGen's rates, in their own windows and in ours") {
    const struct {
        const char* name;
        double requests;
        std::ptrdiff_t empty;
    } models[]{{"servegen/language_m-mid_aggregate_10min.csv", 2'165'253'970, 84},
               {"servegen/language_m-large_aggregate_10min.csv", 236'892'826, 0}};
    for (const auto& model : models) {
        CAPTURE(model.name);
        const auto own = read(model.name, Seconds{600.0});
        REQUIRE(own);
        CHECK(own->traffic.windows.size() == 2016);
        CHECK(own->traffic.requests == doctest::Approx(model.requests).epsilon(1e-6));
        CHECK(std::ranges::count(own->traffic.windows, 0.0, &Traffic::num_req) == model.empty);
        const auto ours = read(model.name);
        REQUIRE(ours);
        CHECK(ours->traffic.windows.size() == 2016 * 600 / 180);
        CHECK(ours->traffic.requests == doctest::Approx(own->traffic.requests));
    }
}

TEST_CASE("data: the reuse of prefixes in Mooncake's conversations") {
    const auto trace = app::scan_request_files(
        {(data::folder() / "traces/mooncake_conversation_trace.jsonl").string()}, {}, true);
    REQUIRE(trace);
    const engines::ReuseRates reuse = trace->reuse.value_or(engines::ReuseRates{});
    CHECK(reuse.block_tokens == 512.0);
    CHECK(reuse.hashed_share == 1.0);
    // An exact count, without sampling, gives 0.374.
    CHECK(std::abs(reuse.unlimited - 0.374) < 0.01);
    CHECK(reuse.small_cache < 0.1);
}

TEST_CASE("data: a trace without the lengths of the answers is refused, not read as one of no answers") {
    const auto history = read("burstgpt_first500_reconstructed.csv");
    REQUIRE(!history);
    CHECK(history.error().message.find("osl=NAME") != std::string::npos);
}

TEST_CASE("data: a folder with a trace in both forms would count its requests twice") {
    const auto history = read("");
    REQUIRE(!history);
    CHECK(history.error().message.find("also exists as .gz") != std::string::npos);
}

}  // namespace dynaplan::request_traces_test
