#include "backtest/series.hpp"

#include <algorithm>

namespace dynaplan::backtest {

void Series::add(const Block& block, Control control, std::size_t merging) {
    Point point{.step = {}, .role = block.terms.role};
    for (std::size_t i = 0; i < block.steps.size(); ++i) {
        if (const Step& step = block.steps[i]; step.control == control && step.seconds > 0.0) {
            const double begin = static_cast<double>(block.index) * block_s + static_cast<double>(i) * step_s;
            if (point.step.seconds <= 0.0) {
                point.gap_s = end > 0.0 ? begin - end : 0.0;
                point.first_load = {step.role.prefill.load, step.role.decode.load};
            }
            point.step = merged(point.step, step);
            end = begin + step_s;
            attainment = block.terms.attainment;
            startup_s = block.terms.startup_s;
        }
        if ((i + 1) % merging != 0 && i + 1 < block.steps.size()) continue;
        if (point.step.seconds > 0.0) points.push_back(point);
        point.step = {};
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

double Series::missed() const {
    double work = 0.0;
    double late = 0.0;
    for (const Point& point : points) {
        const Step& step = point.step;
        const double own =
            step.missed ? (step.role.prefill.load + step.role.decode.load) * step.seconds : 0.0;
        work += own;
        late += own * step.missed.value_or(0.0);
    }
    return work > 0.0 ? late / work : 0.0;
}

double Series::error_budget() const { return std::max(1.0 - attainment, least_error_budget); }

}  // namespace dynaplan::backtest
