// What load scaling estimated of a latency, held against what the frontends measured over the same time.
//
// The estimates of all engines count alike at each load tick, the measurement is a mean over requests: both
// see the same fleet, not the same thing, so that a lasting difference is worth a look and no reason to act.
#pragma once

#include <cstdint>
#include <optional>

#include "core/units.hpp"

namespace dynaplan::plan {

class LatencyAudit {
public:
    // Of one load tick: the mean over engines.
    void estimated(const std::optional<Millis>& mean) {
        if (!mean) return;
        sum_ += *mean;
        ++ticks_;
    }
    // The measured mean over the mean estimate since the last call; empty where one of them is missing.
    [[nodiscard]] std::optional<double> close(const std::optional<Millis>& measured) {
        std::optional<double> ratio;
        if (measured && sum_ > Millis{0.0}) ratio = *measured / (sum_ / static_cast<double>(ticks_));
        sum_ = Millis{0.0};
        ticks_ = 0;
        return ratio;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(sum_, ticks_);
    }

private:
    Millis sum_{0.0};
    std::int64_t ticks_ = 0;
};

}  // namespace dynaplan::plan
