// One hour of a ledger as bytes (proto/ledger.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "ledger/usage.hpp"
#include "wire/journal/ring_record.hpp"

namespace dynaplan::ledger {

inline constexpr std::uint16_t ledger_version = 1;
inline constexpr std::uint16_t work_version = 1;  // of the last part of a record, which older ones lack
inline constexpr std::int64_t kept_days = 400;
inline constexpr std::int64_t ledger_records = (kept_days + 1) * 24;

[[nodiscard]] std::string encode_record(const Hour&);
[[nodiscard]] tl::expected<Hour, wire::NoRecord> decode_record(std::string_view bytes);

}  // namespace dynaplan::ledger
