// The range of the capacity, in words.
#pragma once

#include <string>

#include "core/effect.hpp"

namespace dynaplan::explain {

// "a replica is limited by ... to N requests/s", with the range of an extrapolation.
[[nodiscard]] std::string capacity_clause(const RoleWhy&, const CapacityResult&);
// "between 2.1 and 5.3 replicas": what the load fills at the two ends of the range. Empty if that is narrow.
[[nodiscard]] std::string load_range(const RoleWhy&);

}  // namespace dynaplan::explain
