// Checks of a request trace that need the times of all its rows: the row duration, gaps, repeated times, and
// times that are too coarse for single requests.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/trace/request_options.hpp"
#include "wire/trace/request_trace.hpp"
#include "wire/trace/time_grid.hpp"

namespace dynaplan::wire {

struct RowTiming {
    double seconds = 0.0;
    std::string doubt{};  // a warning, or the reason to refuse the trace
    bool refused = false;
};

// The row duration of one file of counts or rates. It differs from `info.row_seconds` if the first rows were
// not representative. The file must then be read again; without `can_reread`, that is a doubt.
RowTiming find_row_duration(TimeGrid& times, const RequestTraceInfo& info, const RequestTraceOptions& options,
                            bool can_reread);

// Warnings about gaps and partly repeated times among rows that have a duration.
std::vector<std::string> check_coverage(TimeGrid::Points points, TraceClock clock);

// The period over which to spread single requests that share a coarse time; 0 leaves them in place.
RowTiming find_request_spread(TimeGrid::Points points, const RequestTraceInfo& info,
                              const RequestTraceOptions& options);

// The offset of request number `index` within that period. Consecutive requests cover it evenly.
Seconds spread_offset(std::uint64_t index, Seconds spread);

}  // namespace dynaplan::wire
