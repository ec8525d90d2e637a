// Reads a trace of requests whose bytes are handed in piece by piece, plain or gzip, of any known format: the
// first line that is not blank tells which, and all that follow have to be of it. Opens no file itself.
//
//     reader.feed(bytes)...
//     for (;;) switch (reader.next()) { case arrivals: use reader.arrivals(); ...
//                                       case need_more: feed again, or finish() at the end of the file;
//                                       case end: done; look at damage() }
//
// Memory is bounded as that of TraceReader: one line, 64 KiB of text, what was fed and is not yet used. Lines
// that are not used are counted and reported one by one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "wire/trace/request_trace.hpp"
#include "wire/trace/trace_damage.hpp"

namespace dynaplan::wire {

// The hashes of a prompt of a million tokens, in blocks of 16, take more than a megabyte.
inline constexpr TraceReaderLimits request_trace_limits{std::size_t{16} << 20U};

class RequestTraceReader {
public:
    enum class Step : std::uint8_t {
        arrivals,   // arrivals() holds what a line tells
        refused,    // error() says why the line is not used
        unknown,    // the first line is of no known format: the rest is not read
        need_more,  // feed more bytes, or call finish()
        end,        // everything was read
    };

    explicit RequestTraceReader(TraceReaderLimits limits = request_trace_limits);
    ~RequestTraceReader();
    RequestTraceReader(RequestTraceReader&&) noexcept;
    RequestTraceReader& operator=(RequestTraceReader&&) noexcept;

    void feed(std::string_view bytes);  // copies them
    void finish();                      // there are no more
    Step next();

    // Of the last step.
    [[nodiscard]] const Arrivals& arrivals() const;
    [[nodiscard]] RequestLineError error() const;
    [[nodiscard]] std::uint64_t line_number() const;  // from 1, blank lines counted

    // Empty before the first line.
    [[nodiscard]] std::optional<RequestFormat> format() const;
    // Times count from 1970: the trace begins at the earliest of them, not at 0. Known with the first
    // arrivals.
    [[nodiscard]] bool dated() const;
    [[nodiscard]] const std::vector<TraceDamage>& damage() const;  // the first of them
    [[nodiscard]] std::uint64_t damages() const;                   // all

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace dynaplan::wire
