#include "engines/engine_reader.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <fstream>
#include <iterator>
#include <sstream>

#include "support/paths.hpp"

namespace engine_reader_test {

using namespace dynaplan;

namespace {

std::string series_line(const std::string& name, const std::string& labels, double value) {
    return name + "{" + labels + "} " + std::to_string(value) + "\n";
}

// After `s` seconds of 50 passes and 2 requests each, with a batch of 10.
std::string vllm_page(double s, double running = 10.0, double waiting = 0.0, int rank = 0) {
    std::string page;
    const auto add = [&](const std::string& name, double value, const std::string& more = "") {
        page += series_line("vllm:" + name, "engine=\"" + std::to_string(rank) + "\"" + more, value);
    };
    add("num_requests_running", running);
    add("num_requests_waiting", waiting);
    add("iteration_tokens_total_count", 50 * s);
    add("inter_token_latency_seconds_count", 500 * s);
    add("inter_token_latency_seconds_sum", 10 * s);
    add("time_to_first_token_seconds_count", 2 * s);
    add("prompt_tokens_total", 4000 * s);
    add("prompt_tokens_by_source_total", 3000 * s, R"(,source="local_compute")");
    add("prompt_tokens_by_source_total", 1000 * s, R"(,source="local_cache_hit")");
    add("prefix_cache_hits_total", 1000 * s);
    add("kv_cache_usage_perc", 0.25);
    add("cache_config_info", 1, R"(,block_size="16",kv_cache_size_tokens="None",num_gpu_blocks="5000")");
    return page;
}

// The same work for each of `schedulers`.
std::string sglang_page(double s, const std::vector<std::string>& schedulers, double ranks = 1.0) {
    std::string page;
    for (const std::string& labels : schedulers) {
        page += series_line("sglang:num_running_reqs", labels + R"(,priority="1")", 4);
        page += series_line("sglang:num_running_reqs", labels + R"(,priority="")", 10);
        page += series_line("sglang:num_queue_reqs", labels, 0);
        page += series_line("sglang:num_used_tokens", labels, 20'000);
        if (s <= 0.0) continue;
        page +=
            series_line("sglang:cuda_graph_passes_total", labels + R"(,mode="decode_cuda_graph")", 40 * s);
        page += series_line("sglang:cuda_graph_passes_total", labels + R"(,mode="decode_none")", 10 * s);
        page += series_line("sglang:cuda_graph_passes_total", labels + R"(,mode="prefill_none")", 2 * s);
        page += series_line("sglang:realtime_tokens_total", labels + R"(,mode="decode")", 500 * s);
        page += series_line("sglang:realtime_tokens_total", labels + R"(,mode="prefill_compute")", 3000 * s);
        page += series_line("sglang:realtime_tokens_total", labels + R"(,mode="prefill_cache")", 1000 * s);
    }
    if (s <= 0.0) return page;
    for (const char* labels : {R"(is_streaming="true")", R"(is_streaming="false")"})
        page += series_line("sglang:time_to_first_token_seconds_count", labels, ranks * s);
    return page + series_line("sglang:inter_token_latency_seconds_count", "", ranks * 500 * s) +
           series_line("sglang:inter_token_latency_seconds_sum", "", ranks * 10 * s);
}

constexpr PassTotals one_second{50.0, 1.0, 2.0, 3000.0, 1000.0, 500.0, 1e6, 10.0};

std::string renamed(std::string text, const std::string& from, const std::string& to) {
    for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
        text.replace(at, from.size(), to);
    return text;
}

// Reads one page per second.
struct EachSecond {
    engines::EngineReader reader{{"w"}};
    Seconds now{0.0};
    engines::EngineScrape operator()(const std::string& page) {
        auto scrape = reader.read(page, now += Seconds{1.0});
        if (!scrape) FAIL(scrape.error().message);
        return std::move(*scrape);
    }
    bool refuses(const std::string& page, const char* words) {
        const auto scrape = reader.read(page, now += Seconds{1.0});
        return !scrape && scrape.error().message.find(words) != std::string::npos;
    }
};

}  // namespace

TEST_CASE("engine reader: old and new vLLM names give the same totals, mean pass and queue") {
    for (const auto& [from, to] : {std::pair{"vllm:", "vllm:"},
                                   {"vllm:", "vllm_"},
                                   {"inter_token_latency", "time_per_output_token"},
                                   {"kv_cache_usage", "gpu_cache_usage"},
                                   {"by_source", "other"},
                                   {"engine=", "model_name="}}) {
        EachSecond read;
        const engines::EngineScrape first = read(renamed(vllm_page(7), from, to));
        CHECK(first.reports.empty());
        CHECK(first.capabilities.max_kv_tokens == 80'000);
        const FpmArrived report = read(renamed(vllm_page(8, 10, 3), from, to)).reports.at(0);
        CHECK(report.totals == one_second);
        CHECK(report.fpm.pass.wall_time == 0.02);
        CHECK(report.fpm.pass.scheduled.num_decode_requests == 10);
        CHECK(report.fpm.pass.queued.sum_prefill_tokens == 6000);
    }
}

TEST_CASE("engine reader: vLLM ranks report separately and share the KV blocks") {
    EachSecond read;
    read(vllm_page(1) + vllm_page(1, 0, 0, 1));
    const engines::EngineScrape scrape = read(vllm_page(2) + vllm_page(1, 0, 0, 1));
    CHECK(scrape.capabilities.max_kv_tokens == 40'000);
    CHECK_FALSE(is_idle_heartbeat(scrape.reports.at(0).fpm.pass));
    CHECK(is_idle_heartbeat(scrape.reports.at(1).fpm.pass));
}

TEST_CASE("engine reader: SGLang counts one tensor rank per engine, from counters that appear late") {
    const std::vector<std::string> schedulers{R"(dp_rank="0",tp_rank="1")", R"(dp_rank="0",tp_rank="0")",
                                              R"(dp_rank="1",tp_rank="2")", R"(dp_rank="1",tp_rank="3")"};
    EachSecond read;
    read(sglang_page(0, schedulers, 2));
    const engines::EngineScrape scrape = read(sglang_page(1, schedulers, 2));
    CHECK(scrape.reports.size() == 2);
    for (const FpmArrived& report : scrape.reports) CHECK(report.totals == one_second);
}

TEST_CASE("engine reader: SGLang's gauges may lag for half a minute before the load is unknown") {
    EachSecond read;
    const std::string page = sglang_page(5, {R"(tp_rank="0")"});
    for (int i = 0; i < 30; ++i) read(page);
    CHECK(is_idle_heartbeat(read(page).reports.at(0).fpm.pass));
    for (int i = 0; i < 10; ++i) read(page);
    CHECK(read(page).reports.empty());
}

TEST_CASE("engine reader: the role on a page is used, and must agree with the configuration") {
    const std::string page = sglang_page(1, {R"(engine_type="prefill")"});
    CHECK(EachSecond{engines::EngineReader{{"w", {}, false}}}(page).role == Role::prefill);
    CHECK(EachSecond{engines::EngineReader{{"w", Role::decode, false}}}.refuses(page, "role prefill"));
    CHECK(EachSecond{}.refuses(page, "role prefill"));
}

TEST_CASE("engine reader: resets, hangs and load balancers give no report instead of zero load") {
    EachSecond read;
    read(vllm_page(100));
    CHECK(read(vllm_page(100)).reports.empty());
    const engines::EngineScrape reset = read(vllm_page(1));
    CHECK((reset.reset && reset.reports.empty()));
    CHECK(read(vllm_page(2)).reports.at(0).totals == one_second);
    read(vllm_page(0));
    const engines::EngineScrape balanced = read(vllm_page(104));
    CHECK(balanced.reports.empty());
    CHECK(balanced.notices.back().find("load balancer") != std::string::npos);
}

TEST_CASE("engine reader: a bad page is refused, and the next one covers its time") {
    EachSecond read;
    const std::string page = vllm_page(1);
    read(page);
    CHECK(read.refuses("\n<!DOCTYPE html><p>Bad Gateway", "HTML"));
    CHECK(read.refuses("", "--enable-metrics"));
    CHECK(read.refuses(page.substr(0, page.size() - 3), "truncated"));
    CHECK(read.refuses(renamed(page, "waiting", "other"), "series vllm:num_requests_waiting"));
    CHECK(read.refuses(renamed(page, "} 500.000000", "} NaN"), "inter_token_latency_seconds_count"));
    CHECK(read.refuses(page + renamed(page, "{", R"({pod="b",)"), "several servers"));
    std::string many;
    for (int rank = 0; rank <= 1024; ++rank)
        many += series_line("vllm:num_requests_running", "engine=\"" + std::to_string(rank) + "\"", 0);
    CHECK(read.refuses(many, "1024"));
    CHECK(read(vllm_page(9)).reports.at(0).totals.value_or(PassTotals{}).seconds == 8.0);
}

TEST_CASE("engine reader: a notice names the KV cache size until it is configured, and no batch limit") {
    CHECK(EachSecond{}(vllm_page(1)).notices.empty());
    const std::string page = renamed(vllm_page(1), "cache_config_info", "other");
    CHECK(EachSecond{}(page).notices.at(0).find("capabilities.decode.max_kv_tokens") != std::string::npos);
    engines::EngineReaderOptions options{"w"};
    options.capabilities.decode.max_kv_tokens = 8000;
    CHECK(EachSecond{engines::EngineReader{options}}(page).notices.empty());
}

// The file has the series of llama-server build 9222 from idle through overload, with 32 tokens in and out.
TEST_CASE("engine reader: a real llama-server's busy time and requests match what its client measured") {
    std::ifstream file{support::source_path("tests/unit/engines/llama_scrapes.txt")};
    std::string header;
    std::getline(file, header);
    std::istringstream columns{header};
    const std::vector<std::string> names{std::istream_iterator<std::string>{columns}, {}};
    engines::EngineReader reader{{.worker_id = "w", .input_length = 32.0}};
    PassTotals sum;
    for (double at = 0.0, busy = 0.0, sent = 0.0; file >> at >> busy >> sent;) {
        std::string page;
        double value = 0.0;
        for (std::size_t i = 3; i < names.size() && file >> value; ++i)
            page += series_line("llamacpp:" + names[i], "", value);
        const auto scrape = reader.read(page, Seconds{at});
        REQUIRE(scrape);
        for (const FpmArrived& report : scrape->reports) {
            const PassTotals totals = report.totals.value_or(PassTotals{});
            sum.seconds += totals.seconds;
            sum.requests += totals.requests;
            sum.decodes += totals.decodes;
        }
        CHECK(std::abs(sum.seconds - busy) < 0.3 + 0.05 * busy);
    }
    CHECK(sum.requests == 217.0);
    CHECK(sum.decodes == doctest::Approx(217.0 * 31.0).epsilon(0.02));
}

namespace {

// The totals of the third second, from SGLang gauges and counter rates.
using NamedValues = std::initializer_list<std::pair<const char*, double>>;
PassTotals sglang_totals(Role role, NamedValues gauges, NamedValues rates) {
    EachSecond read{engines::EngineReader{{"w", role, role == Role::decode}}};
    engines::EngineScrape scrape;
    for (int s = 1; s <= 3; ++s) {
        std::ostringstream page;
        for (const auto& [name, value] : gauges) page << "sglang:" << name << ' ' << value << '\n';
        for (const auto& [name, value] : rates) page << "sglang:" << name << ' ' << value * s << '\n';
        scrape = read(page.str());
    }
    return scrape.reports.at(0).totals.value_or(PassTotals{});
}

}  // namespace

TEST_CASE("engine reader: without its timer, an SGLang prefill engine has a known time only behind a queue") {
    for (const double waiting : {0.0, 5.0}) {
        const PassTotals t =
            sglang_totals(Role::prefill, {{"num_running_reqs", 0}, {"num_queue_reqs", waiting}},
                          {{"num_requests_total", 9},
                           {"prompt_tokens_total", 18'000},
                           {"inter_token_latency_seconds_count", 9},
                           {"inter_token_latency_seconds_sum", 0.001}});
        CHECK(t.decodes == 0.0);
        CHECK(t.seconds == (waiting > 0.0 ? 1.0 : 0.0));
        CHECK(t.running == 1.0);
    }
}

TEST_CASE("engine reader: requests in a KV transfer are still running") {
    CHECK(sglang_totals(
              Role::prefill,
              {{"num_running_reqs", 0}, {"num_queue_reqs", 0}, {"num_prefill_inflight_queue_reqs", 2}}, {})
              .running == 2.0);
}

TEST_CASE("engine reader: tokens that SGLang counts within TTFT are timed once") {
    for (const double later_tokens : {0.0, 20.0}) {
        const PassTotals t =
            sglang_totals(Role::decode, {{"num_running_reqs", 1}, {"num_queue_reqs", 0}},
                          {{R"(cuda_graph_passes_total{mode="decode_none"})", 40 + later_tokens},
                           {R"(realtime_tokens_total{mode="decode"})", 40 + later_tokens},
                           {"prompt_tokens_total", 1000},
                           {"time_to_first_token_seconds_count", 1},
                           {"time_to_first_token_seconds_sum", 0.5},
                           {"inter_token_latency_seconds_count", later_tokens},
                           {"inter_token_latency_seconds_sum", 0.01 * later_tokens}});
        CHECK(t.seconds == doctest::Approx(0.5 + 0.01 * later_tokens).epsilon(0.02));
    }
}

TEST_CASE("engine reader: passes that several API servers count do not shorten the pass time") {
    EachSecond read;
    read(vllm_page(0));
    const auto scrape = read(renamed(vllm_page(1), "} 50.0", "} 200.0"));
    CHECK(scrape.reports.at(0).totals == one_second);
}

TEST_CASE("engine reader: an invalid optional gauge is absent, and Ray's pages are refused") {
    CHECK(EachSecond{}(renamed(vllm_page(1), "0.250000", "-nan")).ranks.size() == 1);
    CHECK(EachSecond{}.refuses(renamed(vllm_page(1), "vllm:", "ray_vllm_"), "Ray"));
}

TEST_CASE("engine reader: counters that are missing from one page do not return as a burst") {
    const auto page = [](double s) { return sglang_page(s, {R"(tp_rank="0")"}); };
    EachSecond read;
    read(page(1000));
    CHECK(read(page(0)).reports.empty());
    CHECK(read(page(1002)).reports.empty());
    CHECK(read(page(1003)).reports.at(0).totals == one_second);
}

TEST_CASE("engine reader: a vLLM prefill engine is busy until its KV has been read, for a minute at most") {
    EachSecond read{engines::EngineReader{{"w", Role::prefill, false}}};
    const auto running = [&](const std::string& page) {
        return read(page).reports.at(0).totals.value_or(PassTotals{}).running;
    };
    read(vllm_page(1));
    CHECK(running(vllm_page(2, 0)) == 1.0);
    CHECK(running(renamed(vllm_page(2, 0), "0.250000", "0")) == 0.0);
    CHECK(running(vllm_page(2, 0)) == 1.0);
    for (int i = 0; i < 60; ++i) read(vllm_page(2, 0));
    CHECK(running(vllm_page(2, 0)) == 0.0);
}

TEST_CASE("engine reader: requests that vLLM has just deferred are not a queue, but keep the engine busy") {
    const std::string deferred =
        series_line("vllm:num_requests_waiting_by_reason", R"(engine="0",reason="deferred")", 6);
    EachSecond read;
    read(vllm_page(1));
    CHECK(read(vllm_page(2, 10, 8) + deferred).reports.at(0).fpm.pass.queued.num_prefill_requests == 2);
    CHECK(read(vllm_page(2, 0, 6) + deferred).reports.at(0).totals.value_or(PassTotals{}).running == 6.0);
}

TEST_CASE("engine reader: deferred requests that pile up beside an idle engine are not its queue") {
    EachSecond read;
    const auto queue_with = [&read](double second, double running, double deferred) {
        const std::string page =
            vllm_page(second, running, deferred) +
            series_line("vllm:num_requests_waiting_by_reason", R"(engine="0",reason="deferred")", deferred);
        return read(page).reports.at(0).fpm.pass.queued.num_prefill_requests;
    };
    read(vllm_page(1));
    queue_with(2, 0, 200);
    CHECK(queue_with(2, 0, 200) > 100);  // as on an engine that hangs
    CHECK(queue_with(2, 0, 210) == 0);
    CHECK(queue_with(3, 10, 220) == 0);
    queue_with(4, 10, 0);
    queue_with(5, 10, 200);
    CHECK(queue_with(6, 10, 210) > 100);
}

TEST_CASE("engine reader: more prompt tokens than the cache could hold are no cache hits") {
    EachSecond read;
    read(vllm_page(1));
    const std::string more = series_line("vllm:prompt_tokens_total", R"(engine="0")", 1e9);
    const std::string page = renamed(vllm_page(2), "vllm:prompt_tokens_total", "vllm:other_total") + more;
    CHECK(read(page).reports.at(0).totals.value_or(PassTotals{.cached_tokens = 1e9}).cached_tokens < 1e5);
}

TEST_CASE("engine reader: a configured KV size overrides the page") {
    engines::EngineReaderOptions options{"w"};
    options.capabilities.decode.max_kv_tokens = 8000;
    EachSecond read{engines::EngineReader{options}};
    const auto without_hits = [](double s) {
        return renamed(renamed(vllm_page(s), "by_source", "other"), "hits", "other");
    };
    CHECK_FALSE(read(without_hits(1)).capabilities.max_kv_tokens.has_value());
    CHECK(read(without_hits(2)).reports.at(0).fpm.pass.scheduled.sum_decode_kv_tokens == 2000);
}

TEST_CASE("engine reader: a long pass keeps its time although the gauges showed no request") {
    EachSecond read;
    for (int i = 0; i < 6; ++i) read(vllm_page(0, 0));
    CHECK(read(vllm_page(5, 0)).reports.at(0).totals.value_or(PassTotals{}).seconds > 4.9);
}

TEST_CASE("engine reader: vLLM is paused from a call of /pause until one of /resume, or a first token") {
    const auto page = [](double s, double pauses, double resumes) {
        const auto calls = [](const std::string& path, double count) {
            return series_line("http_requests_total", "handler=\"" + path + R"(",method="POST",status="2xx")",
                               count);
        };
        return vllm_page(s, 0) + calls("/pause", pauses) + calls("/resume", resumes);
    };
    EachSecond read;
    CHECK_FALSE(read(page(1, 1, 1)).asleep);
    CHECK(read(page(2, 2, 1)).asleep);
    CHECK(read(page(2, 2, 1)).asleep);
    CHECK_FALSE(read(page(2, 2, 2)).asleep);
    CHECK(read(page(2, 3, 2)).asleep);
    CHECK_FALSE(read(page(3, 3, 2)).asleep);
    CHECK(EachSecond{}(page(1, 2, 1)).asleep);
}

TEST_CASE("engine reader: the pause of a preempted request is neither pass time nor a larger batch") {
    EachSecond read;
    read(vllm_page(0) + "vllm:num_preemptions_total 0\n");
    const std::string page = renamed(vllm_page(1), "sum{engine=\"0\"} 10.0", "sum{engine=\"0\"} 60.0");
    CHECK(read(page + "vllm:num_preemptions_total 1\n").reports.at(0).totals == one_second);
}

}  // namespace engine_reader_test
