// How a run went from one stretch of time to the next: what came, how it was served, how large the fleet was.
// It is what a page draws, and what scores about time are made of.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <deque>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"
#include "sim/fleet.hpp"

namespace dynaplan::trial {

// Requests that arrived in the stretch, whenever they were answered.
struct Stretch {
    std::int64_t known = 0;  // whose fate is known
    std::int64_t missed = 0;
    Millis ttft{0.0};      // mean
    Millis ttft_p95{0.0};  // of the answered ones
    Millis itl{0.0};
    Millis itl_p95{0.0};
    PerRole<std::int64_t> target;   // replicas, at the end of the stretch
    PerRole<std::int64_t> serving;  // the fewest during the stretch

    // Most of its requests missed a target.
    [[nodiscard]] bool breach() const { return 2 * missed > known; }
};

struct Course {
    TimePoint start{};
    Seconds stretch{10.0};
    std::vector<Stretch> stretches;
    std::size_t first = 0;  // how many stretches of the run precede these
    // Among all stretches of the run. May lie beyond the last one.
    [[nodiscard]] std::size_t index(TimePoint at) const {
        return static_cast<std::size_t>(std::max((at - start) / stretch, 0.0));
    }
    // In `stretches`; their number or more for a time outside of them.
    [[nodiscard]] std::size_t place(TimePoint at) const {
        return index(at) < first ? stretches.size() : index(at) - first;
    }
    // The stretches of a run with this end.
    [[nodiscard]] std::size_t count_until(TimePoint end) const {
        return static_cast<std::size_t>(std::max(std::ceil((end - start) / stretch), 0.0));
    }
    [[nodiscard]] TimePoint begin_of(std::size_t place) const {
        return start + static_cast<double>(first + place) * stretch;
    }
};

// `done` must have all finished requests of the stretches that it touches.
void add_finished(Course&, const sim::Fleet&, const std::deque<sim::Scorebook::Done>& done);
// Adds the unanswered requests and the replicas, once the run is over or the stretches have no open request.
void complete(Course&, const sim::Fleet&);

// Both, from the start until `end`, for a fleet that has retired no requests.
Course course_of(const sim::Fleet&, TimePoint end, Seconds stretch);

}  // namespace dynaplan::trial
