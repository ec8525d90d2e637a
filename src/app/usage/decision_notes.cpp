#include "app/usage/decision_notes.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "backtest/history_record.hpp"
#include "explain/explanation.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::app {

namespace {

void append_detail(ledger::PastDecision& decision, const std::string& text) {
    if (!text.empty()) decision.detail += (decision.detail.empty() ? "" : "; ") + text;
}

// Sets the counts that the policy started from, and says why each role changes.
void explain_change(ledger::PastDecision& decision, const Why& why) {
    const bool two_roles = why.role.prefill && why.role.decode;
    for (const Role role : all_roles) {
        std::optional<RoleWhy> own = why.role[role];
        const std::optional<Replicas> target = decision.to[role];
        if (!own || !target) continue;
        decision.from[role] = own->expected.value_or(own->ready);
        if (two_roles && decision.from[role] == target) continue;
        own->clamps.clear();  // the reason names the limit that applied
        append_detail(decision, (two_roles ? std::string{to_string(role)} + ": " : "") +
                                    explain::change_detail(role, *own, *target));
    }
}

}  // namespace

std::vector<ledger::PastDecision> DecisionNotes::update(const runtime::Service& service,
                                                        std::int64_t unix_ms) {
    std::vector<ledger::PastDecision> notes;
    add_decisions(service, unix_ms, notes);
    add_advice(service, unix_ms, notes);
    return notes;
}

void DecisionNotes::add_decisions(const runtime::Service& service, std::int64_t unix_ms,
                                  std::vector<ledger::PastDecision>& notes) {
    // A time outside of the ring would overwrite the block of another day.
    constexpr std::int64_t day_ms = 86'400'000;
    const std::int64_t earliest_ms =
        std::max<std::int64_t>(0, unix_ms - (backtest::history_days - 1) * day_ms);
    const decision::DecisionRecord* current = service.coordinator().current();
    if (current == nullptr || (current->decision_id == noted_id_ && current->state == noted_state_)) return;
    const DecisionId first = std::min(noted_id_.value_or(0), current->decision_id);  // a store can be reset
    for (const decision::DecisionRecord& record :
         std::span{service.coordinator().records().data(), current + 1}) {
        const std::int64_t published_ms = record.published_wall_ms.value_or(-1);
        if (record.decision_id < first || published_ms < earliest_ms || published_ms > unix_ms + day_ms)
            continue;
        ledger::PastDecision note{.unix_ms = published_ms,
                                  .id = record.decision_id,
                                  .state = record.state,
                                  .reason = record.reason,
                                  .to = {record.prefill, record.decode}};
        const auto& proposal = service.last_proposal();
        if (&record == current && record.decision_id != noted_id_ && proposal &&
            proposal->proposal == record.proposal && proposal->reason == record.reason) {
            explain_change(note, proposal->why);
            append_detail(note, wire::pools_text(proposal->pools, proposal->observed_pools));
        }
        notes.push_back(std::move(note));
    }
    noted_id_ = current->decision_id;
    noted_state_ = current->state;
}

void DecisionNotes::add_advice(const runtime::Service& service, std::int64_t unix_ms,
                               std::vector<ledger::PastDecision>& notes) {
    // Advice that nobody follows comes with every tick. A later period must show it too.
    constexpr std::int64_t repeat_ms = 3'600'000;
    const std::optional<DiagnosticsReport>& tick = service.diagnostics();
    if (!tick || std::exchange(noted_tick_, service.diagnostics_at()) == service.diagnostics_at()) return;
    if (!service.planner().config().advisory || !service.leading()) return;
    const Diagnostics& found = tick->diagnostics;
    ledger::PastDecision advice{
        .unix_ms = unix_ms,
        .reason = found.load_decision_reason ? found.load_decision_reason : found.throughput_decision_reason,
        .to = tick->recommended};
    explain_change(advice, tick->why);
    const bool repeats =
        advice.from == advice_.from && advice.to == advice_.to && unix_ms - advice_.unix_ms < repeat_ms;
    if (advice.from == advice.to || repeats) return;
    advice_ = advice;
    notes.push_back(std::move(advice));
}

}  // namespace dynaplan::app
