// The cause of a symptom that replicas cured: an engine serves only a share of its modelled capacity. Nothing
// shows when such a limit is lifted, so it relaxes until the symptom returns, and more slowly each time.
#pragma once

#include <algorithm>
#include <cmath>

namespace dynaplan::plan::pipeline {

class LearnedLimit {
public:
    // The symptom was present at this utilization. `confirms`: it had gone with more replicas, and returned.
    void learn(double utilization, double load, bool confirms) {
        constexpr double least_share = 0.02;  // a limit far below one request per engine is no limit
        constexpr double confirmed_factor =
            6.0;  // each return of the symptom costs a start-up time of misses
        constexpr double longest_relax_s = 43200.0;  // the margin is then used up after about 3 hours
        if (utilization < least_share) return;
        if (forgotten()) *this = {};
        constexpr double same_limit_share = 0.9;  // a symptom at a lower utilization had another cause
        if (confirms && load_ > 0.0 && utilization >= same_limit_share * share_)
            relax_s_ = std::min(confirmed_factor * relax_s_, longest_relax_s);
        share_ = std::min(utilization, 1.0);
        age_s_ = 0.0;
        load_ = std::max(load_, load);
    }
    // The symptom has shown that it comes and goes by itself.
    void doubt() { relax_s_ = LearnedLimit{}.relax_s_; }
    // Time counts only while the load could reach the limit of one engine.
    void age(double seconds, double load) {
        if (share_ < 1.0) age_s_ += seconds * std::min(1.0, load / share());
        if (forgotten()) *this = {};
    }
    // The same work has become a load that is `factor` times as high. If that is because a batch limit has
    // expired, this limit takes over, so that the role does not drop to the new size at once.
    void scale(double factor, bool takes_over) {
        if (takes_over && share() >= 1.0) *this = {};
        if ((share_ < 1.0 || takes_over) && factor > 0.0) share_ = std::min(1.0, share_ * factor);
        load_ *= factor;
    }
    // A limit that has only taken over was lifted if the engines serve clearly more. It must not buy replicas
    // for the load that this lets in.
    void observe(double utilization) {
        constexpr double lifted_factor = 1.5;  // one interval at a limit varies less
        if (load_ <= 0.0 && utilization > lifted_factor * share()) *this = {};
    }
    [[nodiscard]] double share() const {
        if (!(share_ > 0.0 && relax_s_ > 0.0)) return 1.0;
        return std::min(1.0, share_ * std::exp(std::pow(age_s_ / relax_s_, 2.0)));
    }

    // The replicas have proved themselves only at about the load of their trial.
    [[nodiscard]] double share_at(double load) const {
        constexpr double proved_factor = 2.0;  // covers a usual daily swing
        const double proved = proved_factor * load_;
        return load <= proved || proved <= 0.0 ? share() : load / (load - proved + proved / share());
    }

    template <class Archive>
    void archive(Archive& a) {
        a(share_, age_s_, relax_s_, load_);
    }

private:
    [[nodiscard]] bool forgotten() const {
        constexpr double least_memory_s = 1800.0;  // to relax, scale down, and judge the next trial
        return share_ >= 1.0 || (share() >= 1.0 && age_s_ > least_memory_s);
    }

    double share_ = 1.0;
    double load_ = 0.0;  // the highest that a trial has served
    double age_s_ = 0.0;
    double relax_s_ = 1200.0;  // a limit of one half that was a coincidence is gone after 17 minutes
};

}  // namespace dynaplan::plan::pipeline
