// Compressed blocks of a journal segment (proto/journal.md). The blocks of a segment form one deflate stream,
// so a block with a single line is small too.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "core/result.hpp"

struct z_stream_s;

namespace dynaplan::wire {

inline constexpr std::size_t journal_block_bytes_max = std::size_t{1} << 20U;  // decompressed

using ZlibStream = std::unique_ptr<z_stream_s, void (*)(z_stream_s*)>;

// Replaces the JSON records of one segment with blocks. Binary FPMs are copied: they are compact already, and
// can arrive faster than zlib compresses.
class JournalCompressor {
public:
    // `records` continues the output of a JournalWriter. A record that it cuts waits for the next call.
    void append(std::string& out, std::string_view records);

private:
    void end_block(std::string& out);

    ZlibStream stream_{nullptr, nullptr};
    std::string waiting_;
    std::string lines_;
    std::string block_;
};

class JournalDecompressor {
public:
    // The content of the segment's next block, valid until the next call. A failure is final.
    [[nodiscard]] Result<std::string_view> content_of(std::string_view block);

private:
    ZlibStream stream_{nullptr, nullptr};
    // On the heap, so that views survive a move.
    std::unique_ptr<std::string> content_ = std::make_unique<std::string>();
    bool failed_ = false;
};

}  // namespace dynaplan::wire
