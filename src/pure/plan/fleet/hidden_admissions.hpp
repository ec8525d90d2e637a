// Estimates the requests that join a decode batch in a pass in which others leave it, and so do not show in
// its size. There are two estimates, and the lower one counts, because too many requests would make each look
// cheap:
//
// - The more requests replace each other, the fewer passes of an unchanged size keep their KV tokens in
// balance.
//   This is too high for an engine that rounds its KV tokens.
// - The requests of all engines together are a random walk, whatever the router does. The variance of its
// steps is
//   the admissions plus the completions. This is too high if requests arrive in groups, or while the load
//   changes.
#pragma once

#include <algorithm>
#include <cmath>

namespace dynaplan::plan {

class HiddenAdmissions {
public:
    struct Pass {
        double batch = 0.0;
        double step = 0.0;      // from the previous batch
        double seen = 0.0;      // admissions that the pass proves
        bool balanced = false;  // it has the same requests as the previous pass
    };

    // Takes a pass that directly follows another, and returns the admissions to add to those that it proves.
    [[nodiscard]] double take(const Pass& pass, double engines) {
        passes_ = std::min(passes_ + 1.0, window_passes * engines);
        const auto follow = [this](double& mean, double value) { mean += (value - mean) / passes_; };
        follow(batch_, pass.batch);
        follow(seen_, pass.seen);
        follow(rise_, std::max(0.0, pass.step));
        follow(level_, pass.step == 0.0 ? 1.0 : 0.0);
        follow(balanced_, pass.balanced ? 1.0 : 0.0);
        follow(variance_, pass.step * (pass.step + 2.0 * recent_steps_));
        recent_steps_ = (recent_steps_ + pass.step) * (1.0 - 1.0 / (routing_passes * engines));
        if (passes_ < evidence_passes || batch_ <= 0.0) return 0.0;
        const double by_balance =
            rise_ + replaced_per_log * std::log((level_ * passes_ + 1.0) / (balanced_ * passes_ + 1.0));
        return std::max(0.0, std::min(by_balance, variance_ / 2.0) - seen_) * pass.batch / batch_;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(passes_, batch_, seen_, rise_, level_, balanced_, variance_, recent_steps_);
    }

private:
    static constexpr double window_passes = 2000.0;   // of each engine; gives the variance within about 10%
    static constexpr double evidence_passes = 200.0;  // fewer have too few passes of an unchanged size
    static constexpr double routing_passes =
        3.0;  // in which a router's answer to a step shows on other engines
    // For Poisson arrivals, the exact factor falls from 0.8 at 0.25 admissions per pass to 0.5 at 4.
    static constexpr double replaced_per_log = 0.6;

    double passes_ = 0.0;
    // Means per pass.
    double batch_ = 0.0;
    double seen_ = 0.0;
    double rise_ = 0.0;
    double level_ = 0.0;
    double balanced_ = 0.0;
    double variance_ = 0.0;
    double recent_steps_ = 0.0;  // a decayed sum over all engines
};

}  // namespace dynaplan::plan
