// How many replicas given requests keep busy, for someone who knows them beforehand: what schedules with
// foresight and static fleets are sized by. No planner has it.
//
// A prompt takes its share of full passes. An answer takes a place in the batch for as long as it is written,
// and a batch has as many places as its passes may have at the ITL target and its KV cache holds. What this
// leaves out is queueing; `Use` makes room for it, and the simulator says how much room is enough.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"
#include "sim/config.hpp"
#include "sim/request_list.hpp"

namespace dynaplan::trial {

// How far replicas are meant to be used: prefill engines in parts of their time, decode engines (aggregated
// ones too) in parts of the room between the pass of an empty engine and the ITL target. Where an empty
// engine misses the target, twice its pass stands for it.
struct Use {
    double prefill = 0.6;
    double decode = 0.8;
};

class Demand {
public:
    static constexpr Seconds slot{5.0};

    Demand(const sim::FleetConfig&, std::span<const sim::Arrival>, Seconds length, Use use);
    // `next` gives the requests one by one.
    Demand(const sim::FleetConfig&, const std::function<std::optional<sim::Arrival>()>& next, Seconds length,
           Use use);

    void multiply(Role role, double factor) {
        for (double& replicas : busy_[role]) replicas *= factor;
    }

    [[nodiscard]] std::int64_t requests() const { return requests_; }

    // Replicas, with fractions, for each slot from the start on.
    [[nodiscard]] const std::vector<double>& busy(Role role) const { return busy_[role]; }
    // The whole number that the given part of the slots does not exceed, at least `least`.
    [[nodiscard]] Replicas quantile(Role role, double part, Replicas least) const;

private:
    PerRole<std::vector<double>> busy_;
    std::int64_t requests_ = 0;
};

}  // namespace dynaplan::trial
