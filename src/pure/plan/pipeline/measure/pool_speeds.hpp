// Learns how fast each pool's engines are, and how the router divides requests among unequal engines.
//
// The role has one pass-time model. A pool's slowdown is its pass time over that of the model, and is
// measured against the running pool that is known best, so that an error of the model cancels out.
// A pool without engines keeps its pass time when the model changes, and is measured again after a wait.
#pragma once

#include <string>
#include <vector>

#include "model/pass_model.hpp"
#include "plan/fleet/pool_fleets.hpp"
#include "plan/pipeline/measure/scales.hpp"
#include "plan/pipeline/measure/slot_limit.hpp"

namespace dynaplan::plan::pipeline {

struct PoolSpeed {
    static constexpr double convincing_intervals = 9.0;  // the warm-up of a new engine has faded by then

    static constexpr double settled_intervals = 60.0;  // the memory of a known speed
                                                       // A probe costs a few minutes of one replica.
    static constexpr DoublingWait probe_wait{.first_s = 3600.0, .longest_s = day_s};
    static constexpr double least_absence_s = 60.0;  // a shorter one is a pause between requests

    [[nodiscard]] bool known() const { return intervals >= convincing_intervals; }
    // The speed is due for another probe, or that has not ended.
    [[nodiscard]] bool stale() const { return idle_s > wait_s || relearning > 0.0; }
    [[nodiscard]] bool current() const { return known() && !stale(); }
    [[nodiscard]] bool was_absent() const { return idle_s > least_absence_s; }

    std::string name;
    double slowdown = 1.0;
    double intervals = 0.0;  // in which it was measured
    EngineLimits limits;
    SlotLimit slots;
    double running_s = 0.0;     // since it last had no engine
    double ranks = 0.0;         // engines of a replica; 0 while none has reported
    double request_load = 0.0;  // engine-seconds at its own limit; 0 while it is unknown
    bool too_slow = false;      // even an idle engine misses a target
    double idle_s = 0.0;        // while only other pools were measured
    double wait_s = probe_wait.first_s;
    double relearning = 0.0;      // intervals that are left
    double least_slowdown = 0.0;  // since it has been known
    model::PassShape pass;        // the last one
    double modelled_s = 0.0;      // the model's time for it, which `slowdown` refers to
    // Sums of the open interval.
    double seconds = 0.0;
    double predicted = 0.0;
    // Counted anew at the end of each interval, or at each tick.
    double arrivals = 0.0;
    double working = 0.0;
    std::int64_t reporting = 0;
    std::int64_t heard = 0;
    std::int64_t stuck = 0;

    template <class Archive>
    void archive(Archive& a) {
        a(name, slowdown, intervals, limits, slots, running_s, ranks, request_load, too_slow, seconds,
          predicted);
        a.added(idle_s, wait_s, relearning, least_slowdown, pass.tokens, pass.attention, pass.batch, pass.kv,
                modelled_s);
    }
};

class PoolSpeeds {
public:
    void configure(std::span<const PoolConfig>);
    [[nodiscard]] bool empty() const { return pools_.empty(); }
    [[nodiscard]] std::span<PoolSpeed> all() { return pools_; }
    [[nodiscard]] std::span<const PoolSpeed> all() const { return pools_; }
    [[nodiscard]] double slowdown(PoolIndex pool) const { return pool ? pools_[*pool].slowdown : 1.0; }
    // A pool of unknown speed must not teach the model, unless nothing else can. One that comes back may have
    // another speed, which its first interval shows.
    [[nodiscard]] bool teaches(PoolIndex pool) const {
        return !pool || (pools_[*pool].current() && !pools_[*pool].was_absent()) || !any_current_;
    }
    // Ends a measuring interval. Call with `arrivals` and `working` counted.
    void close(double elapsed, const model::FleetPassModel&);
    // The requests that an engine of this pool gets, over those of an engine with a slowdown of 1.
    [[nodiscard]] double pace(std::size_t pool) const;

    // Load is measured in engines of this pool.
    [[nodiscard]] PoolIndex reference() const { return reference_; }
    void set_reference(std::size_t pool) { reference_ = pool; }

    template <class Archive>
    void archive(Archive& a) {
        std::string reference = reference_ ? pools_[*reference_].name : std::string{};
        a(pools_, reference, fast_requests_, slow_requests_, following_);
        a.added(spread_);
        if constexpr (Archive::reading) restore(reference);
    }

private:
    void restore(const std::string& reference);
    void learn_speeds();
    void age(double elapsed, const model::FleetPassModel&);
    void learn_routing();

    std::vector<PoolConfig> config_;
    std::vector<PoolSpeed> pools_;
    PoolIndex reference_;
    bool any_current_ = false;
    double fast_requests_ = 0.0;  // decayed sums for one engine of the fastest and the slowest running pool
    double slow_requests_ = 0.0;
    double spread_ = 0.0;  // the ratio of their speeds
    // 1: the router keeps the requests in flight equal. 0: it sends each engine as many, as round robin does.
    double following_ = 1.0;
};

}  // namespace dynaplan::plan::pipeline
