// What a run of a fleet was worth, in the figures by which policies are compared.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "core/reasons.hpp"
#include "core/units.hpp"
#include "sim/scores.hpp"
#include "trial/closed_loop.hpp"
#include "trial/course.hpp"

namespace dynaplan::trial {

struct ScoreCard {
    sim::Scores requests;
    Seconds length{0.0};
    double gpu_hours = 0.0;         // start-up and draining are paid
    double goodput = 0.0;           // requests/s that met both targets
    double goodput_per_gpu = 0.0;   // over the GPUs that were paid on average
    std::int64_t actions = 0;       // changes of a role's target
    double reversals_per_hour = 0;  // changes that undo one of the 10 minutes before, all roles
    Seconds above_target{0.0};      // stretches of 10 s in which most requests missed a target
    // The same time by the planner's state: scaling_in_progress while replicas start, else its last reason.
    std::map<Reason, Seconds> above_target_by_reason;
    // The longest time in such stretches without a change, a replica on its way, or a reason that names what
    // is in the way.
    Seconds silent_hold{0.0};
    Breaches breaches;
};

// Whether it tells an operator why nothing is done. `no_change` does not.
bool names_obstacle(Reason);

// Scores a course part by part.
class Scorer {
public:
    // Each part begins where the last one ended. `notes` begin there too, and may go beyond it.
    void add(const sim::Fleet&, const Course& part, std::span<const TickNote> notes);
    [[nodiscard]] ScoreCard card(const sim::Fleet&, TimePoint end) const;

private:
    ScoreCard card_;
    std::optional<Reason> last_reason_;
    Seconds hold_{0.0};
};

// `notes` of a planner's ticks; none for a fleet that nobody scales.
ScoreCard score(const sim::Fleet&, const Course&, std::span<const TickNote> notes, TimePoint end);

}  // namespace dynaplan::trial
