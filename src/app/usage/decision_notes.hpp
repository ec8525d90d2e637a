// Finds what a running planner adds to its decision history: decisions, their outcomes, and new advice.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/service.hpp"
#include "usage/decision_history.hpp"

namespace dynaplan::app {

class DecisionNotes {
public:
    // Returns the changes since the last call. The first call also returns what the decision store has kept.
    [[nodiscard]] std::vector<usage::PastDecision> update(const runtime::Service&, std::int64_t unix_ms);

private:
    void add_decisions(const runtime::Service&, std::int64_t unix_ms, std::vector<usage::PastDecision>&);
    void add_advice(const runtime::Service&, std::int64_t unix_ms, std::vector<usage::PastDecision>&);

    std::optional<DecisionId> noted_id_;
    DecisionState noted_state_ = DecisionState::published;
    TimePoint noted_tick_{};
    usage::PastDecision advice_;  // the last one
};

}  // namespace dynaplan::app
