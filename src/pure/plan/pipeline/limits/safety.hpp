// Three limits that know the measured load, the replicas and their groups, but not why a
// count was chosen. They also stop faults of the earlier stages that nobody has found yet.
//
// 1. No decision removes a serving replica that the present load needs.
// 2. While requests arrive, a role is not left at zero if any of its pools can start a replica.
// 3. A role grows to at most twice what its highest load needs, plus a few, unless growth has raised the
//    work served. Without stored state, the highest load is the present one, so a restart only tightens this.
//
// Only the plan of the nodes follows. It adds spare replicas, and never delays a count that a limit has set.
#pragma once

#include <optional>
#include <span>

#include "core/stages.hpp"
#include "plan/fleet/recent_peak.hpp"
#include "plan/pipeline/pools/mix_search.hpp"

namespace dynaplan::plan::pipeline {

// A role, or one of its pools.
struct ReplicaGroup {
    Replicas desired{};
    Replicas ready{};
    Replicas unready_kept{};  // a lower count removes a serving replica before these
    Replicas most{};
    bool can_start = true;
    double capacity = 1.0;  // the load that one replica carries
    Amounts takes{};        // for one replica
    Replicas target{};      // of the decision

    [[nodiscard]] Replicas serving_with(Replicas count) const;
};

// Limits 1 and 2. Raises targets as far as `room` allows, and deducts what that takes. Returns the limit
// that has changed a target.
[[nodiscard]] std::optional<SafetyLimit> keep_serving(std::span<ReplicaGroup>, double load,
                                                      bool requests_arrive, Amounts& room);

struct ServedWork {
    TimePoint at{};
    Replicas ready{};
    double work = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(at, ready, work);
    }
};

// Limit 3.
class GrowthBound {
public:
    // `need` is in replicas, for the measured load, with queued and rejected requests, and without any
    // learned limit. `served` is the work of about the last minute, in any unit.
    void observe(TimePoint now, double need, Replicas ready, double served, bool queued = false);
    // Empty until a load has been measured.
    [[nodiscard]] std::optional<Replicas> most() const;

    template <class Archive>
    void archive(Archive& a) {
        a(bounds_, before_, proved_);
        a.added(higher_since_, believed_, doubted_);
    }

private:
    [[nodiscard]] double believed(double need, const ServedWork& now, bool queued);

    RecentPeak bounds_;
    std::optional<ServedWork> before_;  // the role came close to the bound
    std::optional<ServedWork> proved_;  // it served more with these replicas
    std::optional<TimePoint> higher_since_;
    std::optional<ServedWork> believed_;  // when the need was last believed
    bool doubted_ = false;                // the role has grown beside a queue since, and serves no more
};

}  // namespace dynaplan::plan::pipeline
