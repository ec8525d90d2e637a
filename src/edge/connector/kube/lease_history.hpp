// Combines the newest decision, which the Lease holds, with the history in a replica's own store. No I/O.
#pragma once

#include <optional>

#include "port/decision_store.hpp"

namespace dynaplan::connector {

// Whether `record` has a higher id than `known`, or ends the decision that is still open there.
[[nodiscard]] bool is_newer(const port::DecisionRecord& record,
                            const std::optional<port::DecisionRecord>& known);

[[nodiscard]] std::optional<port::DecisionRecord> newest_decision(const port::StoredState&);

// `history` with `decision` as its current decision, unless the history is newer.
[[nodiscard]] port::StoredState with_decision(port::StoredState history,
                                              const std::optional<port::DecisionRecord>& decision);

// The transaction that brings a store from `stored` to `wanted`.
[[nodiscard]] port::Transaction catch_up(const port::StoredState& stored, const port::StoredState& wanted);

}  // namespace dynaplan::connector
