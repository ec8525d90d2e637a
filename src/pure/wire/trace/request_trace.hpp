// Traces of requests, as many projects publish and record them (docs/reference/traces.md): when each request
// arrived, how long its prompt was and how long the answer. Files are read by
// wire/trace/request_trace_reader.hpp and become windows of traffic by wire/trace/traffic_windows.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "core/units.hpp"
#include "wire/trace/trace_damage.hpp"

namespace dynaplan::wire {

// Recognized by column or field names.
enum class RequestFormat : std::uint8_t {
    mooncake,        // JSON lines: timestamp in ms, input_length, output_length
    ragpulse,        // the same names, but the timestamp is a text and counts seconds
    llmservingsim,   // JSON lines: arrival_time_ns, input_toks, output_toks
    dynamo,          // JSON lines: dynamo.request.trace.v1
    azure,           // table: TIMESTAMP, ContextTokens, GeneratedTokens
    burstgpt,        // table: Timestamp, Request tokens, Response tokens
    servegen,        // table of windows: t_s, rate_rps, isl_mean, osl_mean
    plain,           // table of windows or requests: time, requests, isl, osl, or other usual names
    bailian,         // Mooncake's names with chat_id and parent_chat_id; the timestamp is in seconds
    aiperf,          // profile_export.jsonl
    vllm_bench,      // parallel arrays: start_times, input_lens, output_lens
    json,            // other JSON with usual names
    otlp,            // OpenTelemetry spans with token counts as attributes
    guidellm,        // benchmarks.json
    inference_perf,  // per_request_lifecycle_metrics.json; the times are seconds of a monotonic clock
    aibrix,          // JSON: timestamp in ms, and a list of requests with prompt and output lengths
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

enum class TraceClock : std::uint8_t {
    relative,  // numbers that count from the start of the trace
    absolute,  // numbers with another origin, such as Unix time
    dates,
};

struct RowProblem {
    std::uint64_t line = 0;  // 0: the whole file
    std::string message{};
    bool outlier = false;  // the time is well-formed, but cannot belong to this trace
    bool operator==(const RowProblem&) const = default;
};

struct RowProblems {
    static constexpr std::size_t kept = 3;
    std::uint64_t count = 0;
    std::vector<RowProblem> first{};

    void add(const RowProblem& problem) {
        if (++count <= kept) first.push_back(problem);
    }
    bool operator==(const RowProblems&) const = default;
};

// How a file was read, and what was wrong with it.
struct RequestTraceInfo {
    std::optional<RequestFormat> format;
    std::optional<RowProblem> failure;  // the file is unrecognized or ambiguous
    TraceClock clock = TraceClock::relative;
    std::string time_unit;            // empty for dates
    bool numbered_by_record = false;  // "lines" are positions in a JSON array
    bool unit_assumed = false;        // the time unit is a default, and no warning questions it
    bool published = false;           // the column names are those of a known format
    bool has_rates = false;           // the row duration multiplies a column
    double row_seconds = 0.0;         // from the options or the first rows
    std::vector<std::string> assumptions;
    std::vector<std::string> warnings;
    RowProblems invalid;
    RowProblems outliers;
    RowProblems carried;              // used, with the lengths of an earlier row
    RowProblems empty;                // periods without any value, which have no traffic
    std::vector<TraceDamage> damage;  // the first few
    std::uint64_t damages = 0;
    bool operator==(const RequestTraceInfo&) const = default;
};

// Bounds of what is taken for a time or a length. Times beyond the first are those of another unit, such as
// milliseconds since 1970 in a column of seconds; no engine has a context as long as the second.
inline constexpr double request_time_max_s = 1e11;
inline constexpr double request_length_max = 1e9;

}  // namespace dynaplan::wire
