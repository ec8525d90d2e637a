// The CPU time of a day on a fluid fleet without a traffic source, with the default predictor and with none.
// Usage: predictor_bench
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <exception>

#include "sim/unattended/run.hpp"

namespace dynaplan::unattended {

namespace {

double cpu_s_of_a_day(double wander, bool fits_predictors) {
    Deployment d = plain_deployment(1);
    d.source = Source::none;
    d.shape = Shape::daily;
    d.peak_rate = 80.0;
    d.lowest_share = 0.3;
    d.peak_at_s = 12.0 * hour_s;
    d.length_s = 24.0 * hour_s;
    d.wander = wander;
    d.wander_memory_s = 300.0;
    d.fits_predictors = fits_predictors;
    const std::clock_t before = std::clock();
    static_cast<void>(run(d, {}));
    return static_cast<double>(std::clock() - before) / CLOCKS_PER_SEC;
}

void print_figures() {
    for (const double wander : {0.0, 0.08, 0.4}) {
        std::array<double, 3> ratios{};
        for (double& ratio : ratios) ratio = cpu_s_of_a_day(wander, true) / cpu_s_of_a_day(wander, false);
        std::ranges::sort(ratios);
        fmt::print("a load that wanders by {:.0f}%: {:.1f} times the CPU time of load_predictor: constant\n",
                   100.0 * wander, ratios[1]);
    }
}

}  // namespace

}  // namespace dynaplan::unattended

int main() try {
    dynaplan::unattended::print_figures();
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "predictor_bench: {}\n", error.what());
    return 1;
}
