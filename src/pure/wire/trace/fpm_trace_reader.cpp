#include "wire/trace/fpm_trace_reader.hpp"

namespace dynaplan::wire {

TraceReader::Step TraceReader::next() {
    for (;;) {
        switch (lines_.next()) {
            case TraceLines::Got::need_more: return Step::need_more;
            case TraceLines::Got::end: return Step::end;
            case TraceLines::Got::continued: continue;
            case TraceLines::Got::line: break;
            case TraceLines::Got::too_long:
                error_ = {TraceLineCause::too_long};
                text_ = {};
                return Step::refused;
        }
        text_ = lines_.text();
        const TraceLineResult parsed = parser_.parse(text_, record_);
        if (parsed) {
            ++records_;
            return Step::record;
        }
        if (parsed.error().cause == TraceLineCause::other_line) return Step::other;
        if (parsed.error().cause != TraceLineCause::bad_json || lines_.has_end()) {
            error_ = parsed.error();
            return Step::refused;
        }
        lines_.take_for_cut();  // no line, but the torn end of the file
    }
}

}  // namespace dynaplan::wire
