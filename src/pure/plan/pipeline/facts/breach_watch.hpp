// Says whether a breach of the engines counts yet. Queues and batches absorb a short and mild one.
#pragma once

#include "plan/pipeline/demand/demand.hpp"

namespace dynaplan::plan::pipeline {

class BreachWatch {
public:
    // Call once per tick.
    [[nodiscard]] bool observe(const Demand& demand, const RoleTick& tick) {
        if (!tick.fleet.breach) {
            breach_since_.reset();
            return sudden_ = false;
        }
        const bool begins = !breach_since_;
        if (begins) breach_since_ = tick.now;
        // A breach that has counted does so until it ends, or a milder moment would cancel its own order.
        sudden_ = (sudden_ && !begins) || (tick.fleet.severe && (begins || !tick.blocks_next_order()));
        return sudden_ || !demand.measured || tick.now - *breach_since_ >= Seconds{swing_window_s};
    }

    template <class Archive>
    void archive(Archive& a) {
        a(breach_since_, sudden_, Dropped<Replicas>{}, Dropped<std::optional<double>>{},
          Dropped<std::optional<std::array<double, 3>>>{}, Dropped<double>{}, Dropped<TimePoint>{});
        Dropped<double> gone;
        a.added(gone, gone, gone);
    }

private:
    std::optional<TimePoint> breach_since_;
    bool sudden_ = false;  // the breach has counted as severe
};

}  // namespace dynaplan::plan::pipeline
