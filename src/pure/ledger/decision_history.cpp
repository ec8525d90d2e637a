#include "ledger/decision_history.hpp"

#include <algorithm>
#include <utility>

#include "backtest/load_history.hpp"

namespace dynaplan::ledger {

namespace {

constexpr std::string_view decisions_magic = "DPDH";
constexpr std::uint16_t decisions_version = 1;
constexpr auto block_ms = static_cast<std::int64_t>(1000.0 * backtest::block_s);
constexpr std::size_t longest_detail = 220;  // bytes, so that two fit a block

void put_optional(std::string& out, std::optional<std::int64_t> value) {
    wire::put_varint(out, value && *value >= 0 ? static_cast<std::uint64_t>(*value) + 1 : 0);
}

std::optional<std::int64_t> read_optional(wire::ByteCursor& in) {
    const auto value = static_cast<std::int64_t>(in.varint() - 1);
    return value >= 0 ? std::optional{value} : std::nullopt;
}

std::string unsealed_bytes(const DecisionBlock& block) {
    std::string out = wire::begin_ring_record(decisions_magic, decisions_version);
    wire::put_fixed(out, static_cast<std::uint32_t>(block.index));
    wire::put_fixed(out, block.counted_until);
    wire::put_fixed(out, block.dropped);
    wire::put_fixed(out, static_cast<std::uint8_t>(block.decisions.size()));
    for (const PastDecision& decision : block.decisions) {
        wire::put_varint(out, static_cast<std::uint64_t>(decision.unix_ms - block.index * block_ms));
        put_optional(out, decision.id);
        wire::put_fixed(out, static_cast<std::uint8_t>(decision.state));
        put_optional(out, decision.reason ? static_cast<std::int64_t>(*decision.reason) : -1);
        for (const Role role : all_roles) {
            for (const std::optional<Replicas>& count : {decision.from[role], decision.to[role]})
                put_optional(out, count ? count->count() : -1);
        }
        wire::put_varint(out, decision.detail.size());
        out += decision.detail;
    }
    return out;
}

// Returns false if a value is out of range.
bool read_decision(wire::ByteCursor& in, std::int64_t block, PastDecision& decision) {
    const std::uint64_t offset_ms = in.varint();
    if (std::cmp_greater_equal(offset_ms, block_ms)) return false;
    decision.unix_ms = block * block_ms + static_cast<std::int64_t>(offset_ms);
    decision.id = read_optional(in);
    decision.state = static_cast<DecisionState>(in.u8());
    // A later release may have more reasons.
    if (const auto reason = read_optional(in); reason && *reason < reason_count)
        decision.reason = static_cast<Reason>(*reason);
    for (const Role role : all_roles) {
        if (const auto count = read_optional(in)) decision.from[role] = Replicas{*count};
        if (const auto count = read_optional(in)) decision.to[role] = Replicas{*count};
    }
    decision.detail = in.take(in.varint());
    return in.ok() && decision.state <= DecisionState::superseded;
}

void shrink_to_record(DecisionBlock& block) {
    const auto fits = [&block] { return unsealed_bytes(block).size() <= wire::ring_checked_bytes; };
    for (PastDecision& decision : block.decisions) {
        if (fits()) return;
        decision.detail.clear();
    }
    for (; !fits(); ++block.dropped) block.decisions.erase(block.decisions.begin());
}

}  // namespace

void record(DecisionHistory& history, PastDecision decision) {
    if (decision.detail.size() > longest_detail)
        decision.detail.replace(longest_detail - 3, std::string::npos, "...");
    DecisionBlock& block = history[decision.unix_ms / block_ms];
    block.index = decision.unix_ms / block_ms;
    const auto key = [](const PastDecision& one) { return std::pair{one.unix_ms, one.id}; };
    const auto place = std::ranges::lower_bound(block.decisions, key(decision), {}, key);
    if (place != block.decisions.end() && key(*place) == key(decision)) {
        if (decision.state == DecisionState::published) decision.state = place->state;
        place->state = decision.state;
        // Only the process that made a decision knows its details.
        if (!decision.detail.empty()) *place = std::move(decision);
    } else if (block.dropped == 0 || place != block.decisions.begin()) {
        block.decisions.insert(place, std::move(decision));
    }
    ++block.counted_until;
    shrink_to_record(block);
}

std::string encode_decisions(const DecisionBlock& block) {
    return wire::seal_ring_record(unsealed_bytes(block));
}

tl::expected<DecisionBlock, wire::NoRecord> decode_decisions(std::string_view bytes) {
    auto in = wire::open_ring_record(bytes, decisions_magic, decisions_version);
    if (!in) return tl::unexpected{in.error()};
    DecisionBlock block;
    block.index = in->fixed<std::uint32_t>();
    block.counted_until = in->fixed<std::uint32_t>();
    block.dropped = in->fixed<std::uint32_t>();
    block.decisions.resize(in->u8());
    for (PastDecision& decision : block.decisions) {
        if (!read_decision(*in, block.index, decision) ||
            in->left() < wire::ring_record_bytes - wire::ring_checked_bytes)
            return tl::unexpected{wire::NoRecord::damaged};
    }
    return block;
}

}  // namespace dynaplan::ledger
