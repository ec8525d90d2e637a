#include "estimate/late_curve.hpp"

#include <algorithm>
#include <cmath>

#include "estimate/monotone.hpp"

namespace dynaplan::estimate {

namespace {

struct Observation {
    double utilization = 0.0;
    Latency::Window window{};
    std::vector<Weighted> steps{};  // their utilization, by their load
};

std::vector<Observation> observations_of(const Latency& latency, const engines::RoleHistory& role,
                                         const HistoryLoad& load, std::size_t window_steps) {
    std::vector<Observation> all;
    for (std::size_t i = 0; i < latency.windows().size(); ++i) {
        Observation o{.window = latency.windows()[i]};
        Weighted mean;
        for (std::size_t step = i * window_steps; step < (i + 1) * window_steps; ++step) {
            if (role.steps[step].replicas <= 0.0 || load.load[step] <= 0.0) continue;
            o.steps.push_back({load.load[step] / role.steps[step].replicas, load.load[step]});
            mean.add(o.steps.back().value, o.steps.back().weight);
        }
        o.utilization = mean.value;
        if (o.window.requests > 0.0 && !o.window.is_overloaded && !o.steps.empty())
            all.push_back(std::move(o));
    }
    return all;
}

// If work takes the share W of an engine's time, a pass takes 1 / (1 - W) times its fixed cost. So the
// inverse of a mean latency falls along a line with the load.
struct SpeedLine {
    double idle = 0.0;
    double slope = 0.0;

    [[nodiscard]] double at(double utilization) const { return idle + slope * utilization; }
};

SpeedLine speed_line_of(const std::vector<Observation>& all) {
    const auto mean_of = [&all](const auto& value_of) {
        Weighted mean;
        for (const Observation& o : all) mean.add(value_of(o), o.window.requests * o.utilization);
        return mean.value;
    };
    const double x = mean_of([](const Observation& o) { return o.utilization; });
    const double y = mean_of([](const Observation& o) { return 1.0 / o.window.mean_ms; });
    const double xx =
        mean_of([x](const Observation& o) { return (o.utilization - x) * (o.utilization - x); });
    const double xy = mean_of([x](const Observation& o) { return (o.utilization - x) / o.window.mean_ms; });
    // Over a narrow range of loads, the slope is mostly noise. No latency is endless below the capacity.
    const double steepest = x < 1.0 ? -y / (1.0 - x) : -HUGE_VAL;
    const double slope = std::clamp(plan::pipeline::ratio(xy, xx), steepest, 0.0);
    return {y - slope * x, slope};
}

// An outage, or a burst that is shorter than a step, is far slower than its load explains. It says nothing
// about that load, unless such windows are common.
void drop_incidents(std::vector<Observation>& all, const SpeedLine& line) {
    constexpr double incident_late = 0.1;
    constexpr double slower_factor = 1.5;
    constexpr std::ptrdiff_t one_in = 20;
    const auto is_incident = [&](const Observation& o) {
        const double busiest = std::ranges::max(o.steps, {}, &Weighted::value).value;
        return o.window.late > incident_late && o.window.mean_ms * line.at(busiest) > slower_factor;
    };
    if (std::ranges::count_if(all, is_incident) <= std::ssize(all) / one_in) std::erase_if(all, is_incident);
}

}  // namespace

// A window has several steps, and the busiest of them cause most of its misses. So they are divided among the
// steps by the curve of the last round.
void LateCurve::fit(const Latency& latency, const engines::RoleHistory& role, const HistoryLoad& load,
                    std::size_t window_steps) {
    constexpr double line_requests = 1000.0;  // in each cell, the line counts as much as so many requests
    constexpr double least_late = 1e-4;       // lets a step take misses that the curve did not expect
    constexpr int rounds = 8;
    std::vector<Observation> all = observations_of(latency, role, load, window_steps);
    if (all.empty()) return;
    const SpeedLine line = speed_line_of(all);
    drop_incidents(all, line);
    std::vector<Weighted> of_line(cells);
    for (std::size_t cell = 0; cell < cells; ++cell) {
        const double speed = line.at(cell_width * (static_cast<double>(cell) + 0.5));
        of_line[cell] = {speed > 0.0 ? latency.late_at_mean(1.0 / speed) : 1.0, line_requests};
    }
    late_ = rising_fit(of_line);
    for (int round = 0; round < rounds; ++round) {
        std::vector<Weighted> points = of_line;
        for (const Observation& o : all) {
            Weighted expected;
            for (const Weighted& step : o.steps) expected.add(at(step.value) + least_late, step.weight);
            for (const Weighted& step : o.steps)
                points[static_cast<std::size_t>(std::min(step.value / cell_width, cells - 1.0))].add(
                    std::min(1.0, (at(step.value) + least_late) * o.window.late / expected.value),
                    o.window.requests * step.weight / expected.weight);
        }
        late_ = rising_fit(points);
    }
}

void LateCurve::add(const Latency& latency, const engines::RoleHistory& role, const HistoryLoad& load,
                    std::size_t window_steps) {
    LateCurve own;
    own.fit(latency, role, load, window_steps);
    for (std::size_t cell = 0; cell < cells; ++cell)
        late_[cell] = 1.0 - (1.0 - late_[cell]) * (1.0 - own.late_[cell]);
}

double LateCurve::at(double utilization) const {
    const double position = std::clamp(utilization / cell_width - 0.5, 0.0, cells - 1.0);
    const std::size_t cell = std::min(static_cast<std::size_t>(position), cells - 2);
    return std::lerp(late_[cell], late_[cell + 1], position - static_cast<double>(cell));
}

}  // namespace dynaplan::estimate
