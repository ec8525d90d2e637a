// The lines of a trace file whose bytes are handed in piece by piece, plain or gzip, with their places. The
// text becomes UTF-8, and blank lines are left out. Internal to the readers of traces, which say how memory
// is bounded.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/base/text_normalizer.hpp"
#include "wire/trace/trace_damage.hpp"
#include "wire/trace/trace_text_source.hpp"

namespace dynaplan::wire {

class TraceLines {
public:
    enum class Got : std::uint8_t {
        line,       // text() is the next one
        too_long,   // it is longer than limits.line_bytes_max, and text() is its first part
        continued,  // text() is the next part of that line
        need_more,  // feed, or finish
        end,        // everything was read
    };
    static constexpr std::size_t damages_kept = 16;

    explicit TraceLines(const TraceReaderLimits& limits)
        : bytes_max_{limits.line_bytes_max}, source_{limits} {}

    void feed(std::string_view bytes) { source_.feed(bytes); }  // copies them
    void finish() { source_.finish(); }
    Got next();

    // Of the last line, until the next call of next().
    [[nodiscard]] std::string_view text() const { return line_; }   // without its line end
    [[nodiscard]] bool has_end() const { return has_end_; }         // false: the text stops there
    [[nodiscard]] std::uint64_t number() const { return number_; }  // from 1, blank lines counted
    [[nodiscard]] std::uint64_t offset() const { return offset_; }  // in the text, after decompression

    // The last line, which has no end, turned out not to be whole either: damage and not a line.
    void take_for_cut() { keep_damage({TraceDamageKind::cut_line, offset_}); }

    // Damage of the container; the first damages_kept with their offsets.
    [[nodiscard]] const std::vector<TraceDamage>& damage() const { return damage_; }
    [[nodiscard]] std::uint64_t damages() const { return damages_; }

private:
    std::optional<Got> take(std::size_t size, bool has_end);
    void forget_used_text();
    void keep_damage(TraceDamage found);

    std::size_t bytes_max_;
    TraceTextSource source_;
    TextNormalizer normalizer_;

    std::string text_;               // not yet used from `start_` on
    std::size_t start_ = 0;          // of the current line
    std::size_t searched_ = 0;       // no line end before this, from `start_` on
    std::uint64_t text_offset_ = 0;  // of text_[0] in the whole text
    bool in_long_line_ = false;

    std::string_view line_;
    bool has_end_ = false;
    std::uint64_t number_ = 0;
    std::uint64_t offset_ = 0;
    std::uint64_t damages_ = 0;
    std::vector<TraceDamage> damage_;
};

}  // namespace dynaplan::wire
