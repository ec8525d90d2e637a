#include <algorithm>
#include <cmath>
#include <vector>

#include "fuzz/targets.hpp"
#include "wire/trace/request_trace_reader.hpp"
#include "wire/trace/traffic_windows.hpp"

namespace dynaplan::fuzz {

namespace {

using namespace wire;

// Small bounds, so that a small input reaches them.
constexpr TraceReaderLimits limits{4096, 200, std::uint64_t{1} << 18U};
constexpr std::size_t windows_max = 64;

struct Told {
    std::vector<Arrivals> arrivals;
    std::string rest;
    bool bomb = false;  // where exactly it is stopped depends on how much is unpacked at a time
};

Told told(std::string_view bytes, std::size_t piece) {
    using Step = RequestTraceReader::Step;
    Told all;
    RequestTraceReader reader{limits};
    Step step{};
    while (step != Step::end && step != Step::unknown) {
        step = reader.next();
        if (step == Step::need_more) {
            if (bytes.empty()) reader.finish();
            reader.feed(bytes.substr(0, piece));
            bytes.remove_prefix(std::min(piece, bytes.size()));
        }
        if (step == Step::arrivals) all.arrivals.push_back(reader.arrivals());
        if (step == Step::refused || step == Step::unknown)
            all.rest += std::to_string(reader.line_number()) + ' ' + describe(reader.error()) + '\n';
    }
    if (step == Step::unknown) return all;  // what is damaged further on was met, or not
    for (const TraceDamage& damage : reader.damage()) {
        all.rest.append(to_string(damage.kind))
            .append("@")
            .append(std::to_string(damage.offset))
            .append("\n");
        all.bomb = all.bomb || damage.kind == TraceDamageKind::expansion_limit;
    }
    return all;
}

bool sound(const Arrivals& a) {
    const auto within = [](double x, double most) { return x >= 0.0 && x <= most; };
    return std::abs(seconds_of(a.at)) <= request_time_max_s && within(a.isl, request_length_max) &&
           within(a.osl, request_length_max) && a.requests >= 0.0 && std::isfinite(a.requests) &&
           within(a.length.count(), 2 * request_time_max_s);
}

WindowedTraffic windows_of(const std::vector<Arrivals>& all) {
    TrafficWindows windows{Seconds{180.0}, TimePoint{}, windows_max};
    for (const Arrivals& a : all) windows.add(a);
    return windows.finish({});
}

std::string check_windows(std::vector<Arrivals> all) {
    double requests = 0.0;
    for (const Arrivals& a : all) requests += a.requests;
    const WindowedTraffic traffic = windows_of(all);
    if (traffic.windows.size() > windows_max) return "more windows than allowed";
    const double counted = traffic.requests + traffic.requests_far_off + traffic.requests_cut;
    if (std::abs(counted - requests) > 1e-9 * requests) return "requests are lost among the windows";
    if (traffic.requests_far_off > 0.0) return {};
    std::ranges::reverse(all);
    return windows_of(all).windows.size() == traffic.windows.size() ? "" : "the order of requests matters";
}

}  // namespace

std::string try_request_trace(std::string_view bytes) {
    const Told whole = told(bytes, bytes.size() + 1);
    for (const std::size_t piece : {std::size_t{1}, std::size_t{97}}) {
        const Told in_pieces = told(bytes, piece);
        if (whole.bomb || in_pieces.bomb) continue;
        if (in_pieces.arrivals != whole.arrivals || in_pieces.rest != whole.rest)
            return "in pieces of " + std::to_string(piece) + ":\n" + in_pieces.rest + "\nwhole:\n" +
                   whole.rest;
    }
    if (!std::ranges::all_of(whole.arrivals, sound))
        return "a time, a count or a length is beyond its bounds";
    return check_windows(whole.arrivals);
}

}  // namespace dynaplan::fuzz
