// Journals that were changed on purpose, with checksums that fit again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "wire/journal/journal.hpp"
#include "wire/journal/journal_bytes.hpp"

namespace dynaplan::support {

// The same bytes with every checksum put right, so that a change comes through to what reads the records.
inline std::string sealed(std::string_view bytes) {
    std::string out{bytes};
    const auto seal = [&out](std::size_t crc_at, std::size_t end) {
        std::string crc;
        wire::put_fixed(crc, wire::crc32_of(std::string_view{out}.substr(crc_at + 4, end - crc_at - 4)));
        out.replace(crc_at, 4, crc);
    };
    constexpr std::size_t header_frame = wire::journal_magic.size() + 2 + 4 + 4;
    if (out.size() < header_frame) return out;
    wire::ByteCursor length{bytes.substr(header_frame - 4)};
    const std::uint64_t body = length.fixed<std::uint32_t>();
    if (body > length.left()) return out;
    std::size_t at = header_frame + static_cast<std::size_t>(body);
    seal(header_frame - 8, at);
    while (at + 8 <= out.size()) {
        wire::ByteCursor in{bytes.substr(at + 7)};
        const std::uint64_t size = in.varint();
        if (!in.ok() || size > in.left()) break;
        static_cast<void>(in.take(size));
        const std::size_t end = out.size() - in.left();
        seal(at + 2, end);
        at = end;
    }
    return out;
}

}  // namespace dynaplan::support
