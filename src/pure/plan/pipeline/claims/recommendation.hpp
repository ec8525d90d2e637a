// The largest claim of a role, and what the later stages must know about the others.
#pragma once

#include <optional>

#include "core/stages.hpp"

namespace dynaplan::plan::pipeline {

struct Recommendation {
    StageResult result;
    double order_load = 0.0;              // that an order of this tick covers
    bool ready_suffice = false;           // the ready replicas carry the present load within the targets
    bool from_traffic = false;            // a traffic reading set the count
    Replicas on_trial{};                  // the part of the result that has yet to prove that it helps
    std::optional<Replicas> at_once;      // is ordered in one step
    std::optional<Replicas> scheduled;    // a lower bound,
    std::optional<ScheduleResult> range;  // and the range behind it
};

}  // namespace dynaplan::plan::pipeline
