#include "score/tuning.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <utility>

namespace dynaplan::score {

namespace {

constexpr std::array tried_windows_s{300.0, 1800.0, 7200.0};
constexpr std::array tried_minimums{0.0, 0.3, 0.55, 0.8};
constexpr int bisections = 6;          // to about 1.5 points of utilization
constexpr double close_points = 0.25;  // of attainment

// Searches for the highest utilization that reaches `goal`.
void improve(TunedHpa& best, HpaChoice choice, double goal,
             const std::function<Figures(const HpaChoice&)>& run) {
    double missing = 1.0;
    double reaching = 0.1;
    for (int i = 0; i < bisections; ++i) {
        choice.utilization = std::midpoint(missing, reaching);
        const Figures figures = run(choice);
        const bool reached = figures.attainment >= goal;
        const bool cheaper = figures.cost < best.figures.cost;
        if (!reached && !cheaper) return;  // a lower utilization only costs more
        (reached ? reaching : missing) = choice.utilization;
        if (reached && cheaper) best = {choice, figures};
    }
}

}  // namespace

std::int64_t HpaChoice::minimum_for(std::int64_t static_replicas) const {
    return std::max<std::int64_t>(
        1, std::llround(std::ceil(minimum_share * static_cast<double>(static_replicas))));
}

TunedHpa cheapest_hpa(const Figures& static_fleet, std::int64_t static_replicas, double setting,
                      const std::function<Figures(const HpaChoice&)>& run) {
    const double goal = static_fleet.attainment >= setting ? setting : static_fleet.attainment - close_points;
    TunedHpa best{std::nullopt, static_fleet};
    for (const double window_s : tried_windows_s) {
        std::int64_t minimum = 0;
        for (const double share : tried_minimums) {
            if (share * static_fleet.cost >= best.figures.cost) break;  // the minimum alone costs more
            const HpaChoice choice{.window_s = window_s, .minimum_share = share};
            const std::int64_t next = choice.minimum_for(static_replicas);
            if (std::exchange(minimum, next) != next) improve(best, choice, goal, run);
        }
    }
    return best;
}

}  // namespace dynaplan::score
