#include <algorithm>
#include <cmath>
#include <vector>

#include "engines/prefix_reuse.hpp"
#include "fuzz/targets.hpp"
#include "wire/trace/request_trace_reader.hpp"
#include "wire/trace/time_extent.hpp"
#include "wire/trace/traffic_windows.hpp"

namespace dynaplan::fuzz {

namespace {

using namespace wire;

// Small bounds, so that a small input reaches them.
constexpr TraceReaderLimits limits{4096, 200, std::uint64_t{1} << 18U};
constexpr std::size_t windows_max = 64;

struct Told {
    std::vector<Arrivals> arrivals;
    RequestTraceInfo info;
    bool bomb = false;  // where exactly it is stopped depends on how much is unpacked at a time
};

Told told(std::string_view bytes, std::size_t piece, const RequestTraceOptions& options) {
    Told all;
    RequestTraceReader reader{
        options, [&all](const Arrivals& row, std::uint64_t) { all.arrivals.push_back(row); }, limits};
    for (std::size_t at = 0; at < bytes.size(); at += piece) reader.feed(bytes.substr(at, piece));
    all.info = reader.finish();
    all.bomb = std::ranges::count(all.info.damage, TraceDamageKind::expansion_limit, &TraceDamage::kind) > 0;
    if (all.info.failure) {  // damage further on may or may not have been reached
        all.info.damage.clear();
        all.info.damages = 0;
    }
    return all;
}

bool extent_counts_every_row(const std::vector<Arrivals>& all) {
    TimeExtent extent;
    for (const Arrivals& row : all) extent.add(row, 0, 0);
    const TimeExtent::Split split = extent.split(false);
    std::uint64_t rows = 0;
    for (const Arrivals& row : all) rows += row.at >= split.kept.first && row.at <= split.kept.last ? 1 : 0;
    for (const TimeExtent::Group& group : split.outliers) rows += group.rows;
    return rows == all.size();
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

std::string check_reading(std::string_view bytes, const RequestTraceOptions& options, const Told& whole) {
    for (const std::size_t piece : {std::size_t{1}, std::size_t{97}}) {
        const Told in_pieces = told(bytes, piece, options);
        if (whole.bomb || in_pieces.bomb) continue;
        if (in_pieces.arrivals != whole.arrivals || in_pieces.info != whole.info)
            return "the result differs in pieces of " + std::to_string(piece);
    }
    if (!std::ranges::all_of(whole.arrivals, sound))
        return "a time, a count or a length is beyond its bounds";
    if (!extent_counts_every_row(whole.arrivals)) return "a row is neither kept nor an outlier";
    return check_windows(whole.arrivals);
}

std::string check_prefix_reuse(std::string_view bytes) {
    engines::PrefixReuse reuse;
    RequestTraceReader reader{{}, [](const Arrivals&, std::uint64_t) {}, limits};
    reader.read_prompts([&reuse](const PromptBlocks& prompt, double tokens) { reuse.add(prompt, tokens); });
    reader.feed(bytes);
    reader.finish();
    const engines::ReuseRates r = reuse.rates().value_or(engines::ReuseRates{});
    const bool ordered = r.small_cache >= 0.0 && r.small_cache <= r.large_cache &&
                         r.large_cache <= r.unlimited && r.unlimited <= r.hashed_share &&
                         r.hashed_share <= 1.0;
    return ordered ? "" : "the hit rates are out of order";
}

}  // namespace

std::string try_request_trace(std::string_view bytes) {
    if (std::string wrong = check_prefix_reuse(bytes); !wrong.empty()) return wrong;
    const Told whole = told(bytes, bytes.size() + 1, {});
    std::string wrong = check_reading(bytes, {}, whole);
    if (!wrong.empty() || !whole.arrivals.empty()) return wrong;
    // A log without lengths is read only if flags supply them.
    const RequestTraceOptions options{.supplied = SuppliedLengths{true, true}};
    return check_reading(bytes, options, told(bytes, bytes.size() + 1, options));
}

}  // namespace dynaplan::fuzz
