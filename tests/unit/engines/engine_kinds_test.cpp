// How each engine really counts, and what the reader makes of it.
#include <doctest/doctest.h>

#include <cmath>
#include <cstdio>
#include <functional>

#include "engines/engine_reader.hpp"

namespace engine_kinds_test {

using namespace dynaplan;

namespace {

using PageValues = std::map<std::string, double>;
using PageAt = std::function<PageValues(double seconds)>;

// The sums over one scrape per second.
struct Scraped {
    PassTotals sum;
    double silent = 0.0;  // windows without a report
    engines::EngineScrape last;
    std::vector<LatencyObserved> latencies;
    double rejected = 0.0;

    [[nodiscard]] std::int64_t queue() const {
        return last.reports.at(0).fpm.pass.queued.num_prefill_requests;
    }
};

std::string page_text(const std::string& prefix, const PageValues& values, int digits = 15) {
    std::string text;
    for (const auto& [name, value] : values) {
        std::array<char, 32> number{};
        (void)std::snprintf(number.data(), number.size(), "%.*g", digits, value);
        text += (name.starts_with("http_") ? "" : prefix) + name + " " + number.data() + "\n";
    }
    return text;
}

Scraped scrape_for(int seconds, const std::string& prefix, const PageAt& page_at,
                   engines::EngineReaderOptions options = {"w"}) {
    engines::EngineReader reader{std::move(options)};
    engines::FleetOutcomes outcomes;
    Scraped out;
    for (int s = 0; s <= seconds; ++s) {
        auto scrape = reader.read(page_text(prefix, page_at(s), prefix == "llamacpp:" ? 6 : 15), Seconds{s});
        if (!scrape) FAIL(scrape.error().message);
        out.last = std::move(*scrape);
        if (!out.last.outcome) continue;
        out.silent += out.last.reports.empty() ? 1.0 : 0.0;
        for (const FpmArrived& report : out.last.reports) {
            for (const auto member :
                 {&PassTotals::passes, &PassTotals::seconds, &PassTotals::requests,
                  &PassTotals::prompt_tokens, &PassTotals::decodes, &PassTotals::kv_tokens})
                out.sum.*member += report.totals.value_or(PassTotals{}).*member;
        }
        for (const EventBody& event : outcomes.add("w", out.last.role, *out.last.outcome, Seconds{s})) {
            if (const auto* latency = std::get_if<LatencyObserved>(&event)) out.latencies.push_back(*latency);
            if (const auto* unserved = std::get_if<UnservedObserved>(&event))
                out.rejected += unserved->rejected.value_or(0.0);
        }
    }
    return out;
}

// 4 requests/s of 500 tokens in a batch of 10, with 50 passes per second.
PageValues busy_vllm(double s, PageValues other = {}) {
    other.merge(PageValues{{"num_requests_running", 10},
                           {"num_requests_waiting", 0},
                           {"iteration_tokens_total_count", 50 * s},
                           {"inter_token_latency_seconds_count", 500 * s},
                           {"inter_token_latency_seconds_sum", 10 * s},
                           {"time_to_first_token_seconds_count", 4 * s},
                           {"prompt_tokens_total", 2000 * s}});
    return other;
}

// The scheduler's series of one rank.
PageValues sglang_rank(double s, int rank, double batch, double passes) {
    const std::string labels = "{dp_rank=\"" + std::to_string(rank) + "\"";
    return {{"num_running_reqs" + labels + "}", batch},
            {"num_queue_reqs" + labels + "}", 0},
            {"cuda_graph_passes_total" + labels + R"(,mode="decode_none"})", passes * s},
            {"realtime_tokens_total" + labels + R"(,mode="decode"})", batch * passes * s},
            {"realtime_tokens_total" + labels + R"(,mode="prefill_compute"})", 900 * s},
            {"queue_time_seconds_count" + labels + "}", 3 * s}};
}

double count_up_to(const LatencyHistogram& histogram, double ms) {
    double sum = 0.0;
    for (std::size_t i = 0; i < histogram.counts.size() && histogram.up_to_ms[i] <= ms; ++i)
        sum += histogram.counts[i];
    return sum;
}

}  // namespace

TEST_CASE("engine kinds: deferred requests are a queue if they pile up, but not while they load their KV") {
    const auto deferring = [](const std::function<double(double)>& count) {
        return [count](double s) {
            return busy_vllm(s, {{"num_requests_waiting", count(s)},
                                 {R"(num_requests_waiting_by_reason{reason="deferred"})", count(s)}});
        };
    };
    CHECK(scrape_for(10, "vllm:", deferring([](double s) { return 30 * s; })).queue() == 250);
    CHECK(scrape_for(10, "vllm:", deferring([](double) { return 40; })).queue() == 20);
    CHECK(scrape_for(10, "vllm:", deferring([](double) { return 4 * 4.0; })).queue() == 0);  // for 4 s each
    CHECK(scrape_for(10, "vllm:", deferring([](double s) { return s < 10 ? 0 : 90; })).queue() == 0);
    const auto few = deferring([](double) { return 4; });
    CHECK(scrape_for(10, "vllm:", few, {"w", Role::decode, false}).queue() == 0);
}

TEST_CASE("engine kinds: an engine that always has requests is busy, whatever its ITL says") {
    for (const auto& wrong : {std::pair{1.0, 0.0}, {0.7, 0.0}, {0.5, 0.0}, {0.001, 0.0}, {0.2, 60.0}}) {
        const auto page = [shown = wrong.first, from = wrong.second](double s) {
            const double timed = std::min(s, from + shown * (s - from));
            return busy_vllm(s, {{"inter_token_latency_seconds_sum", 10 * timed}});
        };
        CHECK(scrape_for(200, "vllm:", page).sum.seconds == doctest::Approx(200.0).epsilon(0.03));
    }
}

TEST_CASE("engine kinds: the fuller of SGLang's two pools tells how many requests fit") {
    const auto share_in_use = [](double usage) {
        const auto page = [usage](double s) {
            PageValues values = sglang_rank(s, 0, 24, 50);
            values.merge(PageValues{{R"(num_used_tokens{dp_rank="0"})", 10'000},
                                    {R"(max_total_num_tokens{dp_rank="0"})", 100'000},
                                    {R"(token_usage{dp_rank="0"})", usage}});
            return values;
        };
        return scrape_for(10, "sglang:", page).sum.kv_tokens / (10 * 50) / 100'000;
    };
    CHECK(share_in_use(0.1) == doctest::Approx(0.1));
    CHECK(share_in_use(0.98) == doctest::Approx(0.98).epsilon(0.02));
}

TEST_CASE("engine kinds: a long prompt counts once and in full, while the KV cache fills") {
    const auto prompts = [](bool filling) {
        return [filling](double s) -> PageValues {
            const double phase = std::fmod(s, 40.0);
            const double done = std::floor((s + 10.0) / 40.0);  // each takes 30 s
            const bool running = phase > 0.0 && phase < 30.0;
            return {{"num_requests_running", running ? 1 : 0},
                    {"num_requests_waiting", 0},
                    {"kv_cache_usage_perc", running && filling ? phase / 100.0 : 0.0},
                    {R"(cache_config_info{kv_cache_size_tokens="500000"})", 1},
                    {"iteration_tokens_total_count", done},
                    {"inter_token_latency_seconds_count", 0},
                    {"inter_token_latency_seconds_sum", 0},
                    {"time_to_first_token_seconds_count", done},
                    {"prompt_tokens_total", 150'000 * done},
                    {"request_prefill_time_seconds_count", done},
                    {"request_prefill_time_seconds_sum", 30 * done}};
        };
    };
    for (const bool aggregated : {false, true}) {
        const engines::EngineReaderOptions options{"w", aggregated ? Role::decode : Role::prefill,
                                                   aggregated};
        const Scraped all = scrape_for(120, "vllm:", prompts(true), options);
        CHECK(all.silent <= 3.0);
        CHECK(all.sum.requests == 3.0);
        CHECK(all.sum.prompt_tokens == doctest::Approx(450'000.0));
        CHECK(all.sum.seconds == doctest::Approx(90.0).epsilon(0.05));
        CHECK(scrape_for(25, "vllm:", prompts(false), options).silent == 25.0);
    }
}

TEST_CASE("engine kinds: ranks that share one ITL histogram have their own pass time") {
    const Scraped all = scrape_for(3, "sglang:", [](double s) {
        PageValues page{{"inter_token_latency_seconds_count", 1500 * s},
                        {"inter_token_latency_seconds_sum", 50 * s}};
        page.merge(sglang_rank(s, 0, 10, 50));
        page.merge(sglang_rank(s, 1, 40, 25));
        return page;
    });
    CHECK(all.last.reports.at(0).fpm.pass.wall_time == doctest::Approx(0.02));
    CHECK(all.last.reports.at(1).fpm.pass.wall_time == doctest::Approx(0.04));
}

TEST_CASE("engine kinds: without the tokenizer's series, SGLang's scheduler gives requests and time") {
    const Scraped all = scrape_for(10, "sglang:", [](double s) { return sglang_rank(s, 0, 10, 50); });
    CHECK(all.sum.requests == 30.0);
    CHECK(all.sum.seconds == doctest::Approx(10.0));
    CHECK(all.latencies.empty());
}

TEST_CASE("engine kinds: SGLang's health probes are no work") {
    const Scraped all = scrape_for(30, "sglang:", [](double s) {
        PageValues page = sglang_rank(100, 0, 0, 50);
        page[R"(realtime_tokens_total{dp_rank="0",mode="prefill_compute"})"] += std::floor(s / 7);
        page[R"(queue_time_seconds_count{dp_rank="0"})"] += std::floor(s / 7);
        return page;
    });
    CHECK((all.sum.passes == 0.0 && all.sum.requests == 0.0 && all.silent == 0.0));
}

TEST_CASE("engine kinds: accepted draft tokens give the accept length, and shorten the measured ITL") {
    const Scraped all = scrape_for(3, "vllm:", [](double s) {
        return busy_vllm(s, {{"spec_decode_num_accepted_tokens_total", 750 * s}});
    });
    CHECK(all.last.reports.at(0).totals.value_or(PassTotals{}).accept_length == 2.5);
    CHECK(all.sum.decodes == 1500.0);
    const LatencyHistogram itl = all.latencies.back().itl.value_or(LatencyHistogram{});
    CHECK(itl.sum_ms / count_up_to(itl, 10.0) == doctest::Approx(8.0));
}

TEST_CASE("engine kinds: vLLM needs no pass counter, and no request series before its first request") {
    const Scraped all = scrape_for(10, "vllm:", [](double s) -> PageValues {
        if (s <= 4) return {{"num_requests_running", 0}, {"num_requests_waiting", 0}};
        PageValues page = busy_vllm(s - 4);
        page.erase("iteration_tokens_total_count");
        return page;
    });
    CHECK((all.silent == 0.0 && all.sum.requests == 24.0));
    CHECK(all.last.reports.at(0).fpm.pass.wall_time == doctest::Approx(0.02));
}

TEST_CASE("engine kinds: llama.cpp's load stays known when its counters are rounded, unless it hangs") {
    for (const double days : {0.01, 3.0, 25.0, 400.0}) {
        const auto page = [days](double s) -> PageValues {
            s += days * 86'400.0;
            return {{"requests_processing", 5},        {"requests_deferred", 0},
                    {"n_decode_total", 40 * s},        {"tokens_predicted_total", 200 * s},
                    {"prompt_tokens_total", 900 * s},  {"tokens_predicted_seconds_total", 5 * s},
                    {"prompt_seconds_total", 0.05 * s}};
        };
        const engines::EngineReaderOptions options{.worker_id = "w", .input_length = 300.0};
        const Scraped all = scrape_for(1000, "llamacpp:", page, options);
        INFO(days, " days");
        CHECK(all.silent == 0.0);
        CHECK(all.sum.requests == doctest::Approx(3000.0).epsilon(0.1));
        CHECK(all.sum.seconds / all.sum.passes == doctest::Approx(0.025).epsilon(0.1).scale(0.0));
        CHECK((!all.last.notices.empty() && all.last.notices.back().find("precision") != std::string::npos) ==
              (days > 1.0));
        CHECK(scrape_for(
                  1000, "llamacpp:", [&](double) { return page(0); }, options)
                  .last.reports.empty());
    }
}

TEST_CASE("engine kinds: NIM's page has no prefix, and gives the batch limit") {
    const Scraped all = scrape_for(2, "", [](double s) -> PageValues {
        return {{"num_requests_running", 10},
                {"num_requests_waiting", 0},
                {"num_request_max", 64},
                {"time_per_output_token_seconds_count", 500 * s},
                {"time_per_output_token_seconds_sum", 10 * s},
                {"time_to_first_token_seconds_count", 4 * s},
                {"prompt_tokens_total", 2000 * s}};
    });
    CHECK((all.last.engine == "NIM" && all.last.capabilities.max_num_seqs == 64));
    CHECK((all.sum.passes == 100.0 && all.sum.requests == 8.0));
    const std::string mixed =
        page_text("vllm:", busy_vllm(1)) + "num_request_max 64\nnum_requests_running 3\n";
    const auto scrape = engines::EngineReader{{"w"}}.read(mixed, {});
    CHECK((scrape && scrape->engine == "vLLM"));
}

TEST_CASE(
    "engine kinds: TensorRT-LLM works while its pass time changes, and is idle when its gauges freeze") {
    const auto page = [](double s) -> PageValues {
        if (s < 1) return {{"model_config_info", 1}};
        s = std::min(s, 20.0);
        return {{"num_requests_running", s < 20 ? 8 : 1},
                {"num_requests_waiting", 0},
                {"iteration_latency_seconds", 0.02 + 1e-6 * s},
                {"kv_cache_max_blocks", 1000},
                {"kv_cache_tokens_per_block", 32},
                {"prompt_tokens_total", s < 20 ? 0 : 800},
                {"request_success_total", s < 20 ? 0 : 8}};
    };
    const Scraped busy = scrape_for(19, "trtllm_", page);
    CHECK((busy.silent == 0.0 && busy.last.capabilities.max_kv_tokens == 32'000));
    CHECK(busy.sum.passes == doctest::Approx(19 * 50.0).epsilon(0.01));
    const Scraped idle = scrape_for(200, "trtllm_", page);
    CHECK((idle.silent == 0.0 && idle.sum.seconds <= 20.0));
    CHECK(idle.last.reports.at(0).totals == PassTotals{});
    for (const auto& [text, remedy] :
         {std::pair{"trtllm_request_success_total 3\n", "enable_iter_perf_stats"},
          {"trtllm_request_success_total 3\n", "trtllm_num_generation_requests; use TensorRT-LLM 1.3.0rc12"},
          {R"([{"iter":1}])", "/prometheus/metrics"}}) {
        const auto scrape = engines::EngineReader{{"w"}}.read(text, {});
        CHECK((!scrape && scrape.error().message.find(remedy) != std::string::npos));
    }
}

TEST_CASE("engine outcomes: the TTFT histogram gives each window's buckets, or else only its sum") {
    const auto page = [](bool buckets) {
        return [buckets](double s) {
            PageValues values =
                busy_vllm(s, {{"time_to_first_token_seconds_sum", 6 * s}, {"num_requests_waiting", 7}});
            if (buckets)
                values.merge(PageValues{{R"(time_to_first_token_seconds_bucket{le="0.5"})", 3 * s},
                                        {R"(time_to_first_token_seconds_bucket{le="+Inf"})", 4 * s}});
            return values;
        };
    };
    const LatencyObserved exact = scrape_for(5, "vllm:", page(true)).latencies.back();
    CHECK(exact.ttft == LatencyHistogram{{500.0, HUGE_VAL}, {3.0, 1.0}, 6000.0});
    CHECK((exact.from_engines && exact.pending == 7.0 && exact.window == Seconds{1.0}));
    const auto mean = scrape_for(5, "vllm:", page(false)).latencies.back().ttft.value_or(LatencyHistogram{});
    CHECK(mean == LatencyHistogram{{HUGE_VAL}, {4.0}, 6000.0});
}

TEST_CASE("engine outcomes: the TTFT of two roles adds up") {
    engines::FleetOutcomes outcomes;
    CHECK(outcomes.add("p", Role::prefill, {engines::LatencyCounts{{{250.0, 2.0}}, 400.0}, {}, 1.0, {}}, {})
              .empty());
    CHECK(outcomes.add("d", Role::decode, {engines::LatencyCounts{{{100.0, 3.0}}, 150.0}, {}, 5.0, {}}, {})
              .empty());
    const auto latency = std::get<LatencyObserved>(outcomes.add("p", Role::prefill, {}, Seconds{1.0}).at(0));
    CHECK(latency.ttft == LatencyHistogram{{300.0}, {2.0}, 500.0});
    CHECK(latency.pending == 1.0);
}

TEST_CASE("engine outcomes: a queue that comes into view or leaves it is announced") {
    engines::FleetOutcomes outcomes;
    // Returns the net change that is announced.
    const auto scrape = [&outcomes](int at, const char* engine, double before, double now) {
        engines::EngineOutcome outcome{engines::LatencyCounts{}, {}, now, {}};
        outcome.pending_before = before;
        const std::vector<EventBody> events = outcomes.add(engine, Role::decode, outcome, Seconds{at});
        if (events.size() < 2) return 0.0;
        const auto& found = std::get<LatencyObserved>(events.front());
        CHECK((found.window == Seconds{0.0} && found.from_engines && !found.ttft));
        return found.pending.value_or(0.0) - found.abandoned.value_or(0.0);
    };
    scrape(0, "a", 100, 110);
    CHECK(scrape(1, "a", 110, 120) == 100);
    CHECK(scrape(1, "late", 50, 60) == 0);
    CHECK(scrape(2, "a", 120, 130) == 50);
    CHECK(scrape(3, "a", 0, 5) == 0);  // after its restart
    CHECK(scrape(4, "a", 5, 5) == -130);
    CHECK(scrape(12, "a", 5, 5) == -60);  // the other one is silent
    CHECK(scrape(12, "late", 60, 200) == 0);
    CHECK(scrape(13, "a", 5, 5) == 60);
}

TEST_CASE("engine outcomes: the first queue of an engine that has just started is new") {
    for (const double earlier_s : {0.0, 100.0}) {
        const Scraped all = scrape_for(5, "vllm:", [=](double s) {
            return busy_vllm(s + earlier_s,
                             {{"num_requests_waiting", 40}, {"time_to_first_token_seconds_sum", s}});
        });
        CHECK((all.latencies.front().window == Seconds{0.0}) == (earlier_s > 0.0));
    }
}

TEST_CASE("engine outcomes: server errors are rejections only if they come while the engine is full") {
    const auto rejected = [](const char* handler, bool full) {
        return scrape_for(60, "vllm:",
                          [=](double s) {
                              const std::string labels = std::string{"{handler=\""} + handler + "\",status=";
                              return busy_vllm(
                                  s, {{"num_requests_running", full || std::fmod(s, 10.0) == 0.0 ? 16 : 6},
                                      {"http_requests_total" + labels + R"("5xx"})", 3 * s},
                                      {"http_requests_total" + labels + R"("4xx"})", 9 * s}});
                          })
            .rejected;
    };
    CHECK(rejected("/v1/completions", true) == 3.0 * 58.0);
    CHECK(rejected("/v1/completions", false) <= 3.0);
    CHECK(rejected("/health", true) == 0.0);
}

TEST_CASE("engine outcomes: scrapes that are far apart give the right rate of rejections") {
    for (const int engines : {1, 15}) {
        engines::FleetOutcomes outcomes;
        double rejected = 0.0;
        Seconds covered{0.0};
        for (int s = 0; s <= 300; ++s) {
            if (s % 15 >= engines) continue;
            const engines::EngineOutcome outcome{
                {}, {}, {}, s % 15 == 0 ? std::optional{30.0} : std::nullopt};
            for (const EventBody& event :
                 outcomes.add(std::to_string(s % 15), Role::decode, outcome, Seconds{s})) {
                rejected += std::get<UnservedObserved>(event).rejected.value_or(0.0);
                covered += std::get<UnservedObserved>(event).window;
            }
        }
        CHECK(rejected / covered.count() == doctest::Approx(2.0));
    }
}

TEST_CASE("engine outcomes: SGLang's TTFT is not used while it includes decode passes") {
    for (const double streamed : {500.0, 350.0}) {
        const Scraped all = scrape_for(10, "sglang:", [=](double s) {
            PageValues page{{"time_to_first_token_seconds_count", 3 * s},
                            {"time_to_first_token_seconds_sum", 3 * s},
                            {"inter_token_latency_seconds_count", streamed * s},
                            {"inter_token_latency_seconds_sum", 0.02 * streamed * s}};
            page.merge(sglang_rank(s, 0, 10, 50));
            return page;
        });
        CHECK(all.latencies.back().ttft.has_value() == (streamed == 500.0));
    }
}

TEST_CASE("engine kinds: stale gauges of ranks that share all counters are idle, not silent") {
    const Scraped all = scrape_for(20, "sglang:", [](double) -> PageValues {
        return {{R"(num_running_reqs{dp_rank="0"})", 1},
                {R"(num_running_reqs{dp_rank="1"})", 1},
                {R"(num_queue_reqs{dp_rank="0"})", 0},
                {R"(num_queue_reqs{dp_rank="1"})", 0},
                {"prompt_tokens_total", 5000}};
    });
    CHECK((all.silent == 0.0 && all.last.reports.size() == 2));
}

TEST_CASE("engine outcomes: where SGLang labels requests without streaming, the others give the TTFT") {
    for (const double unstreamed : {3.0, 20.0}) {
        const Scraped all = scrape_for(10, "sglang:", [=](double s) {
            PageValues page = sglang_rank(s, 0, 80, 50);
            const auto add = [&](const std::string& streaming, double count, double seconds) {
                const auto series = [&](const char* part, const char* bound) {
                    std::string name = "time_to_first_token_seconds_";
                    return name.append(part)
                        .append("{is_streaming=\"")
                        .append(streaming)
                        .append("\"")
                        .append(bound)
                        .append("}");
                };
                page[series("count", "")] = count * s;
                page[series("sum", "")] = count * s * seconds;
                page[series("bucket", R"(,le="0.1")")] = seconds <= 0.1 ? count * s : 0.0;
                page[series("bucket", R"(,le="+Inf")")] = count * s;
            };
            add("true", 100.0 - unstreamed, 0.04);
            add("false", unstreamed, 0.8);
            return page;
        });
        const LatencyHistogram ttft = all.latencies.back().ttft.value_or(LatencyHistogram{});
        CHECK(count_up_to(ttft, 100.0) == doctest::Approx(100.0));
        CHECK(ttft.sum_ms == doctest::Approx(4000.0));
        CHECK(all.sum.requests == 1000.0);
    }
}

TEST_CASE("engine outcomes: only answers to requests for tokens can be losses, and no single page is") {
    const auto lost = [](const std::string& handler, const std::function<double(double)>& answers) {
        return scrape_for(60, "vllm:",
                          [&](double s) {
                              return busy_vllm(s, {{"http_response_size_bytes_count", answers(s)},
                                                   {"http_requests_total{handler=\"" + handler +
                                                        R"(",method="POST",status="2xx"})",
                                                    answers(s)}});
                          })
            .rejected;
    };
    CHECK(lost("/v1/chat/completions", [](double s) { return 6 * s; }) ==
          doctest::Approx(120.0).epsilon(0.2));
    CHECK(lost("/v1/messages/count_tokens", [](double s) { return 6 * s; }) == 0.0);
    CHECK(lost("/v1/completions", [](double s) { return s; }) == 0.0);
    CHECK(lost("/v1/completions", [](double s) { return 4 * (s == 30 ? s - 1 : s); }) == 0.0);
}

TEST_CASE("engine kinds: SGLang's and TensorRT-LLM's caches hold a shared prefix once too") {
    // 10 requests of 5,000 tokens and 100 more on average, which share 4,000.
    const Scraped sglang = scrape_for(20, "sglang:", [](double s) {
        PageValues page = sglang_rank(s, 0, 10, 60);
        page.merge(PageValues{{"num_used_tokens", 15'000},
                              {"inter_token_latency_seconds_count", 600 * s},
                              {"inter_token_latency_seconds_sum", 10 * s},
                              {R"(realtime_tokens_total{dp_rank="0",mode="prefill_cache"})", 14'100 * s}});
        return page;
    });
    const Scraped trtllm = scrape_for(20, "trtllm_", [](double s) -> PageValues {
        return {{"num_requests_running", 10},
                {"num_requests_waiting", 0},
                {"iteration_latency_seconds", 0.016 + 1e-6 * s},
                {"kv_cache_max_blocks", 1000},
                {"kv_cache_tokens_per_block", 30},
                {"kv_cache_utilization", 0.5},
                {"prompt_tokens_total", 15'000 * s},
                {"prompt_cached_tokens_total", 12'000 * s},
                {"request_success_total", 3 * s}};
    });
    for (const Scraped* all : {&sglang, &trtllm}) {
        const PassTotals t = all->last.reports.at(0).totals.value_or(PassTotals{});
        CHECK(t.shared_tokens == doctest::Approx(4000.0).epsilon(0.02));
        CHECK(t.kv_tokens / t.decodes == doctest::Approx(5100.0).epsilon(0.02));
    }
}

TEST_CASE("engine outcomes: streams that vLLM's Rust frontend counts at their start are no losses") {
    const Scraped all = scrape_for(120, "vllm:", [](double s) {
        const double waiting = std::abs(std::fmod(s, 8.0) - 4.0);
        return busy_vllm(s, {{"num_requests_running", 2.0 + std::abs(std::fmod(s, 40.0) - 20.0)},
                             {"num_requests_waiting", waiting},
                             {R"(http_requests_total{handler="/v1/completions",method="POST",status="2xx"})",
                              4 * s + waiting}});
    });
    CHECK(all.rejected == 0.0);
}

}  // namespace engine_kinds_test
