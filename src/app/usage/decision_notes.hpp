// Finds what a running planner adds to its decision history: decisions, their outcomes, and new advice.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ledger/decision_history.hpp"
#include "runtime/service.hpp"

namespace dynaplan::app {

class DecisionNotes {
public:
    // Returns the changes since the last call. The first call also returns what the decision store has kept.
    [[nodiscard]] std::vector<ledger::PastDecision> update(const runtime::Service&, std::int64_t unix_ms);

private:
    void add_decisions(const runtime::Service&, std::int64_t unix_ms, std::vector<ledger::PastDecision>&);
    void add_advice(const runtime::Service&, std::int64_t unix_ms, std::vector<ledger::PastDecision>&);

    std::optional<DecisionId> noted_id_;
    DecisionState noted_state_ = DecisionState::published;
    TimePoint noted_tick_{};
    ledger::PastDecision advice_;  // the last one
};

}  // namespace dynaplan::app
