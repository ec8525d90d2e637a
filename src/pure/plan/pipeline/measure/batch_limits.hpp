// The largest batch that one engine runs. The model card may be wrong or missing, and a router may impose a
// lower limit, so recent passes have the last word.
#pragma once

#include "plan/pipeline/measure/cost.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

class BatchLimits {
public:
    // A queue whose cause is `in_doubt` teaches no limit.
    void observe(const PassFacts&, const Backlog& queue, const EngineLimits& card, bool in_doubt = false);
    // A new engine with the same card has the same limits.
    void inherit(const BatchLimits& other) {
        learned_ = other.learned_;
        proved_ = other.proved_;
        valid_s_ = other.valid_s_;
        mean_limit_ = other.mean_limit_;
        mean_kv_ = other.mean_kv_;
        mean_valid_s_ = other.mean_valid_s_;
    }
    [[nodiscard]] double valid_s() const { return std::max(valid_s_, mean_valid_s_); }
    // `expire` forgets the passes from before the previous call that had it set.
    void close(double elapsed, bool expire);

    [[nodiscard]] EngineLimits limits(const EngineLimits& card) const;
    [[nodiscard]] double peak_sequences() const { return peak_.sequences; }
    [[nodiscard]] double peak_kv_tokens() const { return peak_.kv_tokens; }
    [[nodiscard]] double learned_sequences() const { return valid_s_ > 0.0 ? learned_.sequences : 0.0; }
    // For how long requests have waited outside the batch.
    [[nodiscard]] double blocked_s() const { return blocked_s_; }

    template <class Archive>
    void archive(Archive& a) {
        a(peak_, recent_, learned_, valid_s_, blocked_s_, at_peak_s_);
        // Earlier releases took a batch that only stood still for a limit, so theirs must be found again.
        if constexpr (Archive::reading) proved_ = false;
        a.added(mean_limit_, mean_valid_s_, reached_s_, proved_, mean_kv_, expired_s_);
        if (!proved_) valid_s_ = std::min(valid_s_, confirmed_valid_s);
    }

private:
    static constexpr double confirmed_valid_s =
        900.0;  // a batch near its limit reaches it again within this time
    static constexpr double at_limit_share = 0.95;  // block granularity keeps a full engine below its limit
    static constexpr double max_card_error_factor =
        1.5;  // a card that is exceeded by more describes another engine

    void learn(double EngineLimits::*which, double limit, double seconds);

    EngineLimits peak_;       // the largest batch that has not expired
    EngineLimits recent_;     // the part that outlasts the next expiry
    EngineLimits learned_;    // the batch at which requests had to wait
    double valid_s_ = 0.0;    // until `learned_` expires
    double expired_s_ = 0.0;  // since then
    double blocked_s_ = 0.0;
    double at_peak_s_ = 0.0;  // of those seconds, with the largest number of requests
    double mean_limit_ =
        0.0;  // the mean batch while requests waited below those limits; single passes exceed it
    double mean_kv_ = 0.0;  // the same in KV tokens; an engine may reserve room for outputs to come
    double mean_valid_s_ = 0.0;
    double reached_s_ = 0.0;  // with as many requests as the learned limit, decayed
    bool proved_ = true;      // requests have waited behind `learned_`
};

// A limit that a recent pass has exceeded is wrong. A model card that is off by a little still shows that the
// engine was full, so the largest pass replaces it.
inline EngineLimits BatchLimits::limits(const EngineLimits& card) const {
    const auto limit = [&](double EngineLimits::*which) {
        const double least = at_limit_share * peak_.*which;
        if (valid_s_ > 0.0 && learned_.*which > 0.0 && learned_.*which >= least)
            return std::max(learned_.*which, peak_.*which);
        return max_card_error_factor * card.*which >= peak_.*which ? std::max(card.*which, least) : 0.0;
    };
    const double slots = limit(&EngineLimits::sequences);
    const bool by_mean = mean_limit_ > 0.0 && (slots <= 0.0 || clear_change_factor * mean_limit_ < slots);
    const double cache = limit(&EngineLimits::kv_tokens);
    const bool reserves = mean_kv_ > 0.0 && clear_change_factor * mean_kv_ < cache;
    return {card.pass_tokens, by_mean ? mean_limit_ : slots, reserves ? mean_kv_ : cache, peak_.pass_prompts};
}

}  // namespace dynaplan::plan::pipeline
