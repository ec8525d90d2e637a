// Scores a whole run at once, for tests that drive a fleet themselves.
#pragma once

#include <utility>
#include <vector>

#include "trial/trial.hpp"

namespace dynaplan::trial {

// Runs the fleet until `end` and scores it.
inline Outcome conclude(sim::Fleet& fleet, TimePoint end, std::vector<TickNote> notes = {}) {
    std::vector<Event> ignored;
    fleet.run_until(end, ignored);
    Outcome outcome;
    outcome.course = course_of(fleet, end, course_stretch);
    outcome.notes = std::move(notes);
    outcome.card = score(fleet, outcome.course, outcome.notes, end);
    outcome.targets = fleet.book().targets();
    outcome.pools = fleet.pool_uses();
    return outcome;
}

}  // namespace dynaplan::trial
