#include "connector/kube/lease_history.hpp"

#include <algorithm>

#include "core/assert.hpp"

namespace dynaplan::connector {

bool is_newer(const port::DecisionRecord& record, const std::optional<port::DecisionRecord>& known) {
    if (!known) return true;
    if (record.decision_id != known->decision_id) return record.decision_id > known->decision_id;
    return known->state == DecisionState::published && record.state != DecisionState::published;
}

std::optional<port::DecisionRecord> newest_decision(const port::StoredState& state) {
    if (state.records.empty()) return std::nullopt;
    return state.records.back();
}

port::StoredState with_decision(port::StoredState history,
                                const std::optional<port::DecisionRecord>& decision) {
    if (!decision || !is_newer(*decision, newest_decision(history))) return history;
    port::Transaction change;
    change.expected_revision = history.revision;
    change.put = {*decision};
    change.current = decision->decision_id;
    change.prefill = decision->prefill;
    change.decode = decision->decode;
    if (decision->state == DecisionState::acknowledged) change.acknowledged = decision->decision_id;
    const bool applied = port::apply(change, history);
    DYNAPLAN_ASSERT(applied);
    return history;
}

port::Transaction catch_up(const port::StoredState& stored, const port::StoredState& wanted) {
    port::Transaction change;
    change.expected_revision = stored.revision;
    auto known = stored.records.begin();
    for (const port::DecisionRecord& record : wanted.records) {
        known = std::find_if(known, stored.records.end(), [&record](const port::DecisionRecord& other) {
            return other.decision_id >= record.decision_id;
        });
        if (known == stored.records.end() || *known != record) change.put.push_back(record);
    }
    if (wanted.current != stored.current) {
        change.current = wanted.current;
        change.prefill = wanted.prefill;
        change.decode = wanted.decode;
    }
    change.acknowledged = wanted.acknowledged;
    if (!wanted.records.empty()) change.drop_below = wanted.records.front().decision_id;
    return change;
}

}  // namespace dynaplan::connector
