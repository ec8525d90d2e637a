// A model of vLLM's scheduler and metrics page in virtual time, with the habits that real vLLM has shown:
//
// - A pass is scheduled while the one before it runs, and the prefill time includes that wait.
// - Only a pass with an output counts, and a prompt counts with its first token.
// - The cache holds a shared prefix once.
// - The pause of a preempted request counts as ITL, with its next token.
// - Each of a request's samples counts as a request.
// - A client that leaves the queue, or that a paused engine fails, counts only as an HTTP answer.
// - A stream that its client ends is not counted as a finished request.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/fpm.hpp"

namespace dynaplan::support {

struct VllmDevice {
    double base_s = 0.1;
    double prompt_token_s = 4e-4;
    double decode_s = 4e-3;
    double context_token_s = 2e-6;
    double experts_s = 0.0;  // to read all experts; each token needs an eighth of them
    double max_num_seqs = 16.0;
    double max_num_batched_tokens = 1024.0;
    double kv_tokens = 64'000.0;
    double shared_prefix = 0.0;      // of every prompt; it is cached
    double floor_s = 0.0;            // no pass is shorter
    double crowding_s = 0.0;         // times the square of the batch
    bool own_prompt_passes = false;  // as on SGLang: prompts go first, and nothing decodes meanwhile
};

struct VllmRequest {
    double sent = 0.0;
    double prompt = 0.0;  // without the shared prefix
    double output = 0.0;
    int samples = 1;
    double patience_s = HUGE_VAL;
    bool proxied = false;           // its router passes a departure on only with the first tokens
    double read_tokens = HUGE_VAL;  // then its client ends the stream
};

// What a client saw. A request without a first token has an infinite TTFT.
struct VllmAnswer {
    double sent = 0.0;
    double ttft_s = HUGE_VAL;
    double itl_s = 0.0;
};

class VllmModel {
public:
    enum class State : std::uint8_t { serving, paused, asleep };

    explicit VllmModel(const VllmDevice& device) : device_{device} {}

    // Requests must come in the order of their times.
    void send(const VllmRequest& request) {
        run_until(request.sent);
        if (state_ != State::serving) {
            answers.push_back({request.sent});
            (state_ == State::paused ? http_answers_ : stuck_) += 1.0;
            return;
        }
        for (int i = 0; i < request.samples; ++i) arrived_.push_back({request, i == 0, request.prompt});
        if (passes_.empty()) schedule(request.sent);
    }
    // The requests in progress still finish.
    void stop(State state) { state_ = state; }
    [[nodiscard]] std::size_t held() const { return arrived_.size() + waiting_.size() + running_.size(); }

    [[nodiscard]] std::string page(double now) {
        run_until(now);
        reports_.clear();
        std::string out;
        const auto line = [&out](const std::string& name, double value) {
            out += name + " " + std::to_string(value) + "\n";
        };
        line("process_open_fds", 40.0 + stuck_ + static_cast<double>(held()));
        line(R"(vllm:engine_sleep_state{sleep_state="awake"})", state_ == State::asleep ? 0.0 : 1.0);
        line("vllm:num_requests_running", static_cast<double>(running_.size()));
        line("vllm:num_requests_waiting", static_cast<double>(waiting_.size()));
        line("vllm:kv_cache_usage_perc", cache_in_use() / device_.kv_tokens);
        line("vllm:cache_config_info{kv_cache_size_tokens=\"" +
                 std::to_string(std::lround(device_.kv_tokens)) + "\"}",
             1.0);
        for (const auto& [name, value] : counters_) line("vllm:" + name, value);
        const std::string labels = R"(",method="POST",status="2xx"})";
        if (http_answers_ > 0.0)
            line("http_requests_total{handler=\"/v1/completions" + labels, http_answers_);
        line("http_response_size_bytes_count", http_answers_);
        if (state_ == State::paused) line("http_requests_total{handler=\"/pause" + labels, 1.0);
        return out;
    }

    // The FPMs since the last call with their times, or a heartbeat.
    [[nodiscard]] std::vector<std::pair<double, ForwardPass>> reports(double now) {
        run_until(now);
        if (reports_.empty() && passes_.empty()) reports_.emplace_back(now, ForwardPass{});
        for (auto& report : reports_) report.second.counter_id = ++reported_;
        return std::exchange(reports_, {});
    }

    std::vector<VllmAnswer> answers;
    double work_s = 0.0;  // pass time without the base

private:
    struct Sequence {
        VllmRequest request;
        bool first_sample = true;
        double todo = 0.0;     // prompt tokens
        double planned = 0.0;  // output tokens, with those of scheduled passes
        double made = 0.0;
        double scheduled_at = -1.0;
        double first_at = 0.0;
        double last_at = 0.0;
        double preemptions = 0.0;  // since its last token
        int id = 0;
    };
    struct Pass {
        double end = 0.0;
        std::vector<int> outputs;
        ForwardPass report;
    };

    [[nodiscard]] double cache_in_use() const {
        double tokens = running_.empty() ? 0.0 : device_.shared_prefix;
        for (const Sequence& s : running_) tokens += s.request.prompt + s.planned;
        return tokens;
    }
    void observe(const std::string& name, double value, std::initializer_list<double> bounds = {}) {
        counters_[name + "_count"] += 1.0;
        counters_[name + "_sum"] += value;
        for (const double bound : bounds)
            counters_[name + "_bucket{le=\"" + (std::isinf(bound) ? "+Inf" : std::to_string(bound)) +
                      "\"}"] += value <= bound ? 1.0 : 0.0;
    }

    void run_until(double now) {
        while (!passes_.empty() && passes_.front().end <= now) {
            const Pass pass = passes_.front();
            passes_.pop_front();
            if (!pass.outputs.empty()) counters_["iteration_tokens_total_count"] += 1.0;
            for (const int id : pass.outputs) deliver(id, pass.end);
            reports_.emplace_back(pass.end, pass.report);
            schedule(pass.end);
        }
    }

    void deliver(int id, double now) {
        auto& list = std::ranges::count(running_, id, &Sequence::id) > 0 ? running_ : waiting_;
        const auto s = std::ranges::find(list, id, &Sequence::id);
        if (s == list.end()) return;
        if (s->made == 0.0) {
            s->first_at = now;
            observe("time_to_first_token_seconds", now - s->request.sent,
                    {0.1, 0.25, 0.5, 0.75, 1.0, 2.5, 5.0, 10.0, HUGE_VAL});
            counters_["prompt_tokens_total"] += s->request.prompt + device_.shared_prefix;
            counters_[R"(prompt_tokens_by_source_total{source="local_compute"})"] += s->request.prompt;
        } else {
            observe("inter_token_latency_seconds", now - s->last_at);
        }
        s->last_at = now;
        if (s->planned - s->made <= 2.0 && &list == &running_ && s->todo <= 0.0)
            counters_["num_preemptions_total"] += std::exchange(s->preemptions, 0.0);
        const double ttft = s->first_at - s->request.sent;
        const bool gone = s->request.proxied && ttft > s->request.patience_s;
        if ((s->made += 1.0) < std::min(s->request.output, gone ? 2.0 : s->request.read_tokens)) return;
        const double itl = (now - s->first_at) / std::max(1.0, s->made - 1.0);
        if (s->made < s->request.output) {
            http_answers_ += 1.0;
            answers.push_back({s->request.sent, gone ? HUGE_VAL : ttft, itl});
            list.erase(s);
            return;
        }
        observe("request_generation_tokens", s->made);
        observe("request_time_per_output_token_seconds", itl,
                {0.05, 0.1, 0.15, 0.2, 0.3, 0.4, 0.5, 1.0, HUGE_VAL});
        observe("request_prefill_time_seconds", s->first_at - s->scheduled_at);
        if (s->first_sample) {
            observe("request_params_n", s->request.samples);
            http_answers_ += 1.0;
            answers.push_back({s->request.sent, ttft, itl});
        }
        list.erase(s);
    }

    void schedule(double now) {
        for (Sequence& s : arrived_) s.id = ++ids_;
        waiting_.insert(waiting_.end(), arrived_.begin(), arrived_.end());
        arrived_.clear();
        std::erase_if(waiting_, [&](const Sequence& s) {
            if (s.planned > 0.0 || s.request.proxied || now < s.request.sent + s.request.patience_s)
                return false;
            answers.push_back({s.request.sent});
            http_answers_ += 1.0;
            return true;
        });
        while (passes_.size() < 2 && schedule_pass(now)) {
        }
    }

    bool schedule_pass(double now) {
        bool preempted = false;
        while (cache_in_use() + static_cast<double>(running_.size()) > device_.kv_tokens &&
               running_.back().planned < running_.back().request.output) {
            Sequence& s = running_.back();
            s.todo = s.request.prompt + s.planned;
            s.preemptions += 1.0;
            waiting_.push_front(s);
            running_.pop_back();
            preempted = true;
        }
        Pass pass;
        double prompt = 0.0;
        double decodes = 0.0;
        double context = 0.0;
        const auto room = [&] { return device_.max_num_batched_tokens - prompt - decodes; };
        ScheduledRequests& scheduled = pass.report.scheduled;
        bool prompts_only = device_.own_prompt_passes;
        const auto add = [&](Sequence& s) {
            if (s.planned >= s.request.output || room() <= 0.0 || (prompts_only && s.todo <= 0.0)) return;
            if (s.todo > 0.0) {
                ++scheduled.num_prefill_requests;
                scheduled.sum_prefill_kv_tokens +=
                    std::llround(device_.shared_prefix + s.request.prompt + s.planned - s.todo);
            }
            const double chunk = std::min(s.todo, room());
            prompt += chunk;
            decodes += chunk > 0.0 ? 0.0 : 1.0;
            context += chunk > 0.0 ? 0.0 : device_.shared_prefix + s.request.prompt + s.planned;
            if ((s.todo -= chunk) > 0.0) return;
            s.planned += 1.0;
            pass.outputs.push_back(s.id);
        };
        std::ranges::for_each(running_, add);
        while (!preempted && !waiting_.empty() && room() > 0.0 &&
               static_cast<double>(running_.size()) < device_.max_num_seqs &&
               std::max(cache_in_use(), device_.shared_prefix) + waiting_.front().todo < device_.kv_tokens) {
            Sequence& s = running_.emplace_back(waiting_.front());
            waiting_.pop_front();
            if (s.scheduled_at < 0.0) {
                s.scheduled_at = now;
                counters_["prefix_cache_hits_total"] += device_.shared_prefix;
            }
            add(s);
        }
        if (std::exchange(prompts_only, false) && prompt <= 0.0) std::ranges::for_each(running_, add);
        if (prompt + decodes <= 0.0) return false;
        const double work = device_.prompt_token_s * prompt + device_.decode_s * decodes +
                            device_.context_token_s * context + device_.crowding_s * decodes * decodes +
                            device_.experts_s * (1.0 - std::pow(7.0 / 8.0, prompt + decodes));
        work_s += work;
        pass.report.wall_time = std::max(device_.floor_s, device_.base_s + work);
        pass.end = (passes_.empty() ? now : passes_.back().end) + pass.report.wall_time;
        scheduled.sum_prefill_tokens = std::llround(prompt);
        scheduled.num_decode_requests = std::llround(decodes);
        scheduled.sum_decode_kv_tokens = std::llround(context);
        for (const Sequence& s : waiting_) {
            ++pass.report.queued.num_prefill_requests;
            pass.report.queued.sum_prefill_tokens += std::llround(s.todo);
        }
        passes_.push_back(pass);
        return true;
    }

    VllmDevice device_;
    State state_ = State::serving;
    std::deque<Sequence> arrived_;  // the scheduler has not seen them yet
    std::deque<Sequence> waiting_;
    std::deque<Sequence> running_;
    std::deque<Pass> passes_;
    std::map<std::string, double> counters_{{"iteration_tokens_total_count", 0.0},
                                            {"inter_token_latency_seconds_count", 0.0},
                                            {"inter_token_latency_seconds_sum", 0.0},
                                            {"time_to_first_token_seconds_count", 0.0},
                                            {"prompt_tokens_total", 0.0},
                                            {"request_prefill_time_seconds_count", 0.0},
                                            {"request_prefill_time_seconds_sum", 0.0},
                                            {"prefix_cache_hits_total", 0.0}};
    std::vector<std::pair<double, ForwardPass>> reports_;
    std::int64_t reported_ = 0;
    double http_answers_ = 0.0;
    double stuck_ = 0.0;
    int ids_ = 0;
};

}  // namespace dynaplan::support
