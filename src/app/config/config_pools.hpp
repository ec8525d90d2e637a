// The list `pools`. Each entry has settings of the planner, and says where the pool's replicas run.
#pragma once

#include <string>

#include "app/config/config_gather.hpp"
#include "app/config/config_lists.hpp"

namespace dynaplan::app {

// Fills config.pools and config.planner.pools. Afterwards each field of a pool is a setting with the name
// pools.NAME.FIELD, so that a problem with it has a place.
void take_pools(Gathered&, AppConfig&);
// Appends the pools' targets to scrape.targets, which must be in place.
void add_pool_targets(AppConfig&);
// Checks that each engine can be traced to one pool.
std::vector<Problem> pool_source_problems(const AppConfig&);

// The text and the shape of any list. The shape of the pools leaves out scrape.targets.
std::string list_text(const ListField&, const AppConfig&);
EntryShape entry_shape(const ListField&);

}  // namespace dynaplan::app
