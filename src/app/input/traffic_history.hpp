// Traffic of the past, from traces of requests: what a planner's predictors begin with (app/input/warm_up),
// and what `forecast` tries them on. docs/reference/traces.md has the formats.
//
// Reading shows progress on a terminal. Memory does not grow with the files, but with the time that they tell
// of.
#pragma once

#include <string>
#include <vector>

#include "app/input/request_files.hpp"
#include "app/input/trace_totals.hpp"
#include "core/result.hpp"
#include "wire/trace/traffic_windows.hpp"

namespace dynaplan::app {

struct TrafficHistory : RequestFiles {
    wire::WindowedTraffic traffic;
    TraceTotals totals{};

    // "20 windows of 180 s, 12031 requests, from trace.jsonl (Mooncake JSONL)".
    [[nodiscard]] std::string summary() const;
    // What is wrong with the trace and was not used, a line each: for whoever gave it.
    [[nodiscard]] std::vector<std::string> remarks() const;
};

// `source` is a file, a glob or a folder (app/input/trace_files). An error where nothing can be had of it: no
// such file, one that cannot be read, no known format or several, no request.
TraceResult<TrafficHistory> read_traffic_history(const std::string& source, Seconds interval,
                                                 const wire::WindowRules& rules,
                                                 const wire::RequestTraceOptions& options = {});
TraceResult<TrafficHistory> traffic_history_of(
    RequestFiles trace, Seconds interval, const wire::WindowRules& rules,
    std::size_t windows_max = wire::TrafficWindows::windows_max_default);

}  // namespace dynaplan::app
