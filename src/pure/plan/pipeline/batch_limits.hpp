// The largest batch that an engine of a role runs. The model card may be wrong or missing, and a router may
// impose a lower limit, so passes have the last word.
#pragma once

#include "plan/pipeline/cost.hpp"

namespace dynaplan::plan::pipeline {

// Whether requests wait outside the batch of one engine.
struct Blockage {
    double seconds = 0.0;
    double at_peak_s = 0.0;  // of those, with the largest number of requests seen
    template <class Archive>
    void archive(Archive& a) {
        a(seconds, at_peak_s);
    }
};

class BatchLimits {
public:
    void set_card(const Capabilities&);
    void observe(const PassFacts&, const Backlog& queue, Blockage&);
    // Ends a measuring interval.
    void close(const Work&);
    // Requests are held back in front of the engines, so these run the largest batch that they are given.
    void reached();

    [[nodiscard]] EngineLimits limits(double largest_pass) const;
    [[nodiscard]] const EngineLimits& card() const { return card_; }
    // Requests come and go, but every engine keeps holding the same number: more wait out of sight.
    [[nodiscard]] bool pinned() const { return pinned_s_ >= tuning::pinned_after_s; }

    template <class Archive>
    void archive(Archive& a) {
        a(card_, peak_, learned_, learned_age_s_, most_held_, passes_at_most_, admissions_, pinned_s_,
          varying_s_);
    }

private:
    EngineLimits card_;
    EngineLimits peak_;     // the largest batch seen
    EngineLimits learned_;  // the batch at which requests had to wait
    double learned_age_s_ = 0.0;
    double most_held_ = 0.0;       // running and queued requests of one engine
    double passes_at_most_ = 0.0;  // in this interval
    double admissions_ = 0.0;
    double pinned_s_ = 0.0;
    double varying_s_ = 0.0;  // for how long the engines have worked without being pinned
};

}  // namespace dynaplan::plan::pipeline
