// What can be wrong with a trace file as a container of lines, and the bounds for reading one. Shared by the
// readers of all traces.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace dynaplan::wire {

struct TraceReaderLimits {
    std::size_t line_bytes_max = std::size_t{1} << 20U;  // an FPM record takes 600 bytes
    // Deflate can expand 1032 times, lines of heartbeats compress 20 to 60 times. The rule applies once a
    // file has given `expansion_free_bytes` of text.
    std::uint64_t expansion_max = 400;
    std::uint64_t expansion_free_bytes = std::uint64_t{64} << 20U;
};

enum class TraceDamageKind : std::uint8_t {
    cut_member,  // the file ends inside a gzip member: a killed writer; complete lines before it are kept
    bad_member,  // a member's data or checksum is wrong; reading went on at the next member found
    trailing_garbage,  // bytes after a member that do not begin another; reading went on at the next one
                       // found
    expansion_limit,   // a gzip bomb: the rest of the file was not read
    cut_line,          // the last line has no line end and is not whole: a killed writer of plain text
};
std::string_view to_string(TraceDamageKind kind);

struct TraceDamage {
    TraceDamageKind kind{};
    // Bytes from the start of the file to the member or to the first byte of the garbage; of a cut line, from
    // the start of the text.
    std::uint64_t offset = 0;
    bool operator==(const TraceDamage&) const = default;
};

}  // namespace dynaplan::wire
