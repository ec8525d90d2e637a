#include "sim/engine.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>
#include <utility>

#include "core/assert.hpp"
#include "sim/recorded_passes.hpp"

namespace dynaplan::sim {

Capabilities EngineConfig::capabilities() const {
    return {Gpus{num_gpu}, max_num_batched_tokens,
            max_num_seqs,  context_length,
            max_kv_tokens, speculative_nextn > 0 ? std::optional{speculative_nextn} : std::nullopt};
}

std::vector<std::string> problems(const EngineConfig& e) {
    std::vector<std::string> found = problems(e.pass_time);
    if (std::min({e.max_num_batched_tokens, e.max_num_seqs, e.num_gpu, e.dp_ranks}) < 1) {
        found.emplace_back(
            "engine: max_num_batched_tokens, max_num_seqs, num_gpu and dp_ranks must be at least 1");
    } else if (e.max_num_batched_tokens < e.max_num_seqs) {
        found.emplace_back("engine: max_num_batched_tokens must be at least max_num_seqs");
    }
    if (e.context_length < 2 || e.max_kv_tokens < 2) {
        found.emplace_back("engine: context_length and max_kv_tokens must be at least 2 tokens");
    }
    if (!(e.noise >= 0.0 && e.noise <= 2.0)) found.emplace_back("engine: noise must be between 0 and 2");
    if (e.warmup_passes < 0 || !(e.warmup_factor > 0.0 && e.warmup_factor <= 1e6)) {
        found.emplace_back(
            "engine: warmup_passes must not be negative, and warmup_factor must be above 0 and at most 1e6");
    }
    if (!(e.accept_length >= 1.0 && e.accept_length <= static_cast<double>(e.speculative_nextn) + 1.0))
        found.emplace_back("engine: accept_length must be between 1 and speculative_nextn + 1");
    return found;
}

void Engine::Spread::add(std::int64_t x) {
    ++n;
    sum += x;
    squares += static_cast<__int128>(x) * x;
}
void Engine::Spread::remove(std::int64_t x) {
    --n;
    sum -= x;
    squares -= static_cast<__int128>(x) * x;
}
void Engine::Spread::each_grows_by(std::int64_t x) {
    squares += (2 * static_cast<__int128>(sum) + static_cast<__int128>(n) * x) * x;
    sum += n * x;
}
// (n x sum of squares - square of the sum) / n^2: exact until the division.
double Engine::Spread::variance() const {
    if (n <= 1) return 0.0;
    const __int128 above = squares * n - static_cast<__int128>(sum) * sum;
    // Converting 128 bits is a slow library call.
    const auto narrow = static_cast<std::int64_t>(above);
    return (narrow == above ? static_cast<double>(narrow) : static_cast<double>(above)) /
           (static_cast<double>(n) * static_cast<double>(n));
}

Engine::Engine(const EngineConfig& config, Duty duty, const Random& noise)
    : config_{config}, duty_{duty}, noise_{noise} {}

void Engine::count_waiting(const Request& r) {
    if (waits_as_prompt(r)) {
        waiting_prompts_.add(r.isl);
    } else {
        waiting_contexts_.add(r.context());
    }
}
void Engine::uncount_waiting(const Request& r) {
    if (waits_as_prompt(r)) {
        waiting_prompts_.remove(r.isl);
    } else {
        waiting_contexts_.remove(r.context());
    }
}

void Engine::take(Request r) {
    DYNAPLAN_ASSERT(r.isl + r.osl <= config_.max_kv_tokens && r.cached < r.isl);
    count_waiting(r);
    waiting_.push_back(std::move(r));
}

std::int64_t Engine::backlog() const {
    std::int64_t tokens = waiting_prompts_.sum + waiting_contexts_.sum;
    if (duty_ == Duty::decode) return tokens + kv_tokens_;
    for (const Request& r : running_) tokens += r.context() - r.computed;
    return tokens;
}

Request Engine::up_to_date(Request steady) const {
    steady.computed += steps_;
    steady.generated += steps_;
    return steady;
}

void Engine::make_steady(Request& r) {
    steady_.add(r.computed);
    r.computed -= steps_;
    r.generated -= steps_;
    const std::int64_t end = r.osl - r.generated;
    next_end_ = steady_.n == 1 ? end : std::min(next_end_, end);
}

void Engine::preempt_last() {
    Request r = std::move(running_.back());
    running_.pop_back();
    if (static_cast<std::int64_t>(running_.size()) < steady_.n) {
        r = up_to_date(r);
        steady_.remove(r.computed);
    }
    kv_tokens_ -= r.computed;
    r.computed = 0;
    r.prefilling = true;
    r.preempted = true;
    preempted_now_ = true;
    count_waiting(r);
    waiting_.push_front(std::move(r));
}

void Engine::continue_running(std::int64_t& budget) {
    // At most one request is not steady: the prompt that the last pass had no room to finish.
    const auto chunk = [&] {
        const bool steady = static_cast<std::int64_t>(running_.size()) == steady_.n;
        return steady ? 0
                      : std::min(running_.back().context() - running_.back().computed, budget - steady_.n);
    };
    while (kv_tokens_ + steady_.n + chunk() > config_.max_kv_tokens) {
        preempt_last();
        DYNAPLAN_ASSERT(!running_.empty());  // a request alone in the batch always fits (take)
    }
    const std::int64_t tokens = chunk();
    kv_tokens_ += steady_.n + tokens;
    budget -= steady_.n + tokens;
    if (static_cast<std::int64_t>(running_.size()) > steady_.n) chunk_.push_back(tokens);
}

void Engine::admit_waiting(std::int64_t& budget) {
    while (budget > 0 && !waiting_.empty() && num_running() < config_.max_num_seqs) {
        Request& head = waiting_.front();
        const std::int64_t held = head.prefilling ? head.cached : head.computed;
        const std::int64_t tokens = std::min(head.context() - held, budget);
        if (kv_tokens_ + held + tokens > config_.max_kv_tokens) return;
        uncount_waiting(head);
        started_ += head.preempted ? 0 : 1;
        cached_tokens_ += head.prefilling && !head.preempted ? held : 0;
        head.computed = held;
        kv_tokens_ += held + tokens;
        budget -= tokens;
        running_.push_back(std::move(head));
        waiting_.pop_front();
        chunk_.push_back(tokens);
    }
}

// Rounds the accept length at random. Drafts get only the KV cache that the batch leaves free.
void Engine::speculate() {
    stride_ = 1;
    if (config_.accept_length <= 1.0 || steady_.n == 0) return;
    const auto drafts = static_cast<std::int64_t>(config_.accept_length - 1.0 + noise_.uniform());
    stride_ += std::min(drafts, (config_.max_kv_tokens - kv_tokens_) / steady_.n);
    kv_tokens_ += (stride_ - 1) * steady_.n;
}

void Engine::write_scheduled() {
    Spread prompts;
    Spread contexts = steady_;
    ScheduledRequests& s = report_.scheduled;
    s = {};
    for (std::size_t i = 0; i < chunk_.size(); ++i) {
        const Request& r = running_[static_cast<std::size_t>(steady_.n) + i];
        if (chunk_[i] == 0) continue;  // the token budget was gone before its turn
        if (r.prefilling) {
            prompts.add(r.context());
            s.sum_prefill_tokens += chunk_[i];
            s.sum_prefill_kv_tokens += r.computed;
        } else {
            contexts.add(r.computed);
        }
    }
    s.num_prefill_requests = prompts.n;
    s.var_prefill_length = prompts.variance();
    s.num_decode_requests = contexts.n;
    s.sum_decode_kv_tokens = contexts.sum;
    s.var_decode_kv_tokens = contexts.variance();
}

void Engine::write_queued(QueuedRequests& block) const {
    block.num_prefill_requests = waiting_prompts_.n;
    block.sum_prefill_tokens = waiting_prompts_.sum;
    block.var_prefill_length = waiting_prompts_.variance();
    block.num_decode_requests = waiting_contexts_.n;
    block.sum_decode_kv_tokens = waiting_contexts_.sum;
    block.var_decode_kv_tokens = waiting_contexts_.variance();
}

QueuedRequests Engine::queued() const {
    QueuedRequests queue = report_.queued;
    if (!in_pass_) write_queued(queue);
    return queue;
}

Seconds Engine::begin_pass(double slowness) {
    DYNAPLAN_ASSERT(has_work() && !in_pass_);
    in_pass_ = true;
    chunk_.clear();
    preempted_now_ = false;
    std::int64_t budget = config_.max_num_batched_tokens;
    continue_running(budget);
    // What was just taken away is not given back in the same pass.
    if (!preempted_now_) admit_waiting(budget);
    DYNAPLAN_ASSERT(!running_.empty());
    speculate();

    write_scheduled();
    write_queued(report_.queued);
    const Work work = work_of(report_.scheduled);
    const auto& recorded = config_.pass_time.recorded;
    Seconds time =
        recorded ? std::max(recorded->draw(work, noise_), PassTime::shortest) : config_.pass_time.of(work);
    time *= slowness;
    if (!recorded && config_.noise > 0.0) time *= noise_.lognormal(config_.noise);
    if (passes_ < config_.warmup_passes) time *= config_.warmup_factor;
    ++passes_;
    report_.wall_time = time.count();
    return time;
}

// Takes those out of the steady ones whose last token came out.
void Engine::end_steady(TimePoint now, std::vector<Request>& finished) {
    const auto steady = static_cast<std::size_t>(steady_.n);
    next_end_ = std::numeric_limits<std::int64_t>::max();
    std::size_t kept = 0;
    for (std::size_t i = 0; i < running_.size(); ++i) {
        Request& r = running_[i];
        if (i < steady && r.generated + steps_ >= r.osl) {
            r = up_to_date(r);
            r.generated = r.osl;  // drafts beyond the end are dropped
            r.last_token = now;
            steady_.remove(r.computed);
            kv_tokens_ -= r.computed;
            finished.push_back(std::move(r));
            continue;
        }
        if (i < steady) next_end_ = std::min(next_end_, r.osl - r.generated);
        if (kept != i) running_[kept] = std::move(r);
        ++kept;
    }
    running_.resize(kept);
}

ForwardPass Engine::end_pass(TimePoint now, std::vector<Request>& handed_over,
                             std::vector<Request>& finished) {
    DYNAPLAN_ASSERT(in_pass_);
    in_pass_ = false;
    first_answered_.clear();
    steps_ += stride_;
    steady_.each_grows_by(stride_);
    if (steady_.n > 0 && steps_ >= next_end_) end_steady(now, finished);

    const auto first = static_cast<std::size_t>(steady_.n);
    std::size_t kept = first;
    for (std::size_t i = 0; i < chunk_.size(); ++i) {
        Request& r = running_[first + i];
        r.computed += chunk_[i];
        if (chunk_[i] > 0 && r.computed == r.context()) {
            r.prefilling = false;
            if (r.generated == 0) {
                r.first_token = now;
                first_answered_.push_back(r.arrived);
            }
            ++r.generated;
            r.last_token = now;
            const bool done = r.generated >= r.osl;
            if (done || duty_ == Duty::hand_over) {
                kv_tokens_ -= r.computed;
                (done ? finished : handed_over).push_back(std::move(r));
                continue;
            }
            make_steady(r);
        }
        if (kept != first + i) running_[kept] = std::move(r);
        ++kept;
    }
    running_.resize(kept);
    ForwardPass report = report_;
    report.counter_id = counter_++;
    return report;
}

ForwardPass Engine::heartbeat() {
    ForwardPass report;
    report.counter_id = counter_++;
    write_queued(report.queued);
    return report;
}

std::vector<Request> Engine::take_all() {
    std::vector<Request> all;
    for_each([&](const Request& r) { all.push_back(r); });
    for (Request& r : all) {
        r.computed = 0;
        r.prefilling = true;
        r.preempted = false;
    }
    running_.clear();
    running_.shrink_to_fit();
    waiting_.clear();
    chunk_.clear();
    steady_ = {};
    kv_tokens_ = 0;
    waiting_prompts_ = {};
    waiting_contexts_ = {};
    in_pass_ = false;
    return all;
}

}  // namespace dynaplan::sim
