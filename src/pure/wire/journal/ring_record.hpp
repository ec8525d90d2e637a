// The frame of a record in a file that is a ring of equal records, such as a ledger or a load history: four
// letters, a version, the content, zeros, and a checksum.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "core/assert.hpp"
#include "wire/journal/journal_bytes.hpp"

namespace dynaplan::wire {

inline constexpr std::size_t ring_record_bytes = 512;  // one sector, so that a write is not torn
inline constexpr std::size_t ring_checked_bytes = ring_record_bytes - sizeof(std::uint32_t);

enum class NoRecord : std::uint8_t { empty, damaged, newer_version };

inline std::string begin_ring_record(std::string_view magic, std::uint16_t version) {
    std::string out{magic};
    put_fixed(out, version);
    return out;
}

inline std::string seal_ring_record(std::string out, std::size_t size = ring_record_bytes) {
    DYNAPLAN_ASSERT(out.size() <= size - sizeof(std::uint32_t));
    out.resize(size - sizeof(std::uint32_t));
    put_fixed(out, crc32_of(out));
    return out;
}

// The cursor stands after the version.
inline tl::expected<ByteCursor, NoRecord> open_ring_record(std::string_view bytes, std::string_view magic,
                                                           std::uint16_t version,
                                                           std::size_t size = ring_record_bytes) {
    const std::size_t checked = size - sizeof(std::uint32_t);
    if (std::ranges::all_of(bytes, [](char c) { return c == 0; })) return tl::unexpected{NoRecord::empty};
    if (bytes.size() != size || !bytes.starts_with(magic) ||
        ByteCursor{bytes.substr(checked)}.fixed<std::uint32_t>() != crc32_of(bytes.substr(0, checked)))
        return tl::unexpected{NoRecord::damaged};
    ByteCursor in{bytes.substr(magic.size())};
    if (in.fixed<std::uint16_t>() != version) return tl::unexpected{NoRecord::newer_version};
    return in;
}

inline void put_f32(std::string& out, double value) {
    put_fixed(out, std::bit_cast<std::uint32_t>(static_cast<float>(value)));
}

inline double read_f32(ByteCursor& in) {
    return static_cast<double>(std::bit_cast<float>(in.fixed<std::uint32_t>()));
}

}  // namespace dynaplan::wire
