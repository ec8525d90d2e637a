// How much load does a role have room for, beside the load that it must serve in time?
#pragma once

#include <span>

#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

// What a tick has decided for a role.
struct RoleOutcome {
    const Facts* facts = nullptr;
    Replicas replicas{};
    Replicas most{};                     // that the maximum and the safety limit allow
    bool refused = false;                // it has asked for more, in vain
    bool draining = false;               // a scale-down waits for batch requests
    bool bounded = false;                // by a budget or a maximum
    std::span<const float> yesterday{};  // as forecast::Calendar::yesterday() has it

    // Those that serve now and will go on doing so.
    [[nodiscard]] double staying_engines() const {
        const RoleTick& tick = facts->tick;
        return static_cast<double>(std::min(replicas, tick.ready - tick.disrupted).count()) * tick.ranks;
    }
};

// The load that these engines serve within the targets.
[[nodiscard]] double load_within_targets(double engines, const Capacity&);

// The highest load to expect until a batch request that starts now has ended.
[[nodiscard]] double peak_within(double request_s, const Facts&, const PlannerConfig&);

// Lowers the room after batch work has made requests late, because the capacity was stated too high or the
// load jumps.
class Caution {
public:
    // Takes one measuring interval.
    void measure(const Misses&, double elapsed_s);
    // Returns whether the role misses its targets now. Call once per tick.
    [[nodiscard]] bool observe(const Facts&, bool has_batch_work, const PlannerConfig&);
    [[nodiscard]] double usable_share() const;

    template <class Archive>
    void archive(Archive& a) {
        a(usable_share_, missed_, in_breach_);
    }

private:
    double usable_share_ = 1.0;
    double missed_ = 0.0;  // the recent share of the requests
    bool in_breach_ = false;
};

}  // namespace dynaplan::plan::pipeline
