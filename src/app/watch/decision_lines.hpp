// Logs one line when a decision is published and one when its state changes:
//
//     decision 3: prefill 1, decode 2 -> 4 (scale_up)
//     decision 3 acknowledged
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "decision/coordinator.hpp"

namespace dynaplan::app {

struct DecisionLine {
    bool warning = false;
    std::string text;
    std::string record_json{};  // set only for a new decision
};

class DecisionLines {
public:
    // Returns the changes since the last call. `records` is ordered oldest first. Of a history that was
    // loaded from the store, only the latest decision is logged.
    [[nodiscard]] std::vector<DecisionLine> update(Mode, std::span<const decision::DecisionRecord> records);

private:
    std::optional<DecisionId> logged_id_;
    DecisionState logged_state_ = DecisionState::published;
};

}  // namespace dynaplan::app
