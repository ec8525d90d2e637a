// One hour of a ledger as bytes (proto/ledger.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "usage/usage.hpp"

namespace dynaplan::usage {

inline constexpr std::uint16_t ledger_version = 1;
inline constexpr std::size_t record_bytes = 512;  // one sector, so that a write is not torn
inline constexpr std::int64_t kept_days = 400;
inline constexpr std::int64_t ledger_records = (kept_days + 1) * 24;

[[nodiscard]] constexpr std::int64_t record_offset(std::int64_t hour) {
    return hour % ledger_records * static_cast<std::int64_t>(record_bytes);
}

enum class NoRecord : std::uint8_t { empty, damaged, newer_version };

[[nodiscard]] std::string encode_record(const Hour&);
[[nodiscard]] tl::expected<Hour, NoRecord> decode_record(std::string_view bytes);

}  // namespace dynaplan::usage
