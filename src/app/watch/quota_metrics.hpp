// The budgets by GPU type and by namespace, as metrics.
#pragma once

#include "budget/arbiter.hpp"
#include "observe/exposition.hpp"

namespace dynaplan::app {

void add_quota_metrics(observe::Exposition&, const budget::Arbiter&);

}  // namespace dynaplan::app
