#include "wire/trace/fpm_trace_reader.hpp"

#include <optional>

#include "wire/trace/trace_lines.hpp"

namespace dynaplan::wire {

static_assert(TraceReader::damages_kept == TraceLines::damages_kept);

struct TraceReader::State {
    explicit State(const TraceReaderLimits& limits) : lines{limits} {}

    Step next();
    std::optional<Step> take_line();
    Step refuse(TraceLineError why, std::string_view line);

    TraceLines lines;
    TraceLineParser parser;

    TraceRecord record;
    std::string_view line_text;
    TraceLineError error;
    TraceCounts counts;
};

TraceReader::Step TraceReader::State::next() {
    for (;;) {
        const TraceLines::Got got = lines.next();
        counts.damages = lines.damages();
        switch (got) {
            case TraceLines::Got::need_more: return Step::need_more;
            case TraceLines::Got::end: return Step::end;
            case TraceLines::Got::too_long: return refuse({TraceLineCause::too_long, {}}, {});
            case TraceLines::Got::continued: continue;
            case TraceLines::Got::line: break;
        }
        if (const auto step = take_line()) return *step;
    }
}

// Empty: it was no line, but the torn end of the file.
std::optional<TraceReader::Step> TraceReader::State::take_line() {
    line_text = lines.text();
    const TraceLineResult parsed = parser.parse(line_text, record);
    if (!parsed && parsed.error().cause == TraceLineCause::bad_json && !lines.has_end()) {
        lines.take_for_cut();
        return std::nullopt;
    }
    if (parsed) {
        ++counts.records;
        return Step::record;
    }
    if (parsed.error().cause == TraceLineCause::other_line) return Step::other;
    return refuse(parsed.error(), line_text);
}

TraceReader::Step TraceReader::State::refuse(TraceLineError why, std::string_view line) {
    error = why;
    line_text = line;
    return Step::refused;
}

TraceReader::TraceReader(TraceReaderLimits limits) : state_{std::make_unique<State>(limits)} {}
TraceReader::~TraceReader() = default;
TraceReader::TraceReader(TraceReader&&) noexcept = default;
TraceReader& TraceReader::operator=(TraceReader&&) noexcept = default;

void TraceReader::feed(std::string_view bytes) { state_->lines.feed(bytes); }
void TraceReader::finish() { state_->lines.finish(); }
TraceReader::Step TraceReader::next() { return state_->next(); }
const TraceRecord& TraceReader::record() const { return state_->record; }
TraceRecord& TraceReader::record() { return state_->record; }
std::string_view TraceReader::text() const { return state_->line_text; }
TraceLineError TraceReader::error() const { return state_->error; }
std::uint64_t TraceReader::line_number() const { return state_->lines.number(); }
const TraceCounts& TraceReader::counts() const { return state_->counts; }
const std::vector<TraceDamage>& TraceReader::damage() const { return state_->lines.damage(); }

}  // namespace dynaplan::wire
