#include "wire/trace/trace_lines.hpp"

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
        const std::size_t end = text_.find('\n', searched_);
        if (end != std::string::npos) {
            if (const auto got = complete_line(end)) return *got;
            continue;
        }
        searched_ = text_.size();
        drop_if_too_long();
        forget_used_text();
        const Source got = source_.read(text_);
        if (normalizer_) normalizer_->convert(text_, searched_);
        if (const auto found = source_.take_damage()) keep_damage(*found);
        switch (got) {
            case Source::text: break;
            case Source::need_more: return Got::need_more;
            case Source::end:
                if (const auto last = last_line(true)) return *last;
                return Got::end;
            case Source::line_ends:
            case Source::line_broken:
                if (const auto last = last_line(got == Source::line_ends)) return *last;
                break;
        }
    }
}

std::optional<TraceLines::Got> TraceLines::complete_line(std::size_t end) {
    const std::string_view line = std::string_view{text_}.substr(start_, end - start_);
    offset_ = text_offset_ + start_;
    start_ = end + 1;
    searched_ = start_;
    if (skipping_) return end_long_line();
    return take(line, true);
}

// What stands after the last line end when the text ends, or breaks.
std::optional<TraceLines::Got> TraceLines::last_line(bool usable) {
    const std::string_view line = std::string_view{text_}.substr(start_);
    offset_ = text_offset_ + start_;
    start_ = text_.size();
    searched_ = start_;
    if (skipping_) return end_long_line();
    if (line.empty()) return std::nullopt;
    if (usable) return take(line, false);
    cut_text_bytes_ += line.size();
    return std::nullopt;
}

std::optional<TraceLines::Got> TraceLines::take(std::string_view line, bool has_end) {
    ++number_;
    has_end_ = has_end;
    line_ = line;
    if (line.find_first_not_of(" \t\r") == std::string_view::npos) {
        ++blank_lines_;
        return std::nullopt;
    }
    if (line.size() <= limits_.line_bytes_max) return Got::line;
    line_ = {};
    return Got::too_long;
}

TraceLines::Got TraceLines::end_long_line() {
    skipping_ = false;
    offset_ = skipped_from_;
    ++number_;
    line_ = {};
    return Got::too_long;
}

void TraceLines::take_for_cut() {
    cut_text_bytes_ += line_.size();
    keep_damage({TraceDamageKind::cut_line, offset_});
}

void TraceLines::drop_if_too_long() {
    if (!skipping_ && text_.size() - start_ > limits_.line_bytes_max) {
        skipping_ = true;
        skipped_from_ = text_offset_ + start_;
    }
    if (skipping_) start_ = text_.size();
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
