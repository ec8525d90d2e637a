// A deployment's past decisions, in blocks that cover the same times as those of the load history
// (proto/ledger.md). So a storm of decisions cannot displace those of other days.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/event.hpp"
#include "core/reasons.hpp"
#include "core/role.hpp"
#include "wire/journal/ring_record.hpp"

namespace dynaplan::ledger {

struct PastDecision {
    std::int64_t unix_ms = 0;
    std::optional<DecisionId> id{};  // empty for advice
    DecisionState state = DecisionState::published;
    std::optional<Reason> reason{};
    PerRole<std::optional<Replicas>> from{};
    PerRole<std::optional<Replicas>> to{};
    std::string detail{};  // the figures behind the reason, and the pools

    [[nodiscard]] double unix_s() const { return static_cast<double>(unix_ms) / 1000.0; }
    bool operator==(const PastDecision&) const = default;
};

struct DecisionBlock {
    std::int64_t index = 0;
    std::uint32_t counted_until = 0;        // the number of changes; of two copies, the higher one is newer
    std::uint32_t dropped = 0;              // earlier decisions that did not fit
    std::vector<PastDecision> decisions{};  // oldest first
};
using DecisionHistory = std::map<std::int64_t, DecisionBlock>;

// Adds a decision, or the outcome of a known one. The history must have the block of its time, if that
// exists. A full block gives up its oldest details, and then its oldest decisions.
void record(DecisionHistory&, PastDecision);

[[nodiscard]] std::string encode_decisions(const DecisionBlock&);
[[nodiscard]] tl::expected<DecisionBlock, wire::NoRecord> decode_decisions(std::string_view bytes);

}  // namespace dynaplan::ledger
