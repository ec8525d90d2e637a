// The replicas that a role's least load has needed throughout the last startup time. A shorter burst is over
// before a replica for it could serve, so it must not take one that another model needs.
#pragma once

#include <algorithm>
#include <optional>

#include "plan/fleet/recent_peak.hpp"
#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

class LastingNeed {
public:
    // Call once per tick.
    [[nodiscard]] Replicas run(const Measurement& m) {
        const RoleTick& tick = m.tick;
        const Replicas none{0};
        const Replicas need = tick.replicas_for(m.capacity.engines_for(m.demand.load));
        negated_.add(tick.now, none - std::max(need, m.demand.traffic.floor.value_or(none)));
        negated_.forget_before(tick.now - tick.startup);
        return none - negated_.largest(TimePoint::min()).value_or(none);
    }

    template <class Archive>
    void archive(Archive& a) {
        a(negated_);
    }

private:
    RecentPeak negated_;  // so that its peak is the lowest need
};

}  // namespace dynaplan::plan::pipeline
