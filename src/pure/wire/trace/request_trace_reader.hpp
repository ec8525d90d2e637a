// Reads one request trace file (docs/reference/traces.md), plain or gzip, from pieces of any size.
//
// The reader finds the header or first record, infers units and formats from the first rows, and then
// streams. It holds that sample and one line. A JSON document that spans lines, or exceeds the line limit,
// is read in parts. Rows that need a second sample to be understood are delivered after later ones.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "wire/trace/prompt_blocks.hpp"
#include "wire/trace/request_options.hpp"
#include "wire/trace/request_trace.hpp"
#include "wire/trace/trace_damage.hpp"

namespace dynaplan::wire {

// The hashes of a prompt of a million tokens, in blocks of 16, take more than a megabyte.
inline constexpr TraceReaderLimits request_trace_limits{std::size_t{16} << 20U};

class RequestTraceReader {
public:
    using Take = std::function<void(const Arrivals&, std::uint64_t line)>;
    using TakePrompt = std::function<void(const PromptBlocks&, double tokens)>;

    // `options` must be valid.
    RequestTraceReader(const RequestTraceOptions& options, Take take,
                       TraceReaderLimits limits = request_trace_limits);
    ~RequestTraceReader();
    RequestTraceReader(const RequestTraceReader&) = delete;
    RequestTraceReader& operator=(const RequestTraceReader&) = delete;

    // Also delivers the prompt of each row that is one request. Malformed block hashes then make a row
    // invalid. Call it before `feed`.
    void read_prompts(TakePrompt take);
    // False once the file is known to be unusable.
    bool feed(std::string_view bytes);
    RequestTraceInfo finish();

private:
    class State;
    std::unique_ptr<State> state_;
};

}  // namespace dynaplan::wire
