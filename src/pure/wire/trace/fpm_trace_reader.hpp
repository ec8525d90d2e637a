// Reads a trace file whose bytes are handed in piece by piece: JSON lines, plain or gzip with any number of
// members (event-plane specification 11). Opens no file itself.
//
//     reader.feed(bytes)...
//     for (;;) switch (reader.next()) { case record: use reader.record(); ...
//                                       case need_more: feed again, or finish() at the end of the file;
//                                       case end: done; look at counts() and damage() }
//
// Memory is bounded whatever the bytes say: one line (limits.line_bytes_max), 64 KiB of decompressed text,
// what was fed and is not yet used, and up to 4 MiB of what was (to look for the next member after damage). A
// gzip bomb runs into limits.expansion_max. Nothing is lost silently: refused lines are
// reported one by one, damage of the container is kept with its offset.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "wire/trace/fpm_trace.hpp"
#include "wire/trace/trace_lines.hpp"

namespace dynaplan::wire {

struct TraceCounts {
    std::uint64_t records = 0;
    std::uint64_t damages = 0;  // the first few of them are kept with their offsets
};

class TraceReader {
public:
    enum class Step : std::uint8_t {
        record,     // record() holds a report
        other,      // text() is a line of JSON that is not a trace record
        refused,    // error() says why, text() shows the line (empty for too_long)
        need_more,  // feed more bytes, or call finish()
        end,        // everything was read
    };

    explicit TraceReader(TraceReaderLimits limits = {}) : lines_{limits} {}

    void feed(std::string_view bytes) { lines_.feed(bytes); }  // copies them
    void finish() { lines_.finish(); }                         // there are no more
    Step next();

    // Valid until the next call of next() or feed().
    [[nodiscard]] const TraceRecord& record() const { return record_; }
    [[nodiscard]] TraceRecord& record() { return record_; }  // the caller may take its strings
    [[nodiscard]] std::string_view text() const { return text_; }
    [[nodiscard]] TraceLineError error() const { return error_; }
    // From 1, empty lines counted.
    [[nodiscard]] std::uint64_t line_number() const { return lines_.number(); }

    [[nodiscard]] TraceCounts counts() const { return {records_, lines_.damages()}; }
    // Empty if the file was sound.
    [[nodiscard]] const std::vector<TraceDamage>& damage() const { return lines_.damage(); }

private:
    TraceLines lines_;
    TraceLineParser parser_;
    TraceRecord record_;
    std::string_view text_;
    TraceLineError error_;
    std::uint64_t records_ = 0;
};

}  // namespace dynaplan::wire
