// The replicas that the schedule asks for, early enough for them to start.
#pragma once

#include "plan/pipeline/demand/headroom.hpp"
#include "plan/pipeline/demand/role_tick.hpp"

namespace dynaplan::plan::pipeline {

struct Scheduled {
    std::optional<Replicas> replicas;     // a lower bound
    std::optional<ScheduleResult> range;  // behind it
};

// `ordering`: this tick makes an order anyway, which could block the next one until it is too late.
[[nodiscard]] Scheduled find_scheduled(const Capacity&, const RoleTick&, bool ordering);

}  // namespace dynaplan::plan::pipeline
