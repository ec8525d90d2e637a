#include "backtest/calibration.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include "backtest/shadow_fleet.hpp"

namespace dynaplan::backtest {

namespace {

constexpr double factor_step = 1.02;
constexpr int factor_steps = 10;  // in each direction; the estimate of the capacity errs by less
// A factor that is 10% away from 1 must explain a whole error budget of misses. Otherwise a few stray misses
// of a roomy fleet would enlarge every baseline.
constexpr double budgets_per_factor = 10.0;
constexpr double stretch_s = 1800.0;  // has enough requests to show a share of the error budget

// Sums of the work of the points whose misses are known.
struct Missed {
    double work = 0.0;
    double real = 0.0;
    double shadow = 0.0;
};

// One for each `stretch_s`.
std::vector<Missed> missed_with(const Series& series, double load_factor) {
    const PerRole<Course> courses{{series, Role::prefill, load_factor}, {series, Role::decode, load_factor}};
    PerRole<ShadowQueue> queues;
    std::vector<Missed> stretches(1);
    double seconds = 0.0;
    for (std::size_t i = 0; i < series.points.size(); ++i) {
        const Step& step = series.points[i].step;
        if (series.points[i].coarse) continue;
        double shadow = 0.0;
        for (const Role role : all_roles)
            shadow = std::max(shadow, queues[role].serve(courses[role].moments[i].demand,
                                                         step.role[role].ready, step.seconds));
        if (!step.missed) continue;
        if (seconds >= stretch_s * static_cast<double>(stretches.size())) stretches.emplace_back();
        seconds += step.seconds;
        const double work = (step.role.prefill.load + step.role.decode.load) * step.seconds;
        Missed& sum = stretches.back();
        sum = {sum.work + work, sum.real + *step.missed * work, sum.shadow + shadow * work};
    }
    return stretches;
}

// The usual misses of the stretches in which the fleet had room.
double incurable_share(const Series& series) {
    std::vector<double> shares;
    for (const Missed& stretch : missed_with(series, 1.0)) {
        if (stretch.work > 0.0 && stretch.shadow <= series.error_budget() * stretch.work)
            shares.push_back(stretch.real / stretch.work);
    }
    if (shares.empty()) return 0.0;
    const auto middle = shares.begin() + (std::ssize(shares) - 1) / 2;
    std::ranges::nth_element(shares, middle);
    return *middle;
}

// In error budgets.
double mismatch(const Series& series, const Calibration& calibration) {
    double work = 0.0;
    double unexplained = 0.0;
    for (const Missed& stretch : missed_with(series, calibration.load_factor)) {
        work += stretch.work;
        unexplained += std::max(0.0, stretch.real - calibration.incurable * stretch.work) - stretch.shadow;
    }
    return (work > 0.0 ? std::abs(unexplained) / work / series.error_budget() : 0.0) +
           budgets_per_factor * std::abs(std::log(calibration.load_factor));
}

}  // namespace

Calibration calibrate(const Series& series) {
    Calibration best{1.0, incurable_share(series)};
    double least = mismatch(series, best);
    for (int steps = 1; steps <= factor_steps && budgets_per_factor * steps * std::log(factor_step) < least;
         ++steps) {
        for (const int direction : {-1, 1}) {
            const Calibration tried{std::pow(factor_step, direction * steps), best.incurable};
            if (const double own = mismatch(series, tried); own < least) {
                least = own;
                best = tried;
            }
        }
    }
    return best;
}

}  // namespace dynaplan::backtest
