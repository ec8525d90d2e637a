// What a simulated fleet has to serve: a trace of requests, or a shape of the load by its name.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/simulate/simulated_recording.hpp"
#include "app/config/config_app.hpp"
#include "app/input/prometheus_history.hpp"
#include "app/input/trace_totals.hpp"
#include "core/result.hpp"
#include "core/units.hpp"
#include "sim/arrivals.hpp"
#include "wire/trace/request_options.hpp"

namespace dynaplan::app {

struct WorkloadOptions {
    std::optional<std::string> source;  // one of the shapes, else a file, a glob or a folder; not given: sine
    std::optional<double> minutes;      // of the run; not given: an hour of a shape, a trace to its end
    // Of shapes.
    std::optional<double> rate;  // requests/s; not given: 10
    std::optional<double> peak;  // at the top; not given: three times the rate
    // Of shapes, and of traces without lengths.
    std::optional<double> isl;  // mean tokens; not given: 3000
    std::optional<double> osl;  // not given: 300
    double spread = 0.5;        // deviation of the logarithm of lengths
    // Of traces.
    double scale = 1.0;  // so many times as many requests
    double speed = 1.0;  // so many times as fast
    wire::RequestTraceOptions reader{};
    bool read_hashes = false;  // to derive a prefix cache hit rate
    HistoryOptions history{};
    std::optional<std::string> start_time{};  // of the wall clock, for schedules
};

struct Workload {
    sim::TrafficConfig traffic;
    Seconds length{0.0};
    std::string about;                  // "conversation.jsonl (Mooncake JSONL)"
    std::vector<std::string> warnings;  // what of the trace is not used
    std::vector<std::string> assumptions;
    Seconds unknown{0.0};                      // gaps in the history
    Seconds omitted{0.0};                      // of the trace, after the end of the run
    std::optional<TimePoint> start;            // Unix time, if the trace has one
    std::optional<TraceTotals> totals;         // of the whole trace, before --scale, --speed and --minutes
    wire::SuppliedLengths supplied;            // that the trace lacks altogether
    trial::Measurements measured;              // by Prometheus
    std::optional<engines::ReuseRates> reuse;  // of the whole trace
};

inline constexpr std::string_view workload_shapes = "constant, sine, ramp, step, spike, onoff";

// An error: the source is neither a shape nor a trace that can be read, tells of no request, or has options
// of the other kind.
Result<Workload> make_workload(const WorkloadOptions&, const AppConfig& config = {});
// The requests of a journal.
Result<Workload> make_workload(const WorkloadOptions&, const ReadRecording&);

}  // namespace dynaplan::app
