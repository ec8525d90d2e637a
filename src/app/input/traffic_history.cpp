#include "app/input/traffic_history.hpp"

#include <fmt/format.h>

#include <utility>

#include "app/input/trace_files.hpp"
#include "core/plural.hpp"

namespace dynaplan::app {

std::string TrafficHistory::summary() const {
    const Seconds window = traffic.windows.empty() ? Seconds{0.0} : traffic.windows.front().duration;
    const auto requests = [](double n) { return fmt::format("{:.0f} request{}", n, n == 1.0 ? "" : "s"); };
    std::string text = fmt::format("{} of {:g} s, {}, from {}", pluralized(traffic.windows.size(), "window"),
                                   window.count(), requests(traffic.requests), files.front().path);
    if (files.size() > 1) text += " and " + pluralized(files.size() - 1, "more file");
    text += fmt::format(" ({})", origin);
    if (traffic.requests_cut > 0.0)
        text += "; dropped a partial last window with " + requests(traffic.requests_cut);
    return text;
}

std::vector<std::string> TrafficHistory::remarks() const {
    std::vector<std::string> all = warnings;
    if (traffic.requests_far_off > 0.0)
        all.push_back(fmt::format("the trace spans too many windows; requests skipped: {:.0f}",
                                  traffic.requests_far_off));
    return all;
}

TraceResult<TrafficHistory> traffic_history_of(RequestFiles trace, Seconds interval,
                                               const wire::WindowRules& rules, std::size_t windows_max) {
    // Dynamo's planner, which omits empty windows, aligns numeric times to multiples of the interval.
    const bool from_first_row =
        trace.clock == wire::TraceClock::dates ||
        (trace.clock == wire::TraceClock::absolute && rules.empty == wire::EmptyWindows::zeros);
    wire::TrafficWindows windows{interval, from_first_row ? trace.period.first : TimePoint{}, windows_max};
    TrafficHistory history{std::move(trace), {}};
    history.totals.span = history.period.end - history.period.first;
    const auto read = history.for_each([&](const wire::Arrivals& row) {
        windows.add(row);
        history.totals.add(row.requests, row.isl, row.osl);
    });
    if (!read) return tl::unexpected{TraceError{read.error(), true}};
    history.traffic = windows.finish(rules);
    return history;
}

TraceResult<TrafficHistory> read_traffic_history(const std::string& source, Seconds interval,
                                                 const wire::WindowRules& rules,
                                                 const wire::RequestTraceOptions& options) {
    const auto paths = find_trace_files(source);
    if (!paths) return tl::unexpected{TraceError{paths.error(), false}};
    auto trace = scan_request_files(*paths, options);
    if (!trace) return tl::unexpected{trace.error()};
    return traffic_history_of(std::move(*trace), interval, rules);
}

}  // namespace dynaplan::app
