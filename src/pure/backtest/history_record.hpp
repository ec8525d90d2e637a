// One block of a load history as bytes (proto/ledger.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "backtest/load_history.hpp"
#include "wire/journal/ring_record.hpp"

namespace dynaplan::backtest {

inline constexpr std::uint16_t history_version = 1;
// Only of a block with Control::backlog, which version 1 lacks.
inline constexpr std::uint16_t backlog_history_version = 2;
inline constexpr std::int64_t history_days = 32;
inline constexpr std::int64_t blocks_per_day = 288;

[[nodiscard]] std::string encode_record(const Block&);
[[nodiscard]] tl::expected<Block, wire::NoRecord> decode_record(std::string_view bytes);

}  // namespace dynaplan::backtest
