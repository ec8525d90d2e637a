// Reduces forward passes to the /metrics page that an engine would serve, with that engine's blind spots.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "core/fpm.hpp"

namespace dynaplan::support {

enum class PageStyle : std::uint8_t { vllm, sglang, trtllm };

class ScrapedEngine {
public:
    ScrapedEngine(PageStyle style, std::int64_t kv_capacity) : style_{style}, kv_capacity_{kv_capacity} {}

    // The pass ends at `now_s` and gives `first_tokens` requests their first token.
    void add(const ForwardPass& pass, double now_s, std::int64_t first_tokens) {
        const ScheduledRequests& s = pass.scheduled;
        if (s.num_decode_requests + s.num_prefill_requests == 0) return;
        const auto finished = static_cast<double>(first_tokens);
        const auto batch = static_cast<double>(s.num_decode_requests);
        // SGLang counts a mixed pass as prefill only. Its ITL histogram still has the decoded tokens.
        const double decoded = style_ == PageStyle::sglang && s.sum_prefill_tokens > 0 ? 0.0 : batch;
        passes_ += decoded > 0.0 || (style_ == PageStyle::vllm && finished > 0.0) ? 1.0 : 0.0;
        decoded_ += decoded;
        prefill_passes_ += s.sum_prefill_tokens > 0 ? 1.0 : 0.0;
        itl_count_ += batch;
        itl_s_ += batch * pass.wall_time;
        computed_ += static_cast<double>(s.sum_prefill_tokens);
        prefilling_s_ += static_cast<double>(s.num_prefill_requests) * pass.wall_time;
        // vLLM schedules a prompt while the decode pass before it runs, and counts that wait as prefill.
        if (style_ == PageStyle::vllm && batch > 0.0) prefilling_s_ += finished * gauges_.wall_time;
        if (finished > 0.0) {
            prompt_tokens_ = computed_;
            prefill_s_ = prefilling_s_;
        }
        requests_ += finished;
        if (style_ == PageStyle::trtllm) return add_ended(pass, finished);
        constexpr int decode_log_interval = 40;
        if (style_ == PageStyle::vllm || s.sum_prefill_tokens > 0 ||
            ++decode_passes_ % decode_log_interval == 0)
            gauges_ = pass;
        passed_at_s_ = now_s;
    }

    [[nodiscard]] std::string page(double now_s, std::int64_t rank = 0) const {
        if (style_ == PageStyle::trtllm) return trtllm_page();
        const bool vllm = style_ == PageStyle::vllm;
        const ForwardPass g = now_s - passed_at_s_ < (vllm ? 0.5 : 30.0) ? gauges_ : ForwardPass{};
        const auto running =
            static_cast<double>(g.scheduled.num_decode_requests + g.scheduled.num_prefill_requests);
        const auto waiting =
            static_cast<double>(g.queued.num_decode_requests + g.queued.num_prefill_requests);
        const auto kv =
            static_cast<double>(g.scheduled.sum_decode_kv_tokens + g.scheduled.sum_prefill_tokens);
        std::string out;
        const auto line = [&](const char* name, double value, const std::string& labels = "") {
            out.append(vllm ? "vllm:" : "sglang:").append(name).append(vllm ? "{engine=\"" : "{dp_rank=\"");
            out.append(std::to_string(rank))
                .append("\"")
                .append(labels)
                .append("} ")
                .append(std::to_string(value)) += '\n';
        };
        line(vllm ? "num_requests_running" : "num_running_reqs", running);
        line(vllm ? "num_requests_waiting" : "num_queue_reqs", waiting);
        line("inter_token_latency_seconds_count", itl_count_);
        line("inter_token_latency_seconds_sum", itl_s_);
        const std::string streamed = vllm ? "" : ",is_streaming=\"true\"";
        line("time_to_first_token_seconds_count", requests_, streamed);
        if (vllm) {
            line("iteration_tokens_total_count", passes_);
            line("prompt_tokens_total", prompt_tokens_);
            line("request_prefill_time_seconds_sum", prefill_s_);
            line("request_prefill_time_seconds_count", requests_);
            line("kv_cache_usage_perc", kv / static_cast<double>(kv_capacity_));
            line("cache_config_info", 1.0, ",kv_cache_size_tokens=\"" + std::to_string(kv_capacity_) + "\"");
            return out;
        }
        line("cuda_graph_passes_total", passes_, ",mode=\"decode_cuda_graph\"");
        line("cuda_graph_passes_total", prefill_passes_, ",mode=\"prefill_none\"");
        line("realtime_tokens_total", decoded_, ",mode=\"decode\"");
        line("realtime_tokens_total", computed_, ",mode=\"prefill_compute\"");
        line("time_to_first_token_seconds_sum", prefill_s_, streamed);
        line("num_used_tokens", kv);
        line("max_total_num_tokens", static_cast<double>(kv_capacity_));
        return out;
    }

private:
    // A request that ends has about twice the tokens of a mean running one.
    void add_ended(const ForwardPass& pass, double first_tokens) {
        const auto batch = static_cast<double>(pass.scheduled.num_decode_requests);
        const double ended = requests_ - (itl_count_ > 0.0 ? first_tokens + batch : 0.0) - ended_;
        if (ended > 0.0) {
            const double share = std::min(1.0, 2.0 * ended / (batch + ended));
            const double part = ended / (requests_ - ended_);
            ended_ += ended;
            ended_prompts_ += part * (prompt_tokens_ - ended_prompts_);
            ended_prefill_s_ += part * (prefill_s_ - ended_prefill_s_);
            ended_tokens_ += share * (itl_count_ - ended_tokens_);
            ended_s_ += share * (itl_s_ - ended_s_);
        }
        gauges_ = pass;
    }
    [[nodiscard]] std::string trtllm_page() const {
        const auto number = [](std::int64_t n) { return static_cast<double>(n); };
        std::string out;
        for (const auto& [name, value] :
             {std::pair{"num_generation_requests", number(gauges_.scheduled.num_decode_requests)},
              {"num_context_requests", number(gauges_.scheduled.num_prefill_requests)},
              {"num_requests_waiting",
               number(gauges_.queued.num_decode_requests + gauges_.queued.num_prefill_requests)},
              {"iteration_latency_seconds", gauges_.wall_time},
              {"kv_cache_utilization", number(gauges_.scheduled.sum_decode_kv_tokens) / number(kv_capacity_)},
              {"kv_cache_max_blocks", number(kv_capacity_) / 32.0},
              {"kv_cache_tokens_per_block", 32.0},
              {"prefill_batch_tokens_sum", computed_},
              {"prefill_batch_tokens_count", prefill_passes_},
              {"request_success_total", ended_},
              {"generation_tokens_total", ended_tokens_},
              {"request_decode_time_seconds_sum", ended_s_},
              {"prompt_tokens_total", ended_prompts_},
              {"request_prefill_time_seconds_sum", ended_prefill_s_},
              {"request_prefill_time_seconds_count", ended_}})
            out.append("trtllm_").append(name).append(" ").append(std::to_string(value)) += '\n';
        return out;
    }

    PageStyle style_;
    std::int64_t kv_capacity_;
    ForwardPass gauges_;
    std::int64_t decode_passes_ = 0;
    double passed_at_s_ = 0.0;
    double passes_ = 0.0;
    double prefill_passes_ = 0.0;
    double decoded_ = 0.0;
    double itl_count_ = 0.0;
    double itl_s_ = 0.0;
    double requests_ = 0.0;
    double computed_ = 0.0;
    double prompt_tokens_ = 0.0;  // counted at a prompt's first token
    double prefilling_s_ = 0.0;
    double prefill_s_ = 0.0;  // likewise
    double ended_ = 0.0;      // requests, with their tokens and times
    double ended_tokens_ = 0.0;
    double ended_s_ = 0.0;
    double ended_prompts_ = 0.0;
    double ended_prefill_s_ = 0.0;
};

}  // namespace dynaplan::support
