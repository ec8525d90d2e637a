#include "backtest/series.hpp"

#include <algorithm>

namespace dynaplan::backtest {

void Series::add(const Block& block, Control control, std::size_t merging) {
    attainment = block.terms.attainment;
    startup_s = block.terms.startup_s;
    Step sum;
    for (std::size_t i = 0; i < block.steps.size(); ++i) {
        if (block.steps[i].control == control) sum = merged(sum, block.steps[i]);
        if ((i + 1) % merging != 0 && i + 1 < block.steps.size()) continue;
        if (sum.seconds > 0.0) points.push_back({sum, block.terms.role});
        sum = {};
    }
}

double Series::seconds() const {
    double sum = 0.0;
    for (const Point& point : points) sum += point.step.seconds;
    return sum;
}

bool Series::has(Role role) const {
    return std::ranges::any_of(points,
                               [role](const Point& point) { return point.role[role].replica_gpus > 0.0; });
}

double Series::error_budget() const {
    constexpr double least_budget = 1e-5;
    return std::max(1.0 - attainment, least_budget);
}

}  // namespace dynaplan::backtest
