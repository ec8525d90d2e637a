#include "wire/metrics/engine_page.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "wire/metrics/metrics_text.hpp"

namespace dynaplan::wire {

namespace {

constexpr EngineTraits vllm_engine{"vLLM", "vllm", "engine", "--max-num-seqs", "--max-num-batched-tokens"};
constexpr EngineTraits sglang_engine{
    "SGLang", "sglang", "dp_rank", "--max-running-requests", "--chunked-prefill-size", 35.0};
constexpr EngineTraits llama_engine{"llama.cpp", "llamacpp", "", "--parallel", "--batch-size", 0.0, true};

// Rows of one quantity are added up. A fallback counts only if no other row is on the page.
enum class SeriesUse : std::uint8_t { required, optional, fallback };
struct SeriesRow {
    const EngineTraits* engine;
    Quantity quantity;
    SeriesUse use;
    std::string_view name;
    std::string_view label{};  // selects the series whose label starts with `value`
    std::string_view value{};
};

constexpr std::string_view cache_info = "cache_config_info";  // its labels hold the KV capacity
constexpr double largest_sample = 1e18;

// SGLang creates a counter with its first increase, so none of its counters is required.
constexpr auto series_rows = [] {
    using enum Quantity;
    using enum SeriesUse;
    const EngineTraits* vllm = &vllm_engine;
    const EngineTraits* sglang = &sglang_engine;
    const EngineTraits* llama = &llama_engine;
    return std::to_array<SeriesRow>({
        {vllm, running, required, "num_requests_running"},
        {vllm, waiting, required, "num_requests_waiting"},
        {vllm, deferred, optional, "num_requests_waiting_by_reason", "reason", "deferred"},
        {vllm, passes, required, "iteration_tokens_total_count"},
        {vllm, itl_count, required, "inter_token_latency_seconds_count"},
        {vllm, itl_count, fallback, "time_per_output_token_seconds_count"},
        {vllm, itl_seconds, required, "inter_token_latency_seconds_sum"},
        {vllm, itl_seconds, fallback, "time_per_output_token_seconds_sum"},
        {vllm, requests, required, "time_to_first_token_seconds_count"},
        {vllm, requests, fallback, "request_success_total"},
        {vllm, prompt_tokens, required, "prompt_tokens_total"},
        {vllm, computed_tokens, optional, "prompt_tokens_by_source_total", "source", "local_compute"},
        {vllm, cached_tokens, optional, "prefix_cache_hits_total"},
        {vllm, cached_tokens, fallback, "gpu_prefix_cache_hits_total"},
        {vllm, prefill_seconds, optional, "request_prefill_time_seconds_sum"},
        {vllm, prefill_count, optional, "request_prefill_time_seconds_count"},
        {vllm, kv_usage, optional, "kv_cache_usage_perc"},
        {vllm, kv_usage, fallback, "gpu_cache_usage_perc"},
        {vllm, kv_capacity, optional, cache_info},

        {sglang, running, required, "num_running_reqs"},
        {sglang, waiting, required, "num_queue_reqs"},
        {sglang, waiting, optional, "num_decode_prealloc_queue_reqs"},
        {sglang, in_transit, optional, "num_prefill_bootstrap_queue_reqs"},
        {sglang, in_transit, optional, "num_prefill_prealloc_queue_reqs"},
        {sglang, in_transit, optional, "num_prefill_inflight_queue_reqs"},
        {sglang, in_transit, optional, "num_decode_transfer_queue_reqs"},
        {sglang, in_transit, optional, "num_grammar_queue_reqs"},
        {sglang, passes, optional, "cuda_graph_passes_total", "mode", "decode"},
        {sglang, prefill_passes, optional, "cuda_graph_passes_total", "mode", "prefill"},
        {sglang, gpu_seconds, optional, "forward_execution_seconds_total"},
        {sglang, gpu_seconds, fallback, "gpu_execution_seconds_total"},
        {sglang, itl_count, optional, "inter_token_latency_seconds_count"},
        {sglang, itl_seconds, optional, "inter_token_latency_seconds_sum"},
        {sglang, decode_tokens, optional, "realtime_tokens_total", "mode", "decode"},
        {sglang, requests, optional, "time_to_first_token_seconds_count"},
        {sglang, requests, fallback, "num_requests_total"},
        {sglang, prompt_tokens, optional, "realtime_tokens_total", "mode", "prefill"},
        {sglang, prompt_tokens, fallback, "prompt_tokens_total"},
        {sglang, computed_tokens, optional, "realtime_tokens_total", "mode", "prefill_compute"},
        {sglang, cached_tokens, optional, "cached_tokens_total"},
        {sglang, prefill_seconds, optional, "time_to_first_token_seconds_sum"},
        {sglang, prefill_count, optional, "time_to_first_token_seconds_count"},
        {sglang, queue_seconds, optional, "queue_time_seconds_sum"},
        {sglang, kv_tokens, optional, "num_used_tokens"},
        {sglang, kv_usage, optional, "token_usage"},
        {sglang, kv_capacity, optional, "max_total_num_tokens"},
        {sglang, context_length, optional, "context_len"},
        {sglang, accept_length, optional, "spec_accept_length"},

        {llama, running, required, "requests_processing"},
        {llama, waiting, required, "requests_deferred"},
        {llama, passes, required, "n_decode_total"},
        {llama, itl_count, required, "tokens_predicted_total"},
        {llama, itl_seconds, required, "tokens_predicted_seconds_total"},
        {llama, prompt_tokens, required, "prompt_tokens_total"},
        {llama, prefill_seconds, required, "prompt_seconds_total"},
        {llama, mean_batch, optional, "n_busy_slots_per_decode"},
        {llama, longest_context, optional, "n_tokens_max"},
        {llama, longest_context, fallback, "n_past_max"},
    });
}();

// Gateways and OpenMetrics escaping turn the colon into an underscore.
const std::multimap<std::string, const SeriesRow*>& rows_by_name() {
    static const auto by_name = [] {
        std::multimap<std::string, const SeriesRow*> all;
        for (const SeriesRow& row : series_rows) {
            for (const char* separator : {":", "_"})
                all.emplace(std::string{row.engine->prefix}.append(separator).append(row.name), &row);
        }
        return all;
    }();
    return by_name;
}

const WantedMetrics& engine_metrics() {
    static const WantedMetrics wanted = [] {
        WantedMetrics all;
        all.prefix = "ray_vllm";
        for (const auto& entry : rows_by_name()) all.samples.push_back(entry.first);
        return all;
    }();
    return wanted;
}

// -1 if the label is absent or not a count.
std::int64_t count_label(const MetricLabels& labels, std::string_view name) {
    const std::string_view text = label(labels, name);
    std::int64_t value = -1;
    const char* end = text.data() + text.size();
    return std::from_chars(text.data(), end, value).ptr == end && value >= 0 ? value : -1;
}

// The block count is that of all ranks together.
double kv_capacity_of(const MetricLabels& labels, std::size_t ranks) {
    const auto number = [&](std::string_view name) {
        return std::max(0.0, static_cast<double>(count_label(labels, name)));
    };
    const double tokens = number("kv_cache_size_tokens");
    return tokens > 0.0 ? tokens
                        : number("num_gpu_blocks") * number("block_size") / static_cast<double>(ranks);
}

// The series of one row and rank. Tensor and pipeline ranks repeat each other, so only the first counts. So
// does a total over priorities where there is one.
struct SeriesSum {
    std::tuple<std::int64_t, std::int64_t, bool> source;
    double value = 0.0;
};

class EnginePageBuilder {
public:
    Result<void> add(const SeriesRow& row, const CounterSeries& series) {
        const MetricLabels& labels = series.labels;
        if (!label(labels, row.label).starts_with(row.value)) return {};
        if (page_.engine != nullptr && page_.engine != row.engine) return several_servers();
        page_.engine = row.engine;
        if (series.value > largest_sample) return failure(series.name + ": value is out of range");
        if (row.name == cache_info) {
            cache_labels_ = labels;
            return {};
        }
        const std::int64_t rank = count_label(labels, row.engine->rank_label);
        const bool gauge = row.quantity >= Quantity::running;
        const SeriesSum next{{count_label(labels, "pp_rank"), count_label(labels, "tp_rank"),
                              gauge && !label(labels, "priority").empty()},
                             series.value};
        const auto [place, fresh] = sums_.try_emplace({&row, rank}, next);
        SeriesSum& sum = place->second;
        if (!fresh && next.source == sum.source) {
            if (row.quantity == Quantity::running && !std::get<bool>(next.source)) return several_servers();
            sum.value += next.value;
        } else if (next.source < sum.source) {
            sum = next;
        }
        if (row.quantity != Quantity::running) return {};
        page_.ranks[std::max<std::int64_t>(rank, 0)];
        if (page_.ranks.size() > EnginePage::max_ranks)
            return failure("more than " + std::to_string(EnginePage::max_ranks) + " data-parallel ranks");
        for (const Role role : all_roles) {
            if (label(labels, "engine_type") == to_string(role)) page_.role = role;
        }
        return {};
    }

    Result<EnginePage> finish() {
        if (page_.engine == nullptr)
            return failure(
                "no vLLM, SGLang or llama.cpp metrics; check the URL, and start SGLang with "
                "--enable-metrics, llama-server with --metrics, or vLLM without --disable-log-stats");
        if (page_.ranks.empty()) page_.ranks[0];
        for (const auto& [key, sum] : sums_) {  // in the order of the table
            const auto& [row, rank] = key;
            Quantities* to = quantities_of(rank);
            if (to != nullptr && (row->use != SeriesUse::fallback || !to->has(row->quantity)))
                to->set(row->quantity, (*to)[row->quantity] + sum.value);
        }
        for (auto& [rank, quantities] : page_.ranks) {
            if (const double tokens = kv_capacity_of(cache_labels_, page_.ranks.size()); tokens > 0.0)
                quantities.set(Quantity::kv_capacity, std::min(tokens, largest_sample));
            for (const SeriesRow& row : series_rows) {
                if (row.engine == page_.engine && row.use == SeriesUse::required &&
                    !quantities.has(row.quantity))
                    return missing(row);
            }
        }
        return std::move(page_);
    }

private:
    Quantities* quantities_of(std::int64_t rank) {
        if (rank < 0) return page_.ranks.size() == 1 ? &page_.ranks.begin()->second : &page_.shared;
        const auto found = page_.ranks.find(rank);
        return found == page_.ranks.end() ? nullptr : &found->second;
    }
    static tl::unexpected<Error> several_servers() {
        return failure("the page has metrics of several servers; scrape each replica directly");
    }
    static tl::unexpected<Error> missing(const SeriesRow& row) {
        return failure("invalid or missing series " + std::string{row.engine->prefix} + ":" +
                       std::string{row.name} +
                       "; check the engine's version, and that no proxy filters its metrics");
    }

    EnginePage page_;
    std::map<std::pair<const SeriesRow*, std::int64_t>, SeriesSum> sums_;
    MetricLabels cache_labels_;
};

}  // namespace

Result<EnginePage> parse_engine_page(std::string_view text) {
    if (const std::size_t first = text.find_first_not_of(" \t\r\n");
        first < text.size() && text[first] == '<')
        return failure("the response is HTML, not Prometheus metrics; check the port and path");
    const auto page = parse_metrics_text(text, engine_metrics());
    if (!page) return tl::unexpected{page.error()};
    if (page->familiar)
        return failure("Ray metrics are not supported, because one page covers several replicas");
    EnginePageBuilder builder;
    for (const CounterSeries& series : page->counters) {
        const auto [first, last] = rows_by_name().equal_range(series.name);
        for (auto row = first; row != last; ++row) {
            if (const auto added = builder.add(*row->second, series); !added)
                return tl::unexpected{added.error()};
        }
    }
    return builder.finish();
}

}  // namespace dynaplan::wire
