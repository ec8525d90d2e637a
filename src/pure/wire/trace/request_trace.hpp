// Traces of requests, as many projects publish and record them (docs/traces.md): when each request arrived,
// how long its prompt was and how long the answer. Files are read by wire/trace/request_trace_reader.hpp and
// become windows of traffic by wire/trace/traffic_windows.hpp.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "core/units.hpp"

namespace dynaplan::wire {

// Told apart by the first line. The tables tell of requests by their column names.
enum class RequestFormat : std::uint8_t {
    mooncake,       // JSON lines: timestamp in ms, input_length, output_length
    ragpulse,       // the same names, but the timestamp is a text and counts seconds
    llmservingsim,  // JSON lines: arrival_time_ns, input_toks, output_toks
    dynamo,         // JSON lines: dynamo.request.trace.v1
    azure,          // table: TIMESTAMP, ContextTokens, GeneratedTokens
    burstgpt,       // table: Timestamp, Request tokens, Response tokens
    servegen,       // table of windows: t_s, rate_rps, isl_mean, osl_mean
    plain,          // table of windows or requests: time, requests, isl, osl
};
std::string_view to_string(RequestFormat format);  // as it is shown: "Mooncake JSONL"

// Requests as one line tells them: a single one, or those of a window.
struct Arrivals {
    TimePoint at{};         // of the request, or of the window's start
    Seconds length{0.0};    // of the window, over which they come evenly; 0: all at `at`
    double requests = 1.0;  // may have a fraction where the trace gives a rate
    double isl = 0.0;       // tokens; of several requests the mean
    double osl = 0.0;
    bool operator==(const Arrivals&) const = default;
};

enum class RequestLineCause : std::uint8_t {
    other_line,     // not a line of the trace's format
    missing_field,  // of the format, but a field that is needed is not there
    wrong_type,     // a text where a number belongs, a fraction where a count does, a bool
    negative,
    out_of_range,  // no time or length that can be meant
    too_long,      // longer than the reader's limit
};

struct RequestLineError {
    RequestLineCause cause{};
    std::string_view field{};  // of the format, as it is named there; empty where none is to blame
    bool operator==(const RequestLineError&) const = default;
};

// "input_length is negative", "is not a line of the format".
std::string describe(RequestLineError error);

// True: the line told of requests. False: it is of the format, but tells of something else.
using RequestLineResult = tl::expected<bool, RequestLineError>;

// Bounds of what is taken for a time or a length. Times beyond the first are those of another unit, such as
// milliseconds since 1970 in a column of seconds; no engine has a context as long as the second.
inline constexpr double request_time_max_s = 1e11;
inline constexpr double request_length_max = 1e9;

}  // namespace dynaplan::wire
