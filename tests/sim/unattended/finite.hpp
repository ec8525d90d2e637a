// Looks for numbers that are not finite in a planner's report.
#pragma once

#include "core/effect.hpp"

namespace dynaplan::unattended {

// The name of the first group of members that has one, or null.
const char* first_not_finite(const DiagnosticsReport&);

}  // namespace dynaplan::unattended
