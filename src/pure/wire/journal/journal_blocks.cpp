#include "wire/journal/journal_blocks.hpp"

#include <array>
#include <cstdint>

#include <zlib.h>

#include "core/assert.hpp"
#include "wire/journal/journal_bytes.hpp"
#include "wire/journal/journal_writer.hpp"

namespace dynaplan::wire {

namespace {

// Each Z_SYNC_FLUSH ends with these bytes, so they are not stored.
constexpr std::string_view flush_marker{"\x00\x00\xff\xff", 4};
constexpr int raw_deflate_window = -MAX_WBITS;
constexpr std::size_t full_block_bytes = journal_block_bytes_max / 16;

ZlibStream new_deflater() {
    constexpr int level = 6;
    constexpr int memory_level = 6;  // 160 KB for each deployment
    ZlibStream stream{new z_stream{}, [](z_stream* ended) {
                          deflateEnd(ended);
                          delete ended;
                      }};
    const int status =
        deflateInit2(stream.get(), level, Z_DEFLATED, raw_deflate_window, memory_level, Z_DEFAULT_STRATEGY);
    DYNAPLAN_ASSERT(status == Z_OK);
    return stream;
}

ZlibStream new_inflater() {
    ZlibStream stream{new z_stream{}, [](z_stream* ended) {
                          inflateEnd(ended);
                          delete ended;
                      }};
    const int status = inflateInit2(stream.get(), raw_deflate_window);
    DYNAPLAN_ASSERT(status == Z_OK);
    return stream;
}

// Passes all of `input` through deflate or inflate. False if that fails, or `out` outgrows a block.
bool flush_through(int (*step)(z_stream*, int), z_stream& stream, std::string_view input, std::string& out) {
    if (input.size() > journal_block_bytes_max) return false;
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
    stream.avail_in = static_cast<uInt>(input.size());
    std::array<char, 4096> buffer{};
    do {
        stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
        stream.avail_out = static_cast<uInt>(buffer.size());
        const int status = step(&stream, Z_SYNC_FLUSH);
        stream.next_out = nullptr;
        out.append(buffer.data(), buffer.size() - stream.avail_out);
        if ((status != Z_OK && status != Z_BUF_ERROR) || out.size() > journal_block_bytes_max) return false;
    } while (stream.avail_out == 0);
    return true;
}

bool belongs_in_block(JournalRecordKind kind, std::string_view body) {
    return is_json_line(kind) && body.size() <= journal_block_bytes_max / 2 &&
           body.find('\n') == std::string_view::npos;
}

}  // namespace

void JournalCompressor::append(std::string& out, std::string_view records) {
    waiting_ += records;
    std::string_view rest = waiting_;
    for (;;) {
        ByteCursor in{rest};
        static_cast<void>(in.take(journal_sync.size() + sizeof(std::uint32_t)));
        const auto kind = static_cast<JournalRecordKind>(in.u8());
        const std::string_view body = in.take(in.varint());
        if (!in.ok()) break;
        const std::size_t size = rest.size() - in.left();
        if (belongs_in_block(kind, body)) {
            lines_.append(1, static_cast<char>(kind)).append(body).append(1, '\n');
            if (lines_.size() >= full_block_bytes) end_block(out);
        } else {
            end_block(out);
            out += rest.substr(0, size);
        }
        rest.remove_prefix(size);
    }
    end_block(out);
    waiting_.erase(0, waiting_.size() - rest.size());
}

void JournalCompressor::end_block(std::string& out) {
    if (lines_.empty()) return;
    if (!stream_) stream_ = new_deflater();
    block_.clear();
    const bool compressed = flush_through(deflate, *stream_, lines_, block_);
    DYNAPLAN_ASSERT(compressed && block_.ends_with(flush_marker));
    block_.resize(block_.size() - flush_marker.size());
    JournalWriter::append_block(out, block_);
    lines_.clear();
}

Result<std::string_view> JournalDecompressor::content_of(std::string_view block) {
    if (!stream_) stream_ = new_inflater();
    content_->clear();
    failed_ = failed_ || !flush_through(inflate, *stream_, block, *content_) ||
              !flush_through(inflate, *stream_, flush_marker, *content_) || !content_->ends_with('\n');
    if (failed_) return failure("the compressed block is malformed or too large");
    return std::string_view{*content_};
}

}  // namespace dynaplan::wire
