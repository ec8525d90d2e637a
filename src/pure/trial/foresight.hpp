// The fleets that a policy is measured against, found by trying them on the same requests: one that is never
// short, the cheapest schedule of someone who knows the future, and the best fleet that never changes.
//
// The schedule is the cheapest of those that demand.hpp can express, not the cheapest there is: a policy can
// come below it, and then the row says so.
#pragma once

#include <cstdint>
#include <optional>

#include "trial/schedule.hpp"

namespace dynaplan::trial {

// How much attainment a schedule may give away against the fleet that is never short: 2 points.
inline constexpr double attainment_given_away = 0.02;

// A schedule for one seed's requests, and how far it uses its replicas.
struct Foresight {
    Use use;
    Outcome outcome;
};

// Of all requests of the run. Here and below, a role has at most one pool, and is configured like it.
Demand demand_of(const Setup&, std::uint64_t seed, Use);

// A fleet with room for everything at all times. Unlike the others, it ignores the maximums.
Outcome never_short(const Setup&, std::uint64_t seed);

// The replicas that would hold the load of the run's first minute, if it lasted. At least 1 for each role.
PerRole<Replicas> initial_size(const Setup&, std::uint64_t seed);

// The replicas that a run began with.
PerRole<Replicas> size_of(const Outcome&);

// Some twelve runs of the fleet. `like`: the use that was found for the same load under another seed or
// another start-up time; where it serves here too, one run is enough.
Foresight clairvoyant(const Setup&, std::uint64_t seed, double attainment_least,
                      std::optional<Use> like = {});

struct StaticFleet {
    PerRole<Replicas> replicas;
    Outcome outcome;
};
StaticFleet static_fleet(const Setup&, std::uint64_t seed, PerRole<Replicas> replicas);
// The one with the highest goodput per GPU of those that hold the demand for 50 to 100 % of the time.
StaticFleet best_static(const Setup&, std::uint64_t seed);
// The smallest one within `attainment_given_away` of `ample`, the outcome of the largest fleet allowed.
StaticFleet smallest_static(const Setup&, std::uint64_t seed, const Outcome& ample);
// The same for an attainment of `least` or more.
StaticFleet smallest_static(const Setup&, std::uint64_t seed, const Outcome& ample, double least);
// The same, but it also tries whether further decode replicas save more GPUs in prefill.
StaticFleet cheapest_static(const Setup&, std::uint64_t seed, const Outcome& ample, double least);

}  // namespace dynaplan::trial
