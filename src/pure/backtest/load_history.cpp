#include "backtest/load_history.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::backtest {

double headroom_of(double load, double utilization) {
    return load > 0.0 && utilization > 0.0 ? std::sqrt(load) * std::max(0.0, 1.0 / utilization - 1.0) : 0.0;
}

std::int64_t block_of(double time) { return static_cast<std::int64_t>(std::floor(time / block_s)); }

Step merged(const Step& a, const Step& b) {
    if (a.seconds <= 0.0 || b.seconds <= 0.0) return a.seconds > 0.0 ? a : b;
    const double share = b.seconds / (a.seconds + b.seconds);
    const auto mean = [share](double x, double y) { return std::lerp(x, y, share); };
    Step both{.seconds = a.seconds + b.seconds,
              .control = std::max(a.control, b.control),
              .missed = a.missed && b.missed ? mean(*a.missed, *b.missed) : std::max(a.missed, b.missed),
              .gpus = mean(a.gpus, b.gpus),
              .cost_per_hour = mean(a.cost_per_hour, b.cost_per_hour)};
    for (const Role role : all_roles)
        both.role[role] = {mean(a.role[role].load, b.role[role].load),
                           mean(a.role[role].ready, b.role[role].ready)};
    return both;
}

void record(History& history, double from, double to, const Step& seen, const Terms& terms) {
    constexpr double shortest_s = 1e-3;
    for (std::int64_t index = block_of(from); index <= block_of(to); ++index) {
        const double block_begin = static_cast<double>(index) * block_s;
        const auto known = history.find(index);
        const double begin =
            std::max(from, known != history.end() ? known->second.counted_until : block_begin);
        const double end = std::min(to, block_begin + block_s);
        if (end - begin < shortest_s) continue;
        Block& block = history[index];
        block.index = index;
        block.counted_until = end;
        block.terms = terms;
        double step_begin = block_begin;
        for (Step& step : block.steps) {
            Step part = seen;
            part.seconds = std::min(end, step_begin + step_s) - std::max(begin, step_begin);
            if (part.seconds > 0.0) step = merged(step, part);
            step_begin += step_s;
        }
    }
}

}  // namespace dynaplan::backtest
