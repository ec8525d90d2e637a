#include "wire/trace/request_trace_reader.hpp"

#include <algorithm>

#include "wire/trace/request_json.hpp"
#include "wire/trace/request_table.hpp"
#include "wire/trace/trace_lines.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

// A table of windows does not say how long they are: as long as most of the first ones are apart. The
// smallest distance would be wrong for a table that ends with an odd row, the mean for one with gaps.
constexpr std::size_t windows_looked_at = 256;
constexpr Seconds servegen_window{600.0};  // its files have ten minutes a row, should there be one only

Seconds distance_of(std::vector<Arrivals> windows) {
    std::sort(windows.begin(), windows.end(),
              [](const Arrivals& a, const Arrivals& b) { return a.at < b.at; });
    std::vector<Seconds> distances;
    for (std::size_t i = 1; i < windows.size(); ++i) {
        if (windows[i].at > windows[i - 1].at) distances.push_back(windows[i].at - windows[i - 1].at);
    }
    if (distances.empty()) return Seconds{0.0};
    const auto middle = distances.begin() + static_cast<std::ptrdiff_t>((distances.size() - 1) / 2);
    std::nth_element(distances.begin(), middle, distances.end());
    return *middle;
}

}  // namespace

struct RequestTraceReader::State {
    explicit State(const TraceReaderLimits& limits) : lines{limits} {}

    Step next();
    bool open(std::string_view first_line);
    std::optional<Step> take_line();
    Step refuse(RequestLineError why);
    void settle_windows();
    void complete_window(Arrivals& window) const;

    TraceLines lines;
    RequestJsonParser json;
    std::optional<RequestFormat> format;
    std::optional<RequestTable> table;
    bool is_unknown = false;

    Arrivals arrivals;
    RequestLineError error;

    // Of a table of windows: those that wait until their length is known, from `next_window` on.
    std::vector<Arrivals> windows;
    std::size_t next_window = 0;
    std::optional<Seconds> window_length;
};

RequestTraceReader::Step RequestTraceReader::State::next() {
    if (is_unknown) return Step::unknown;
    for (;;) {
        if (window_length && next_window < windows.size()) {
            arrivals = windows[next_window++];
            complete_window(arrivals);
            return Step::arrivals;
        }
        switch (lines.next()) {
            case TraceLines::Got::need_more: return Step::need_more;
            case TraceLines::Got::too_long: return refuse({RequestLineCause::too_long, {}});
            case TraceLines::Got::end:
                if (windows.empty() || window_length) return Step::end;
                settle_windows();
                continue;
            case TraceLines::Got::line: break;
        }
        if (const auto step = take_line()) return *step;
    }
}

bool RequestTraceReader::State::open(std::string_view first_line) {
    format = json.format_of(first_line);
    if (format) return true;
    table = RequestTable::open(first_line);
    if (table) format = table->format();
    return table.has_value();
}

// Empty: the line tells nothing, or not yet.
std::optional<RequestTraceReader::Step> RequestTraceReader::State::take_line() {
    std::string_view line = lines.text();
    if (!format) {
        if (line.starts_with(byte_order_mark)) line.remove_prefix(byte_order_mark.size());
        if (!open(line)) return refuse({RequestLineCause::other_line, {}});
        if (table) return std::nullopt;  // that was its header
    }
    const RequestLineResult told = table ? table->parse(line, arrivals) : json.parse(line, *format, arrivals);
    if (!told) {
        if (lines.has_end()) return refuse(told.error());
        lines.take_for_cut();
        return std::nullopt;
    }
    if (!*told) return std::nullopt;
    if (!table || table->single()) return Step::arrivals;
    if (window_length) {
        complete_window(arrivals);
        return Step::arrivals;
    }
    windows.push_back(arrivals);
    if (windows.size() == windows_looked_at) settle_windows();
    return std::nullopt;
}

// A file without a first line of a known format is not read any further.
RequestTraceReader::Step RequestTraceReader::State::refuse(RequestLineError why) {
    error = why;
    is_unknown = !format.has_value();
    return is_unknown ? Step::unknown : Step::refused;
}

void RequestTraceReader::State::settle_windows() {
    window_length = distance_of(windows);
    if (table->rates() && *window_length == Seconds{0.0}) window_length = servegen_window;
}

// A row of one request is that request: a log with a line for each has no windows.
void RequestTraceReader::State::complete_window(Arrivals& window) const {
    if (table->rates()) {
        window.requests *= window_length->count();
    } else if (window.requests == 1.0) {
        return;
    }
    window.length = *window_length;
}

RequestTraceReader::RequestTraceReader(TraceReaderLimits limits) : state_{std::make_unique<State>(limits)} {}
RequestTraceReader::~RequestTraceReader() = default;
RequestTraceReader::RequestTraceReader(RequestTraceReader&&) noexcept = default;
RequestTraceReader& RequestTraceReader::operator=(RequestTraceReader&&) noexcept = default;

void RequestTraceReader::feed(std::string_view bytes) { state_->lines.feed(bytes); }
void RequestTraceReader::finish() { state_->lines.finish(); }
RequestTraceReader::Step RequestTraceReader::next() { return state_->next(); }
const Arrivals& RequestTraceReader::arrivals() const { return state_->arrivals; }
RequestLineError RequestTraceReader::error() const { return state_->error; }
std::uint64_t RequestTraceReader::line_number() const { return state_->lines.number(); }
std::optional<RequestFormat> RequestTraceReader::format() const { return state_->format; }
bool RequestTraceReader::dated() const {
    return state_->table ? state_->table->dated() : state_->format == RequestFormat::dynamo;
}
const std::vector<TraceDamage>& RequestTraceReader::damage() const { return state_->lines.damage(); }
std::uint64_t RequestTraceReader::damages() const { return state_->lines.damages(); }

}  // namespace dynaplan::wire
