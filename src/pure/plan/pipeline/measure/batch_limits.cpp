#include "plan/pipeline/measure/batch_limits.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

// An engine is at its limit when requests keep waiting although its passes have room for their tokens. Slots
// are the limit if the number of requests stands still meanwhile, and KV cache if that is as full as it gets.
// Any other limit, such as adapters per batch, shows as a batch size that varies.
void BatchLimits::observe(const PassFacts& facts, const Backlog& queue, const EngineLimits& card) {
    const model::PassShape& shape = facts.shape;
    const bool growing = facts.running > peak_.sequences;
    for (EngineLimits* peak : {&peak_, &recent_}) {
        peak->pass_prompts = std::max(peak->pass_prompts, facts.prompts + queue.prompts);
        peak->sequences = std::max(peak->sequences, shape.batch > 0.0 ? facts.running : 0.0);
        peak->kv_tokens = std::max(peak->kv_tokens, shape.kv);
    }
    if (shape.batch <= 0.0) return;
    const bool queued = queue.prompts + queue.requests >= 1.0 + (1.0 - tuning::most_share) * shape.batch;
    if (learned_.sequences > 0.0 && tuning::near_share * facts.running > learned_.sequences) valid_s_ /= 2.0;
    if (!queued && facts.running > tuning::max_guess_factor * mean_limit_) mean_limit_ = 0.0;
    if (growing || !queued) {
        blocked_s_ = at_peak_s_ = 0.0;
        return;
    }
    if (facts.full) return;
    const double seconds = facts.weight * facts.seconds;
    const double counted =
        std::min(seconds, tuning::long_wait_s / tuning::min_readings);  // one report is no proof
    blocked_s_ += counted;
    if (facts.running >= peak_.sequences) at_peak_s_ += counted;
    if (blocked_s_ < tuning::long_wait_s) return;
    const bool cache_full =
        std::abs(shape.kv - card.kv_tokens) <= (1.0 - tuning::most_share) * card.kv_tokens;
    if (!cache_full && at_peak_s_ >= tuning::near_share * blocked_s_) {
        learn(&EngineLimits::sequences, peak_.sequences, seconds);
    } else if (shape.kv >= tuning::near_share * peak_.kv_tokens) {
        learn(&EngineLimits::kv_tokens, peak_.kv_tokens, seconds);
    } else if (tuning::max_guess_factor * peak_.kv_tokens < card.kv_tokens) {
        const double batch = std::max(facts.running, peak_.sequences / tuning::max_guess_factor);
        mean_limit_ += (batch - mean_limit_) * (mean_limit_ > 0.0 ? counted / tuning::persist_s : 1.0);
        mean_valid_s_ = std::min(mean_valid_s_ + tuning::limit_memory_factor * seconds,
                                 tuning::limit_memory_factor * tuning::memory_s);
    }
}

// A short incident may have had another cause, so a limit lasts in proportion to its evidence.
void BatchLimits::learn(double EngineLimits::*which, double limit, double seconds) {
    learned_.*which = limit;
    valid_s_ = tuning::limit_memory_factor *
               std::min(valid_s_ / tuning::limit_memory_factor + seconds, tuning::memory_s);
}

void BatchLimits::close(double elapsed, bool expire) {
    valid_s_ = std::max(0.0, valid_s_ - elapsed);
    if (valid_s_ <= 0.0) learned_ = {};
    mean_valid_s_ = mean_limit_ > 0.0 ? mean_valid_s_ - elapsed : 0.0;
    if (mean_valid_s_ <= 0.0) mean_limit_ = mean_valid_s_ = 0.0;
    if (expire) peak_ = std::exchange(recent_, {});
}

// A limit that a recent pass has exceeded is wrong. A model card that is off by a little still shows that the
// engine was full, so the largest pass replaces it.
EngineLimits BatchLimits::limits(const EngineLimits& card) const {
    const auto limit = [&](double EngineLimits::*which) {
        const double least = tuning::near_share * peak_.*which;
        if (learned_.*which > 0.0 && learned_.*which >= least) return std::max(learned_.*which, peak_.*which);
        return tuning::far_factor * card.*which >= peak_.*which ? std::max(card.*which, least) : 0.0;
    };
    const double slots = limit(&EngineLimits::sequences);
    const bool by_mean = mean_limit_ > 0.0 && (slots <= 0.0 || tuning::clear_factor * mean_limit_ < slots);
    return {card.pass_tokens, by_mean ? mean_limit_ : slots, limit(&EngineLimits::kv_tokens),
            peak_.pass_prompts};
}

}  // namespace dynaplan::plan::pipeline
