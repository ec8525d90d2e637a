#include "app/cli/simulate/simulated_workload.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "app/input/request_files.hpp"
#include "app/input/trace_files.hpp"

namespace dynaplan::app {

namespace {

// Longer traces are cut, unless the length is asked for: a wrong date would make a run of years.
constexpr Seconds trace_length_most{24.0 * 3600.0};

std::optional<sim::Shape> shape_named(const std::string& name) {
    return name == "sine" ? sim::Shape::diurnal : sim::shape_from(name);
}

// The shape fills the run, however long it is.
sim::Load load_of(sim::Shape shape, const WorkloadOptions& o, Seconds length) {
    sim::Load load;
    load.shape = shape;
    load.rate = o.rate.value_or(10.0);
    load.peak = o.peak.value_or(3.0 * load.rate);
    load.period = length;
    switch (shape) {
        case sim::Shape::onoff:
            load.period = length / 4.0;
            load.duration = length / 8.0;
            break;
        case sim::Shape::spike:
            load.from = length * 0.4;
            load.duration = length * 0.1;
            break;
        case sim::Shape::step: load.from = length / 3.0; break;
        case sim::Shape::ramp:
            load.from = length / 4.0;
            load.duration = length / 2.0;
            break;
        case sim::Shape::constant:
        case sim::Shape::diurnal: break;
    }
    return load;
}

Workload empty_workload(const WorkloadOptions& o) {
    constexpr std::int64_t isl_most = 1'000'000;
    constexpr std::int64_t osl_most = 100'000;
    Workload workload;
    workload.traffic.isl = {o.isl.value_or(3000.0), o.spread, isl_most};
    workload.traffic.osl = {o.osl.value_or(300.0), o.spread, osl_most};
    workload.traffic.trace.rate = o.scale;
    workload.traffic.trace.speed = o.speed;
    return workload;
}

constexpr const char* only_for_shapes =
    "--rate and --peak apply only to load shapes; use --scale with a trace";

trial::Measurements measurements_of(const traffic::HistoryFleet& fleet) {
    trial::Measurements m{fleet.mode, fleet.hit_rate, {}, {fleet.startup_s, fleet.startup_s}};
    trial::PassFit fit;
    for (const PassTotals& pass : fleet.passes) fit.add_mean(pass);
    if (const auto time = fit.solve())
        m.pass_time.prefill = m.pass_time.decode = sim::PassTime{*time, {}, {}};
    return m;
}

// Applies --isl and --osl to a trace that has been read.
void supply_lengths(const WorkloadOptions& o, TraceTotals& totals, Workload& workload) {
    workload.supplied = {totals.input_tokens == 0.0, totals.output_tokens == 0.0};
    if (workload.supplied.isl) totals.input_tokens = o.isl.value_or(0.0) * totals.requests;
    if (workload.supplied.osl) totals.output_tokens = o.osl.value_or(0.0) * totals.requests;
    if ((o.isl && !workload.supplied.isl) || (o.osl && !workload.supplied.osl))
        workload.warnings.emplace_back(
            "--isl and --osl do not change the lengths of a trace; they only replace lengths of 0");
}

Result<Workload> read_trace(const std::string& source, const WorkloadOptions& o, const AppConfig& config) {
    const bool is_url = is_http_url(source);
    const auto files = is_url ? std::vector<std::string>{} : find_trace_files(source);
    if (!files) {
        return failure(fmt::format("{}; WORKLOAD must be a request trace, a Prometheus URL or one of {}",
                                   files.error().message, workload_shapes));
    }
    if (o.rate || o.peak) return failure(only_for_shapes);
    wire::RequestTraceOptions reader = o.reader;
    reader.supplied = {o.isl.has_value(), o.osl.has_value()};
    const auto trace =
        is_url ? read_prometheus_history({source, o.history, o.reader, std::nullopt, true}, config)
               : scan_request_files(*files, reader, o.read_hashes);
    if (!trace) return failure(trace.error().message);
    Workload workload = empty_workload(o);
    workload.warnings = trace->warnings;
    workload.assumptions = trace->assumptions;
    workload.measured = measurements_of(trace->fleet);
    workload.reuse = trace->reuse;
    workload.about = fmt::format("{} ({})", source, trace->origin);
    workload.unknown = trace->unknown;
    constexpr TimePoint year_2001 = at_seconds(1e9);  // smaller numbers have another origin
    if (trace->period.first > year_2001) workload.start = trace->period.first;

    const Seconds end = trace->period.end - trace->period.first;
    // A few seconds for the last answers.
    constexpr Seconds rest{10.0};
    const Seconds whole = end / o.speed + rest;
    workload.length = o.minutes ? Seconds{60.0 * *o.minutes} : whole;
    if (workload.length > whole) {
        // Traffic after the end is unknown, not idle.
        workload.warnings.push_back(fmt::format("--minutes: the {} ends after {:g} min",
                                                is_url ? "history" : "trace", end.count() / o.speed / 60.0));
        workload.length = whole;
    } else if (!is_url && !o.minutes && whole > trace_length_most) {
        workload.length = trace_length_most;
        workload.warnings.push_back(
            fmt::format("{}: simulating the first 24 of {:.0f} hours; use --minutes or --speed to cover more",
                        source, whole.count() / 3600.0));
    }
    workload.omitted = std::max(end - workload.length * o.speed, Seconds{0.0});
    // Keep the simulated rows, and the time of the next one: --scale spreads copies up to it.
    std::vector<sim::ListedRequests>& entries = workload.traffic.trace.entries;
    std::optional<Seconds> next;
    TraceTotals& totals = workload.totals.emplace(TraceTotals{end});
    const auto read = trace->for_each([&](const wire::Arrivals& row) {
        totals.add(row.requests, row.isl, row.osl);
        const Seconds at = row.at - trace->period.first;
        if (at <= workload.length * o.speed) {
            entries.push_back({at, row.length, row.requests, row.isl, row.osl});
        } else {
            next = std::min(at, next.value_or(at));
        }
    });
    if (!read) return tl::unexpected{read.error()};
    supply_lengths(o, totals, workload);
    if (next) entries.push_back({.at = *next, .requests = 0.0});
    return workload;
}

}  // namespace

Result<Workload> make_workload(const WorkloadOptions& o, const ReadRecording& recording) {
    if (o.rate || o.peak) return failure(only_for_shapes);
    Workload workload = empty_workload(o);
    workload.traffic.trace.entries = recording.learnt.requests(recording.mode);
    if (workload.traffic.trace.empty())
        return failure(
            fmt::format("{0}: contains no requests in its traffic metrics or FPMs; add a request trace: "
                        "dynaplan simulate requests.csv --from {0}",
                        recording.source));
    TraceTotals& totals = workload.totals.emplace(TraceTotals{recording.learnt.length()});
    for (const sim::ListedRequests& row : workload.traffic.trace.entries)
        totals.add(row.requests, row.isl, row.osl);
    supply_lengths(o, totals, workload);
    workload.length = recording.learnt.length() / o.speed;
    if (o.minutes) workload.length = std::min(workload.length, Seconds{60.0 * *o.minutes});
    workload.about = "journal " + recording.source;
    workload.start = recording.start;
    return workload;
}

Result<Workload> make_workload(const WorkloadOptions& o, const AppConfig& config) {
    const std::string source = o.source.value_or("sine");
    const auto shape = shape_named(source);
    if (!shape) return read_trace(source, o, config);
    if (o.scale != 1.0 || o.speed != 1.0)
        return failure("--scale and --speed apply only to traces; use --rate and --peak with a load shape");
    Workload workload = empty_workload(o);
    workload.length = Seconds{60.0 * o.minutes.value_or(60.0)};
    workload.traffic.load = load_of(*shape, o, workload.length);
    workload.about = *shape == sim::Shape::constant
                         ? fmt::format("constant load of {:g} requests/s", workload.traffic.load.rate)
                         : fmt::format("{} between {:g} and {:g} requests/s", source,
                                       workload.traffic.load.rate, workload.traffic.load.peak);
    return workload;
}

}  // namespace dynaplan::app
