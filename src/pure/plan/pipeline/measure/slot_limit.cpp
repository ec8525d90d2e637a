#include "plan/pipeline/measure/slot_limit.hpp"

#include <utility>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double min_scrapes = 1.5;      // one queue beside the largest batch may be a cluster of arrivals
constexpr double proving_scrapes = 3.0;  // from then on, only a larger batch or other queues speak against it
constexpr double max_scrapes = 50.0;     // the limit then outlasts its last queue by about a busy day
constexpr double half_life_s = 600.0;    // of the evidence
constexpr double proved_half_life_s = 6.0 * 3600.0;
constexpr double peak_over_below = 2.0;  // gauges are read between passes, so some full batches look smaller
constexpr double unfilled_passes =
    3.0;                              // a slot is free for this long before the gauge shows its next request
constexpr double roomy_share = 0.75;  // of the KV cache; more may leave no room for a request
constexpr double long_prompt_share = 0.5;    // of a pass; two such prompts make the next one wait,
constexpr double long_prompt_weight = 0.25;  // so their queues prove less

}  // namespace

void SlotLimit::observe(const PassFacts& facts, const Backlog& queue, const EngineLimits& card,
                        const Cost& cost) {
    if (facts.shape.batch <= 0.0) return;
    if (facts.running > peak_) {
        peak_ = facts.running;
        below_ += std::exchange(at_peak_, 0.0);
    }
    recent_peak_ = std::max(recent_peak_, facts.running);
    busy_ = busy_ || facts.running > idle_batch || facts.running >= peak_;
    const bool explained = facts.full || (card.sequences > 0.0 && card.sequences == peak_);
    if (queue.prompts + queue.requests < 1.0 || explained) return;
    const double kv_tokens = facts.running * facts.shape.kv / facts.shape.batch;
    const bool roomy = card.kv_tokens <= 0.0 || kv_tokens <= roomy_share * card.kv_tokens;
    const bool long_prompts = !cost.known || cost.prompt_tokens > long_prompt_share * cost.limits.pass_tokens;
    const double free_slots = peak_ - facts.running;
    if (roomy && free_slots <= std::floor(unfilled_passes * facts.started)) {
        at_peak_ += long_prompts ? long_prompt_weight : 1.0;
    } else if (!roomy || long_prompts || free_slots > 1.0) {  // one request may have just ended
        below_ += 1.0;
    }
}

void SlotLimit::close(double elapsed, bool expire) {
    const bool proved = slots() > 0.0 && at_peak_ >= proving_scrapes;
    const double aged =
        std::exchange(busy_, false) ? std::exp2(-elapsed / (proved ? proved_half_life_s : half_life_s)) : 1.0;
    const double kept = std::min(aged, ratio(max_scrapes, at_peak_ + below_, 1.0));
    at_peak_ *= kept;
    below_ *= kept;
    if (!expire) return;
    if (slots() <= 0.0 && recent_peak_ < peak_) {
        peak_ = recent_peak_;
        at_peak_ = below_ = 0.0;
    }
    recent_peak_ = 0.0;
}

double SlotLimit::slots() const {
    return at_peak_ >= std::max(min_scrapes, peak_over_below * below_) ? peak_ : 0.0;
}

}  // namespace dynaplan::plan::pipeline
