#include "plan/pipeline/batch_limits.hpp"

namespace dynaplan::plan::pipeline {

void BatchLimits::set_card(const Capabilities& card) {
    const auto number = [](const std::optional<std::int64_t>& n) {
        return static_cast<double>(n.value_or(0));
    };
    const EngineLimits next{number(card.max_num_batched_tokens), number(card.max_num_seqs),
                            number(card.max_kv_tokens)};
    // Engines were restarted with other limits, so what the old ones held no longer says anything.
    const auto changed = [&](double EngineLimits::*which) {
        return card_.*which > 0.0 && next.*which > 0.0 && card_.*which != next.*which;
    };
    if (changed(&EngineLimits::sequences) || changed(&EngineLimits::kv_tokens)) *this = {};
    card_ = next;
}

// An engine is at its limit when requests keep waiting although its passes have room for their tokens. Slots
// are the limit if the number of requests stands still meanwhile, and KV cache otherwise.
void BatchLimits::observe(const PassFacts& facts, const Backlog& queue, Blockage& blocked) {
    const model::PassShape& shape = facts.shape;
    peak_.pass_prompts = std::max(peak_.pass_prompts, facts.prompts + queue.prompts);
    if (shape.batch <= 0.0) return;
    const double running = facts.running;
    const double waiting = queue.prompts + queue.requests;
    peak_.sequences = std::max(peak_.sequences, running);
    peak_.kv_tokens = std::max(peak_.kv_tokens, shape.kv);
    if (running + waiting > most_held_) {
        most_held_ = running + waiting;
        pinned_s_ = 0.0;
    }
    if (running + waiting >= most_held_) passes_at_most_ += facts.weight;
    if (facts.averaged || (facts.counted && facts.weight <= 1.0)) admissions_ += facts.started;

    if (waiting < 1.0 + tuning::blocked_queue_share * shape.batch) {
        blocked = {};
        return;
    }
    if (facts.full) return;
    blocked.seconds += facts.weight * facts.seconds;
    if (running >= peak_.sequences) blocked.at_peak_s += facts.weight * facts.seconds;
    if (blocked.seconds < tuning::blocked_after_s) return;
    learned_age_s_ = 0.0;
    const bool cache_full =
        std::abs(shape.kv - card_.kv_tokens) <= (1.0 - tuning::cache_full_share) * card_.kv_tokens;
    if (!cache_full && blocked.at_peak_s >= tuning::near_limit_share * blocked.seconds) {
        learned_.sequences = peak_.sequences;
    } else if (shape.kv >= tuning::near_limit_share * peak_.kv_tokens) {
        learned_.kv_tokens = peak_.kv_tokens;
    }
}

void BatchLimits::close(const Work& work) {
    const bool steady = work.passes > 0.0 && passes_at_most_ >= tuning::pinned_share * work.passes &&
                        most_held_ >= tuning::pinned_least;
    if (!steady && work.passes > 0.0) varying_s_ += work.elapsed;
    // One engine that has always held the same number of requests is serving a benchmark client.
    const bool benchmark = varying_s_ < tuning::open_traffic_s && std::round(work.busy / work.elapsed) <= 1.0;
    pinned_s_ = !steady || benchmark ? 0.0 : pinned_s_ + (admissions_ > 0.0 ? work.elapsed : 0.0);
    passes_at_most_ = admissions_ = 0.0;
    learned_age_s_ += work.elapsed;
    if (pinned()) {
        learned_age_s_ = 0.0;
        learned_.sequences = peak_.sequences;
    }
    if (learned_age_s_ > tuning::learned_limit_s) learned_ = {};
}

// A short incident may have had another cause, so the limit lasts in proportion to the evidence.
void BatchLimits::reached() {
    if (learned_.sequences <= 0.0 && learned_.kv_tokens <= 0.0) learned_age_s_ = tuning::learned_limit_s;
    learned_age_s_ = std::max(0.0, learned_age_s_ - tuning::held_back_limit_s);
    learned_.sequences = peak_.sequences;
}

// A limit that a pass has exceeded is wrong, whether it comes from the model card or was learned.
EngineLimits BatchLimits::limits(double largest_pass) const {
    const auto limit = [&](double EngineLimits::*which) {
        const double least = tuning::near_limit_share * peak_.*which;
        if (learned_.*which > 0.0 && learned_.*which >= least) return peak_.*which;
        return card_.*which >= least ? card_.*which : 0.0;
    };
    return {largest_pass, limit(&EngineLimits::sequences), limit(&EngineLimits::kv_tokens),
            peak_.pass_prompts};
}

}  // namespace dynaplan::plan::pipeline
