// Random arrivals make the requests in flight vary. If they do not, something in front of the engines
// regulates them: a router with a limit, or clients with a fixed concurrency.
#pragma once

#include "plan/pipeline/measure/cost.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

class InFlight {
public:
    // `held` counts the running and the queued requests of the engine.
    void observe(const PassFacts& facts, double held) {
        if (held == held_before_) passes_at_held_ += facts.weight;
        held_ = std::max(held_, held);
        if (facts.averaged || (facts.counted && facts.weight <= 1.0)) admissions_ += facts.started;
    }
    // Ends a measuring interval, in which the engines held `clients` requests. A router's limit cannot be
    // below `known_cap`.
    void close(const Work&, const Cost&, double clients, double known_cap);

    // Requests come and go, but every engine keeps holding the same number: more wait out of sight.
    [[nodiscard]] bool pinned() const { return pinned_s_ > swing_window_s; }
    [[nodiscard]] double held() const { return held_before_; }
    // The KV tokens hardly vary. A router may admit requests by KV usage, but paced clients look the same.
    [[nodiscard]] bool level() const { return kv_variance_ < level_variance_share; }
    // Requests wait in front of the engines, so their number says nothing about the clients.
    void forget_clients() { fixed_for_s_ = steady_s_ = 0.0; }
    // The requests in flight stayed the same while the pass time changed.
    [[nodiscard]] bool fixed_concurrency() const { return fixed_for_s_ > 0.0; }

    template <class Archive>
    void archive(Archive& a) {
        a(held_, held_before_, passes_at_held_, admissions_, pinned_s_, varying_s_, kv_, kv_variance_,
          requests_, steady_s_, first_pass_s_, pass_s_, fixed_for_s_, unsteady_s_);
        a.added(settled_pass_s_, settled_rate_);
    }

private:
    static constexpr double level_variance_share = 0.2;  // of that of random arrivals; less is not chance

    double held_ = 0.0;         // the most of one engine in this interval
    double held_before_ = 0.0;  // and in the one before
    double passes_at_held_ = 0.0;
    double admissions_ = 0.0;
    double pinned_s_ = 0.0;
    double varying_s_ = 0.0;    // for how long the engines have worked without being pinned
    double kv_ = 0.0;           // in flight during the last interval
    double kv_variance_ = 1.0;  // relative to that of random arrivals
    double requests_ = 0.0;     // in flight, for the last `steady_s_` seconds
    double steady_s_ = 0.0;
    double first_pass_s_ = 0.0;  // the mean pass when that time began
    double pass_s_ = 0.0;
    double fixed_for_s_ = 0.0;
    double unsteady_s_ = 0.0;
    double settled_pass_s_ = 0.0;  // of the last interval with steady requests in flight,
    double settled_rate_ = 0.0;    // and its tokens per second
};

}  // namespace dynaplan::plan::pipeline
