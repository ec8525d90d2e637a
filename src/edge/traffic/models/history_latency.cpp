#include "traffic/models/history_latency.hpp"

#include <algorithm>
#include <cmath>

#include "core/text.hpp"

namespace dynaplan::traffic {

namespace {

constexpr double ms_per_s = 1000.0;

struct HistogramName {
    const char* name;
    bool is_per_token;
};

// Shares need no correction for series that are scraped twice. So Prometheus adds the engines up, unless
// some of them are of another fleet or role.
Result<void> read_summed(const FleetReader& reader, const std::string& counter, const TimeGrid& grid,
                         Role role, const RangeClient::OnSeries& add) {
    const bool takes_all = reader.model.selects_only && !reader.model.has_prefill_role;
    const std::string rate = reader.rate_of(counter, grid.step);
    return reader.client.series(takes_all ? "sum by(le)(" + rate + ")" : rate, grid,
                                [&](const wire::MetricLabels& labels, const GridPoints& points) {
                                    const HistoryPage* page = takes_all ? nullptr : reader.page_of(labels);
                                    if (takes_all || (page != nullptr && page->role == role))
                                        add(labels, points);
                                });
}

// A bound that only some engines have counts too few, and is left out.
LatencyHistogram histogram_of(const std::map<double, double>& within, double sum_s) {
    constexpr double rounding = 1e-6;
    LatencyHistogram histogram{.up_to_ms = {}, .counts = {}, .sum_ms = ms_per_s * sum_s};
    double below = 0.0;
    for (const auto& [bound, count] : within) {
        if (count < (1.0 - rounding) * below && std::isfinite(bound)) continue;
        histogram.up_to_ms.push_back(std::round(ms_per_s * ms_per_s * bound) / ms_per_s);
        histogram.counts.push_back(count > (1.0 + rounding) * below ? count - below : 0.0);
        below = std::max(below, count);
    }
    return below > 0.0 && std::isinf(histogram.up_to_ms.back()) ? histogram : LatencyHistogram{};
}

// Fills the windows that are still empty.
Result<void> add_histogram(const FleetReader& reader, const std::string& name, bool is_per_token,
                           const TimeGrid& grid, Role role, std::vector<engines::LatencyWindow>& windows) {
    std::vector<std::map<double, double>> within(windows.size());
    std::vector<double> sums(windows.size());
    bool found = false;
    auto done =
        read_summed(reader, name + "_bucket", grid, role, [&](const auto& labels, const GridPoints& points) {
            const std::string_view text = wire::label(labels, "le");
            const double bound = text == "+Inf" ? HUGE_VAL : parse_exact<double>(text).value_or(0.0);
            if (!(bound > 0.0)) return;
            found = true;
            for (const auto& [point, rate] : points) within[point][bound] += std::max(0.0, rate);
        });
    if (!done || !found) return done;
    done = read_summed(reader, name + "_sum", grid, role, [&](const auto&, const GridPoints& points) {
        for (const auto& [point, rate] : points) sums[point] += std::max(0.0, rate);
    });
    for (std::size_t i = 0; i < windows.size(); ++i) {
        if (windows[i].rates.counts.empty()) windows[i] = {histogram_of(within[i], sums[i]), is_per_token};
    }
    return done;
}

// The names are in order of preference.
Result<std::vector<engines::LatencyWindow>> read_latency(const FleetReader& reader,
                                                         const engines::EngineHistory& history, Role role,
                                                         std::initializer_list<HistogramName> names) {
    const auto size = static_cast<std::int64_t>(history.window_steps);
    const TimeGrid grid{reader.grid.start, size * reader.grid.step, reader.grid.points / size};
    std::vector<engines::LatencyWindow> windows(static_cast<std::size_t>(grid.points));
    const auto lacks_some = [&] {
        for (std::size_t i = 0; i < windows.size(); ++i) {
            if (windows[i].rates.counts.empty() &&
                history.role[role].steps[i * history.window_steps].requests > 0.0)
                return true;
        }
        return false;
    };
    for (const auto& [name, is_per_token] : names) {
        for (const std::string& prefix : reader.prefixes()) {
            if (auto done = add_histogram(reader, prefix + name, is_per_token, grid, role, windows); !done)
                return tl::unexpected{done.error()};
            if (!lacks_some()) return windows;
        }
    }
    return windows;
}

}  // namespace

Result<void> read_history_latencies(const FleetReader& reader, engines::EngineHistory& history) {
    constexpr std::int64_t window_s = 300;
    history.window_steps = static_cast<std::size_t>(
        std::clamp<std::int64_t>(window_s / reader.grid.step, 1, reader.grid.points));
    auto ttft = read_latency(reader, history, reader.model.has_prefill_role ? Role::prefill : Role::decode,
                             {{"time_to_first_token_seconds", false}});
    if (!ttft) return tl::unexpected{ttft.error()};
    history.ttft = std::move(*ttft);
    return read_latency(reader, history, Role::decode,
                        {{"request_time_per_output_token_seconds", false},
                         {"inter_token_latency_seconds", true},
                         {"time_per_output_token_seconds", true}})
        .map([&history](std::vector<engines::LatencyWindow>&& itl) { history.itl = std::move(itl); });
}

}  // namespace dynaplan::traffic
