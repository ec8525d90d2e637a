// What the user runs today, as --against states it.
#pragma once

#include <string>
#include <variant>

#include "core/result.hpp"
#include "core/role.hpp"
#include "core/units.hpp"
#include "trial/hpa.hpp"

namespace dynaplan::app {

struct UtilizationHpa {
    double utilization = 0.0;  // of the request rate that a replica carries
};

// The replicas of a fixed fleet, an HPA, or one of the guides for KEDA.
using StatedBaseline = std::variant<PerRole<Replicas>, UtilizationHpa, trial::KedaGuide>;

Result<StatedBaseline> parse_baseline(const std::string& text, Mode);

}  // namespace dynaplan::app
