// The series that vLLM would have for the passes of one simulated engine.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "sim/fleet.hpp"

namespace dynaplan::bench {

class VllmSeries {
public:
    explicit VllmSeries(double kv_tokens) : kv_tokens_{kv_tokens} {}

    void set_decodes_only() { decodes_only_ = true; }

    void add(const sim::EndedPass& ended) {
        const ScheduledRequests& s = ended.pass.scheduled;
        const auto batch = static_cast<double>(s.num_decode_requests);
        const auto first_tokens = static_cast<double>(ended.engine.first_answered().size());
        passes_ += batch + first_tokens > 0.0 ? 1.0 : 0.0;
        itl_count_ += batch;
        itl_s_ += batch * ended.pass.wall_time;
        prefilling_s_ += static_cast<double>(s.num_prefill_requests) * ended.pass.wall_time;
        computing_ += static_cast<double>(s.sum_prefill_tokens);
        cached_ = static_cast<double>(ended.engine.cached_tokens());
        // A prompt counts with its first token.
        for (const TimePoint arrived : ended.engine.first_answered()) {
            ttft_.observe((ended.at - arrived).count());
            prompt_tokens_ = computing_ + cached_;
            prefill_s_ = prefilling_s_;
        }
        // A decode engine gets the whole request, and counts its first token again.
        for (; decodes_only_ && admitted_ < ended.engine.started(); ++admitted_)
            ttft_.observe(ended.pass.wall_time);
        for (const sim::Request& r : ended.handed_over) end(r);
        for (const sim::Request& r : ended.finished) end(r);
        running_ = static_cast<double>(ended.engine.num_running());
        waiting_ = static_cast<double>(ended.engine.queued().num_prefill_requests +
                                       ended.engine.queued().num_decode_requests);
        kv_share_ = static_cast<double>(ended.engine.kv_tokens()) / kv_tokens_;
    }

    [[nodiscard]] bool is_empty() const { return running_ + waiting_ <= 0.0; }

    // Calls `line` with the name, the bound of a bucket or nothing, and the value.
    template <class Line>
    void for_each(const Line& line) const {
        const auto plain = [&](std::string_view name, double value) { line(name, "", value); };
        plain("num_requests_running", running_);
        plain("num_requests_waiting", waiting_);
        plain("kv_cache_usage_perc", kv_share_);
        plain("iteration_tokens_total_count", passes_);
        plain("inter_token_latency_seconds_count", itl_count_);
        plain("inter_token_latency_seconds_sum", itl_s_);
        plain("prompt_tokens_total", prompt_tokens_);
        plain("prefix_cache_hits_total", cached_);
        plain("generation_tokens_total", itl_count_ + ttft_.count());
        plain("request_success_total", ended_);
        plain("request_prefill_time_seconds_count", ttft_.count());
        plain("request_prefill_time_seconds_sum", prefill_s_);
        ttft_.for_each(line);
        request_itl_.for_each(line);
    }

    [[nodiscard]] std::string page() const {
        std::string text =
            fmt::format("vllm:cache_config_info{{kv_cache_size_tokens=\"{}\"}} 1\n", kv_tokens_);
        for_each([&](std::string_view name, std::string_view bound, double value) {
            text.append("vllm:").append(name);
            if (!bound.empty()) text.append("{le=\"").append(bound).append("\"}");
            fmt::format_to(std::back_inserter(text), " {}\n", value);
        });
        return text;
    }

private:
    struct Histogram {
        Histogram(const std::string& name, std::vector<double> finite)
            : names{name + "_bucket", name + "_count", name + "_sum"}, bounds{std::move(finite)} {
            for (const double bound : bounds) texts.push_back(fmt::format("{}", bound));
            texts.emplace_back("+Inf");
            counts.resize(texts.size());
        }
        void observe(double seconds) {
            counts[static_cast<std::size_t>(std::ranges::lower_bound(bounds, seconds) - bounds.begin())] +=
                1.0;
            sum += seconds;
        }
        [[nodiscard]] double count() const { return std::accumulate(counts.begin(), counts.end(), 0.0); }
        template <class Line>
        void for_each(const Line& line) const {
            double within = 0.0;
            for (std::size_t i = 0; i < counts.size(); ++i) line(names[0], texts[i], within += counts[i]);
            line(names[1], "", within);
            line(names[2], "", sum);
        }

        std::array<std::string, 3> names;
        std::vector<double> bounds;
        std::vector<std::string> texts;
        std::vector<double> counts;
        double sum = 0.0;
    };

    void end(const sim::Request& r) {
        ended_ += 1.0;
        if (decodes_only_) prompt_tokens_ += static_cast<double>(r.isl);
        if (r.generated > 1)
            request_itl_.observe((r.last_token - r.first_token).count() /
                                 static_cast<double>(r.generated - 1));
    }

    double kv_tokens_;
    bool decodes_only_ = false;
    // vLLM's bounds, without the far ones.
    Histogram ttft_{"time_to_first_token_seconds", {0.06, 0.1, 0.25, 0.5, 0.75, 1.0, 2.5, 5.0, 7.5, 10.0}};
    Histogram request_itl_{"request_time_per_output_token_seconds",
                           {0.01, 0.025, 0.05, 0.075, 0.1, 0.15, 0.2}};
    std::int64_t admitted_ = 0;
    double passes_ = 0.0;
    double itl_count_ = 0.0;
    double itl_s_ = 0.0;
    double prefilling_s_ = 0.0;
    double prefill_s_ = 0.0;
    double computing_ = 0.0;
    double cached_ = 0.0;
    double prompt_tokens_ = 0.0;
    double ended_ = 0.0;
    double running_ = 0.0;
    double waiting_ = 0.0;
    double kv_share_ = 0.0;
};

}  // namespace dynaplan::bench
