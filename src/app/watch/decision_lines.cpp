#include "app/watch/decision_lines.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "app/config/config_node.hpp"
#include "core/role_name.hpp"
#include "runtime/decision_json.hpp"
#include "runtime/removals.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::app {
namespace {

const Node* find_member(const Node& map, std::string_view key) {
    const auto found = std::ranges::find(map.keys, key);
    return found == map.keys.end() ? nullptr : &map.items[static_cast<std::size_t>(found - map.keys.begin())];
}

// The count that the policy started from. The previous decision may have failed, so its target is no
// substitute.
std::optional<std::int64_t> replicas_before(const Node& why, Role role) {
    const Node* counts = find_member(why, to_string(role));
    if (counts == nullptr) return std::nullopt;
    for (const std::string_view key : {"expected", "ready"}) {
        const Node* count = find_member(*counts, key);
        if (count == nullptr) continue;
        if (const auto* n = std::get_if<std::int64_t>(&count->scalar)) return *n;
    }
    return std::nullopt;
}

DecisionLine published_line(Mode mode, const decision::DecisionRecord& record,
                            const PoolCounts& pools_before) {
    const Node why = parse_json(record.why_json).value_or(Node{});
    std::string text = fmt::format("decision {}:", record.decision_id);
    for (const Role role : all_roles) {
        const auto& target = role == Role::prefill ? record.prefill : record.decode;
        if (!target) continue;
        text += fmt::format("{} {} ", text.ends_with(':') ? "" : ",", RoleName{mode, role}.replicas());
        if (const auto before = replicas_before(why, role); before && *before != target->count())
            text += fmt::format("{} -> ", *before);
        text += std::to_string(target->count());
    }
    if (record.reason) text += fmt::format(" ({})", to_string(*record.reason));
    if (!record.pools.empty()) text += "; " + wire::pools_text(record.pools, pools_before);
    text += runtime::removals_suffix(mode, runtime::removals_of(record));
    return {false, std::move(text), runtime::decision_json(record)};
}

DecisionLine outcome_line(const decision::DecisionRecord& record) {
    if (record.state == DecisionState::timed_out)
        return {true, fmt::format("decision {} timed out after {:g} s", record.decision_id,
                                  record.timeout.count())};
    return {record.state == DecisionState::failed,
            fmt::format("decision {} {}", record.decision_id, to_string(record.state))};
}

}  // namespace

std::vector<DecisionLine> DecisionLines::update(Mode mode,
                                                std::span<const decision::DecisionRecord> records) {
    if (records.empty()) return {};
    const DecisionId latest = records.back().decision_id;
    if (latest == logged_id_ && records.back().state == logged_state_) return {};
    const DecisionId first =
        std::min(logged_id_.value_or(latest), latest);  // ids restart if the store is reset
    std::vector<DecisionLine> lines;
    const PoolCounts none;
    const PoolCounts* applied = &none;
    for (const decision::DecisionRecord& record : records) {
        // After a decision that was not acknowledged, nobody knows which pools change.
        const PoolCounts* before =
            std::exchange(applied, record.state == DecisionState::acknowledged ? &record.pools : &none);
        if (record.decision_id < first) continue;
        if (record.decision_id != logged_id_) {
            lines.push_back(published_line(mode, record, *before));
            logged_state_ = DecisionState::published;
        }
        if (record.state != logged_state_) lines.push_back(outcome_line(record));
        logged_id_ = record.decision_id;
        logged_state_ = record.state;
    }
    return lines;
}

}  // namespace dynaplan::app
