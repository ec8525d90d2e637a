// The cause of a symptom that went away with more replicas: an engine serves only a share of its modelled
// capacity. Nothing shows when such a limit is lifted, so it is tested after a wait: the share rises until
// the symptom returns, or the engines have clearly passed the limit without it.
#pragma once

#include <algorithm>
#include <cmath>

#include "core/archive.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

class LearnedLimit {
public:
    // The symptom was present at this utilization. Unless that is `proved`, the test begins at once.
    void learn(double utilization, double load, bool proved) {
        constexpr double least_share = 0.02;  // a limit far below one request per engine is no limit
        if (utilization < least_share) return;
        if (!reached_at(utilization)) wait_s_ = 0.0;  // this is another limit
        if (proved) wait_s_ = std::max(wait_s_, test_wait.first_s);
        share_ = std::min(utilization, 1.0);
        age_s_ = 0.0;
        load_ = std::max(load_, load);
    }
    // A symptom has returned as the utilization rose. If that ends a test, the next wait is twice as
    // long.
    void confirm() {
        if (age_s_ <= wait_s_) return;
        wait_s_ = test_wait.after(wait_s_);
        age_s_ = 0.0;
    }
    // The symptom has another cause. The share rises from now on, and nothing confirms it.
    void refute() {
        age_s_ = std::max(0.0, age_s_ - wait_s_);
        wait_s_ = load_ = 0.0;
    }
    // Time counts only while the load could reach the limit of one engine.
    void age(double seconds, double load) {
        constexpr double memory_s = 2400.0;  // after the wait; to scale down, and meet the symptom again
        if (share_ < 1.0) age_s_ += seconds * std::min(1.0, load / share());
        if (share_ >= 1.0 || age_s_ > wait_s_ + memory_s) *this = {};
    }
    // The engines have run at this utilization for a minute without the symptom.
    void observe(double utilization) {
        if (utilization > clear_change_factor * share_) *this = {};
    }
    // The same work has become a load that is `factor` times as high. If that is because a batch limit has
    // expired, this limit takes over, so that the role does not drop to the new size at once.
    void scale(double factor, bool takes_over) {
        if (takes_over && share() >= 1.0) *this = {};
        if (takes_over && factor < 1.0) {  // the tests that it has passed were those of another share
            wait_s_ = std::min(wait_s_, test_wait.first_s);
            age_s_ = std::min(age_s_, wait_s_);
        }
        if ((share_ < 1.0 || takes_over) && factor > 0.0) share_ = std::min(1.0, share_ * factor);
        load_ *= factor;
        if (takes_over && share_ > full_share) *this = {};
    }

    // The utilization at which a trial has found it; 0 if there is none, or it has been forgotten.
    [[nodiscard]] double found_at() const { return share_ < 1.0 && load_ > 0.0 ? share_ : 0.0; }
    [[nodiscard]] bool has_passed_a_test() const { return wait_s_ > test_wait.first_s; }
    [[nodiscard]] bool reached_at(double utilization) const {
        constexpr double at_limit_share = 0.93;  // a few intervals at one limit vary less
        return found_at() > 0.0 && utilization >= at_limit_share * share_;
    }
    // The replicas have proved themselves only at about the load of their trial.
    [[nodiscard]] double share_at(double load) const {
        constexpr double proved_factor = 2.0;  // covers a usual daily swing
        const double proved = proved_factor * load_;
        return load <= proved || proved <= 0.0 ? share() : load / (load - proved + proved / share());
    }

    // The limit of an earlier release has no wait, so it is tested at once.
    template <class Archive>
    void archive(Archive& a) {
        a(share_, age_s_, Dropped<double>{}, load_);
        a.added(wait_s_);
    }

private:
    // Each test costs a start-up time of misses. A limit that was lifted costs replicas for the longest wait.
    static constexpr DoublingWait test_wait{.first_s = 1800.0, .longest_s = 7200.0};

    // It rises slowly at first, so that a real limit is passed only by a little.
    [[nodiscard]] double share() const {
        constexpr double test_s = 720.0;  // a limit of one half is gone after 10 minutes
        if (!(share_ > 0.0)) return 1.0;
        return std::min(1.0, share_ * std::exp(std::pow(std::max(0.0, age_s_ - wait_s_) / test_s, 2.0)));
    }

    double share_ = 1.0;
    double load_ = 0.0;  // the highest that a trial has served
    double age_s_ = 0.0;
    double wait_s_ = 0.0;
};

}  // namespace dynaplan::plan::pipeline
