// The search for an HPA's settings in hindsight, on any kind of fleet.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "score/load.hpp"

namespace dynaplan::score {

struct HpaChoice {
    double utilization = 0.7;
    double window_s = 300.0;     // of a scale-down
    double minimum_share = 0.0;  // of the static fleet

    [[nodiscard]] std::int64_t minimum_for(std::int64_t static_replicas) const;
};

struct TunedHpa {
    std::optional<HpaChoice> choice;  // empty if nothing is cheaper than the static fleet
    Figures figures;
};

// `static_fleet` is the smallest one that reaches `setting`, or else the largest one. The result is the
// cheapest HPA that reaches the setting too, or else comes close to that fleet.
TunedHpa cheapest_hpa(const Figures& static_fleet, std::int64_t static_replicas, double setting,
                      const std::function<Figures(const HpaChoice&)>& run);

}  // namespace dynaplan::score
