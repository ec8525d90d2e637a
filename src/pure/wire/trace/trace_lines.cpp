#include "wire/trace/trace_lines.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::wire {

std::string_view to_string(TraceDamageKind kind) {
    switch (kind) {
        case TraceDamageKind::cut_member: return "cut_member";
        case TraceDamageKind::bad_member: return "bad_member";
        case TraceDamageKind::trailing_garbage: return "trailing_garbage";
        case TraceDamageKind::expansion_limit: return "expansion_limit";
        case TraceDamageKind::cut_line: return "cut_line";
    }
    return "unknown";
}

TraceLines::Got TraceLines::next() {
    using Source = TraceTextSource::Got;
    for (;;) {
        searched_ = std::min(text_.find('\n', searched_), text_.size());
        if (searched_ < text_.size() || searched_ - start_ > bytes_max_) {
            if (const auto got = take(searched_ - start_, searched_ < text_.size())) return *got;
            continue;
        }
        forget_used_text();
        const Source got = source_.read(text_);
        normalizer_.convert(text_, searched_);
        if (const auto found = source_.take_damage()) keep_damage(*found);
        if (got == Source::text) continue;
        if (got == Source::need_more) return Got::need_more;
        // The text ends or breaks here.
        if (got != Source::line_broken && start_ < searched_) {
            if (const auto last = take(searched_ - start_, false)) return *last;
        }
        start_ = searched_;
        in_long_line_ = false;
        if (got == Source::end) return Got::end;
    }
}

// Takes the rest of the current line, or as much of it as the limit allows. Empty for a blank line.
std::optional<TraceLines::Got> TraceLines::take(std::size_t size, bool has_end) {
    const bool continued = std::exchange(in_long_line_, size > bytes_max_);
    if (!continued) {
        ++number_;
        offset_ = text_offset_ + start_;
    }
    line_ = std::string_view{text_}.substr(start_, std::min(size, bytes_max_));
    has_end_ = has_end && !in_long_line_;
    start_ += line_.size() + (has_end_ ? 1 : 0);
    searched_ = std::max(searched_, start_);
    if (continued) return Got::continued;
    // Concatenated files each have their byte order mark.
    if (line_.starts_with("\xef\xbb\xbf")) line_.remove_prefix(3);
    if (in_long_line_) return Got::too_long;
    if (line_.find_first_not_of(" \t\r") == std::string_view::npos) return std::nullopt;
    return Got::line;
}

void TraceLines::forget_used_text() {
    text_.erase(0, start_);
    text_offset_ += start_;
    searched_ -= start_;
    start_ = 0;
}

void TraceLines::keep_damage(TraceDamage found) {
    ++damages_;
    if (damage_.size() < damages_kept) damage_.push_back(found);
}

}  // namespace dynaplan::wire
