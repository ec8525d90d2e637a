#include "plan/pipeline/measure/cliff.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double least_batch = 8.0;  // a smaller one varies too much to compare
// A short slowdown of all engines looks the same, so only a cliff that returns is kept for long.
constexpr double first_valid_s = 3600.0;
constexpr double validity_factor = 8.0;

}  // namespace

void Cliff::Passes::add(const Work& work, double kept) {
    elapsed = kept * elapsed + work.elapsed;
    count = kept * count + work.passes - work.prompt_passes;
    decodes = kept * decodes + work.decodes;
    decode_time = kept * decode_time + work.decode_time;
    kv = kept * kv + work.kv;
    tokens = kept * tokens + work.tokens;
}

double Cliff::Passes::amount_over(const Passes& other) const {
    // Prompts come in bunches, so they must rise clearly.
    return std::max({ratio(decodes, other.decodes), ratio(kv, other.kv),
                     ratio(tokens, other.tokens) / other_load_factor});
}

void Cliff::observe(const Work& work, std::int64_t engines) {
    age_s_ += batch_ > 0.0 ? work.elapsed : 0.0;
    if (age_s_ > valid_s_ + day_s) batch_ = valid_s_ = age_s_ = 0.0;
    if (work.decodes <= 0.0) return;
    Passes now;
    now.add(work, 0.0);
    const bool is_late =
        ratio(work.late_decodes, work.decodes) + ratio(work.late_requests, work.requests) > 0.5;
    const bool is_larger = now.batch() > other_load_factor * calm_.batch();
    const bool is_slower = now.pass_s() > same_load_factor * calm_.pass_s();
    if (is_late || (is_slower && fall_.passes.elapsed > 0.0)) {
        if (fall_.passes.elapsed <= 0.0) fall_.engines = engines;
        fall_.passes.add(work, 1.0);
        if (is_slower && now.batch() <= calm_.batch()) fall_.slow_s += work.elapsed;
        fall_.did_less |= is_larger && now.amount_over(calm_) * calm_.busy_s() < now.busy_s();
        // Engines that are slow at any batch have a new speed.
        if (fall_.slow_s < swing_window_s && fall_.passes.elapsed < longest_startup_s) return;
        calm_ = {};
        fall_ = {};
        return;
    }
    if (was_at_a_cliff(engines)) learn();
    fall_ = {};
    calm_.add(work, std::exp(-work.elapsed / outcome_window_s));
    beyond_s_ = now.batch() > other_load_factor * batch_ ? beyond_s_ + work.elapsed : 0.0;
    if (beyond_s_ >= outcome_window_s) batch_ = valid_s_ = age_s_ = 0.0;
}

// The traffic did not rise, and the fall ended only with more engines.
bool Cliff::was_at_a_cliff(std::int64_t engines) const {
    const Passes& fall = fall_.passes;
    if (!fall_.did_less || std::min(fall.elapsed, calm_.elapsed) < swing_window_s) return false;
    const double traffic = fall.amount_over(calm_) * calm_.elapsed / fall.elapsed;
    return traffic < same_load_factor && engines > fall_.engines && calm_.batch() >= least_batch;
}

void Cliff::learn() {
    const double found = calm_.batch();
    const bool is_the_same = found < other_load_factor * batch_ && batch_ < other_load_factor * found;
    valid_s_ = is_the_same ? std::min(validity_factor * valid_s_, day_s) : first_valid_s;
    batch_ = is_the_same ? std::min(batch_, found) : found;
    age_s_ = 0.0;
}

}  // namespace dynaplan::plan::pipeline
