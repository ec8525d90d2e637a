// What the planner has seen of one pool's supply: whether replicas come, and whether they stay.
#pragma once

#include <optional>
#include <string>

#include "core/archive.hpp"
#include "core/tick.hpp"

namespace dynaplan::plan::pipeline {

struct PoolRecord {
    // Call once per tick. `stuck` replicas are ready, and run no passes.
    void observe(const PoolFacts&, Replicas stuck, bool speed_known, double elapsed, TimePoint now);

    // Only the ready replicas can be counted on.
    [[nodiscard]] bool is_short() const { return short_since.has_value(); }
    // It has recently been short for longer than a start takes.
    [[nodiscard]] bool runs_out() const;
    // The share of its replicas that the next loss is expected to take; 0 without a recent loss.
    [[nodiscard]] double at_risk() const;
    [[nodiscard]] std::optional<double> losses_per_day() const;
    // Its engines have run for long enough, and their speed is still unknown. It is then taken to be the
    // usual one.
    [[nodiscard]] bool unmeasurable() const;

    std::string name;
    std::int64_t planned = 0;  // its count in the last mixture
    std::int64_t ordered = 0;  // the last count that the planner asked for
    Replicas ready{};
    Replicas lost{};
    TimePoint starting_since{};  // of the replicas that are not ready
    std::optional<TimePoint> short_since;
    TimePoint asked_at{};      // when it last had unavailable replicas
    TimePoint steady_since{};  // its last loss, or its return from one
    double stock_outs = 0.0;   // decayed counts
    double losses = 0.0;
    double lost_share = 0.0;
    double used_s = 0.0;  // decayed time with ready replicas
    double unmeasured_s = 0.0;

    template <class Archive>
    void archive(Archive& a) {
        a(name, planned, ordered, ready, lost, starting_since, short_since, asked_at, steady_since,
          stock_outs, losses, lost_share, used_s, unmeasured_s, Dropped<std::optional<TimePoint>>{});
    }
};

}  // namespace dynaplan::plan::pipeline
