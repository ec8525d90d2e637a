// A small model for closed loops that last hours.
#pragma once

#include <cstdint>

#include "support/field_fleet.hpp"

namespace dynaplan::support {

// A slow engine keeps the number of passes small. One replica serves about 1.2 requests/s.
inline trial::Setup small_fleet(const sim::Load& load, std::int64_t replicas, Seconds length) {
    trial::Setup s = field_fleet(load, replicas);
    s.length = length;
    s.planner.ttft = Millis{2000};
    s.planner.itl = Millis{200};
    s.fleet.scrape_interval = Seconds{5.0};
    s.fleet.traffic.isl = {1000.0, 0.3, 8'000};
    s.fleet.traffic.osl = {200.0, 0.3, 1'000};
    s.fleet.role.decode.engine.pass_time.affine = {Seconds{0.06}, Seconds{2.7e-4}, Seconds{1e-4},
                                                   Seconds{4.5e-7}};
    trial::match(s);
    return s;
}

}  // namespace dynaplan::support
