// Each deployment elects its own leader, but only one process at a time can divide their shared budget.
// When processes lead different deployments, this pauses growth, and the process with fewer hands them over.
//
// The other leader may also be a planner with another configuration, which takes nothing over. So the pause
// ends by itself, what nobody took is taken back, and the wait for the next handover grows.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::runtime {

enum class Leader : std::uint8_t { unknown, here, elsewhere };

class SplitLeadership {
public:
    static constexpr Seconds growth_pause{15.0};
    // Longer than the time between two takeovers from one leader, which are no split.
    static constexpr Seconds first_wait{3.0};
    // A standby looks for a free store every second.
    static constexpr Seconds handover_time{3.0};

    // One entry for each deployment, in an order on which all processes agree.
    void observe(std::vector<Leader>, TimePoint now);
    void wake(TimePoint now);

    [[nodiscard]] bool pauses_growth(TimePoint now) const;
    // False during a handover: the process must leave every election.
    [[nodiscard]] bool candidate() const { return candidate_; }
    [[nodiscard]] std::optional<TimePoint> next_wake() const { return due_; }

private:
    [[nodiscard]] bool leads_fewer() const;

    std::vector<Leader> leaders_;
    std::optional<TimePoint> moved_at_;  // when another process last gained or lost a deployment
    std::optional<TimePoint> paused_until_;
    std::optional<TimePoint> due_;
    Seconds wait_ = first_wait;
    bool candidate_ = true;
};

}  // namespace dynaplan::runtime
