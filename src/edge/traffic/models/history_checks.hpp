// Looks at the raw request counters of a fleet, before its rates are read. Blocks.
#pragma once

#include "traffic/models/fleet_reader.hpp"

namespace dynaplan::traffic {

// Both take a reader whose grid is that of the pages' rates.

// In seconds: the longest median interval of any series.
Result<std::int64_t> measure_scrape_interval(const FleetReader&);

// Fails if several servers answer at one address. Warns if restarts blur much of the load.
Result<void> check_counter_resets(const FleetReader&, std::vector<std::string>& warnings);

}  // namespace dynaplan::traffic
