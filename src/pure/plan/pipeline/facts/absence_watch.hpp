// A model that loses most of its replicas to a deletion, a reset or a pin cannot measure its load any more.
// Each role then claims what its last load needed, until those replicas serve. All roles do, because one
// that is gone leaves the other idle.
#pragma once

#include <optional>

#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

struct AbsenceInput {
    const PerRole<Measurement>& measured;
    const std::optional<PerRole<Work>>& work;  // of the measuring interval that this tick ended
    PerRole<LastLoad*> last_loads;
    const Evidence& evidence;
    std::optional<double> traffic_rps;  // by the last traffic reading
    bool requested = false;             // a request has just found no replica
    const PlannerConfig& config;
};

struct AbsenceWatch {
    // Call once per tick. Returns what the last load of each role needed, while the replicas are absent.
    [[nodiscard]] PerRole<std::optional<Replicas>> run(const AbsenceInput&);

    std::optional<Absence> absence;
};

}  // namespace dynaplan::plan::pipeline
