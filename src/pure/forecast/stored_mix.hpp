// Releases up to 0.7.0 stored the predictor `auto`, which mixed the others.
#pragma once

#include <memory>

#include "forecast/base/predictor.hpp"

namespace dynaplan::forecast {

// The predictor `constant`, which loads the state of a mix once, and keeps its last value.
std::unique_ptr<Predictor> make_stored_mix(const PlannerConfig&);

}  // namespace dynaplan::forecast
