#include "plan/pipeline/measure/batch_limits.hpp"

#include <utility>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double in_transit_share = 0.15;   // of a batch may be queued only because it has just arrived
constexpr double roomy_cache_factor = 2.0;  // a cache this much larger than its use is not the limit
constexpr double max_report_s = 1.0;        // of that time may come from one report
constexpr double still_share = 0.95;      // of that time at one batch size means that the batch stands still
constexpr double validity_factor = 36.0;  // times its evidence; 10 minutes at a limit last 6 hours
constexpr double max_evidence_s = 600.0;
constexpr double confirming_s = 15.0;  // at the limit; the top of a batch that varies freely is rarer
constexpr double peak_over_mean_sharing = 8.0;  // further prompts of a busy pass, per further one of the mean

}  // namespace

// An engine is at its limit when requests keep waiting although its passes have room for their tokens. Slots
// are the limit if the number of requests stands still meanwhile, and KV cache if that is as full as it gets.
// Any other limit, such as adapters per batch, shows as a batch size that varies.
void BatchLimits::observe(const PassFacts& facts, const Backlog& queue, const EngineLimits& card,
                          bool in_doubt) {
    const model::PassShape& shape = facts.shape;
    const bool growing = facts.running > peak_.sequences;
    // A mean above 1 shows that prompts share passes, and busy moments have far more of them.
    const double prompts =
        facts.prompts + (facts.averaged ? peak_over_mean_sharing * std::max(0.0, facts.prompts - 1.0) : 0.0);
    for (EngineLimits* peak : {&peak_, &recent_}) {
        peak->pass_prompts = std::max(peak->pass_prompts, prompts + queue.prompts);
        peak->sequences = std::max(peak->sequences, shape.batch > 0.0 ? facts.running : 0.0);
        peak->kv_tokens = std::max(peak->kv_tokens, shape.kv);
    }
    if (shape.batch <= 0.0) return;
    const bool queued = queue.prompts + queue.requests >= 1.0 + in_transit_share * shape.batch;
    if (learned_.sequences > 0.0 && at_limit_share * facts.running > learned_.sequences) valid_s_ /= 2.0;
    if (facts.running == learned_.sequences) reached_s_ += facts.weight * facts.seconds;
    if (!queued && facts.running > max_peak_over_limit * mean_limit_) mean_limit_ = 0.0;
    if (growing || !queued) {
        blocked_s_ = at_peak_s_ = 0.0;
        return;
    }
    if (facts.full) return;
    const double seconds = facts.weight * facts.seconds;
    const double counted = std::min(seconds, max_report_s);
    blocked_s_ += counted;
    if (facts.running >= peak_.sequences) at_peak_s_ += counted;
    if (blocked_s_ < chance_queue_s || in_doubt) return;
    const bool cache_full = std::abs(shape.kv - card.kv_tokens) <= (1.0 - full_batch_share) * card.kv_tokens;
    const bool roomy = roomy_cache_factor * peak_.kv_tokens < card.kv_tokens;
    // A card may overstate the cache, but a scraped engine measures how full it is.
    const bool cache_excluded = roomy && facts.averaged;
    const bool still = !cache_full && at_peak_s_ >= still_share * blocked_s_;
    const auto follow = [&](double& mean, double value) {
        mean += (value - mean) * (mean > 0.0 ? counted / swing_window_s : 1.0);
        mean_valid_s_ = std::min(mean_valid_s_ + validity_factor * seconds, validity_factor * max_evidence_s);
    };
    if (!still && !roomy && card.kv_tokens > 0.0 && blocked_s_ >= swing_window_s)
        follow(mean_kv_, std::max(shape.kv, peak_.kv_tokens / max_peak_over_limit));
    if (still) {
        learn(&EngineLimits::sequences, peak_.sequences, seconds);
    } else if (!cache_excluded && shape.kv >= at_limit_share * peak_.kv_tokens) {
        learn(&EngineLimits::kv_tokens, peak_.kv_tokens, seconds);
    } else if (roomy) {
        follow(mean_limit_, std::max({facts.running, shape.batch, peak_.sequences / max_peak_over_limit}));
    }
}

// Slots last until a larger batch refutes them, or a day has not reached them. A short incident may have had
// another cause than the cache, so that limit lasts in proportion to its evidence.
void BatchLimits::learn(double EngineLimits::*which, double limit, double seconds) {
    learned_.*which = limit;
    proved_ = true;
    const double by_evidence =
        validity_factor * std::min(valid_s_ / validity_factor + seconds, max_evidence_s);
    valid_s_ = which == &EngineLimits::sequences ? day_s : std::max(valid_s_, by_evidence);
}

void BatchLimits::close(double elapsed, bool expire) {
    if (peak_.sequences <= idle_batch) elapsed = 0.0;
    const double peak = peak_.sequences;
    if (expire) peak_ = std::exchange(recent_, {});
    // Most engines have learned no limit, so nothing ages.
    const double limits = learned_.sequences + learned_.kv_tokens + mean_limit_ + mean_kv_;
    if (limits + valid_s_ + mean_valid_s_ + reached_s_ + expired_s_ <= 0.0) return;
    // Batches that often reach the limit and never pass it confirm it, at no cost in misses.
    if (proved_ && reached_s_ >= confirming_s && peak <= learned_.sequences)
        valid_s_ = std::max(valid_s_, confirmed_valid_s);
    if (reached_s_ > 0.0) reached_s_ *= std::exp(-elapsed / max_evidence_s);
    valid_s_ = std::max(0.0, valid_s_ - elapsed);
    // An expired number of slots returns if batches reach it again before any has passed it.
    expired_s_ = valid_s_ <= 0.0 && learned_.sequences > 0.0 ? expired_s_ + elapsed : 0.0;
    const bool may_return = peak <= learned_.sequences && expired_s_ < day_s;
    if (valid_s_ <= 0.0) learned_ = {.sequences = may_return ? learned_.sequences : 0.0};
    mean_valid_s_ = mean_limit_ + mean_kv_ > 0.0 ? mean_valid_s_ - elapsed : 0.0;
    if (mean_valid_s_ <= 0.0) mean_limit_ = mean_kv_ = mean_valid_s_ = 0.0;
}

}  // namespace dynaplan::plan::pipeline
