#include "forecast/arima/quasi_newton.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::forecast {
namespace {

constexpr double gradient_small = 1e-5;  // the largest component of a gradient that counts as none
constexpr double decrease_small = 1e-9;  // relative; two such steps in a row are the last ones
constexpr double stride_max = 1.0;       // per unknown and step
constexpr double decrease_share = 1e-4;  // of what the slope promises: less is not enough (Armijo)
constexpr int shortenings_max = 20;

double product(const Unknowns& a, const Unknowns& b, std::size_t n) {
    double sum = 0.0;
    for (std::size_t i = 0; i < n; ++i) sum += a[i] * b[i];
    return sum;
}

double largest(const Unknowns& a, std::size_t n) {
    double most = 0.0;
    for (std::size_t i = 0; i < n; ++i) most = std::max(most, std::abs(a[i]));
    return most;
}

// -H g, or -g while nothing is known of the curvature and where -H g leads uphill.
Unknowns direction(const Descent& d) {
    const std::size_t n = d.unknowns;
    Unknowns way{};
    if (d.curvature.known) {
        for (std::size_t i = 0; i < n; ++i) way[i] = -product(d.curvature.inverse[i], d.height.gradient, n);
    }
    if (!(product(way, d.height.gradient, n) < 0.0)) {
        for (std::size_t i = 0; i < n; ++i) way[i] = -d.height.gradient[i];
    }
    const double most = largest(way, n);
    if (most > stride_max) {
        for (std::size_t i = 0; i < n; ++i) way[i] *= stride_max / most;
    }
    return way;
}

// The next place along `way`, with its height; infinite when no step is short enough.
Height step_along(const Landscape& land, const Descent& d, const Unknowns& way, Unknowns& place) {
    const double slope = product(way, d.height.gradient, d.unknowns);
    double length = 1.0;
    for (int i = 0; i < shortenings_max; ++i) {
        for (std::size_t k = 0; k < d.unknowns; ++k) place[k] = d.place[k] + length * way[k];
        const Height height = land(place);
        if (height.value <= d.height.value + decrease_share * length * slope) return height;
        // The lowest point of the parabola through both heights and the slope, within bounds.
        const double above = height.value - d.height.value - length * slope;
        const double lowest = std::isfinite(above) ? -0.5 * slope * length / above : 0.0;
        length *= std::clamp(lowest, 0.1, 0.5);
    }
    return {};
}

// H' = (I - s y' / s'y) H (I - y s' / s'y) + s s' / s'y, where the step is s and the gradient has changed by
// y.
void learn(Curvature& c, const Unknowns& s, const Unknowns& y, std::size_t n) {
    const double sy = product(s, y, n);
    const double yy = product(y, y, n);
    if (!(sy > 1e-12 * yy)) return;
    if (!c.known) {
        c = {.known = true};
        for (std::size_t i = 0; i < n; ++i) c.inverse[i][i] = sy / yy;
    }
    Unknowns hy{};
    for (std::size_t i = 0; i < n; ++i) hy[i] = product(c.inverse[i], y, n);
    const double weight = (1.0 + product(y, hy, n) / sy) / sy;
    for (std::size_t i = 0; i < n; ++i) {
        for (std::size_t j = 0; j < n; ++j) {
            c.inverse[i][j] += weight * (s[i] * s[j]) - (hy[i] * s[j] + s[i] * hy[j]) / sy;
        }
    }
}

}  // namespace

void descend(const Landscape& land, Descent& d, std::size_t steps) {
    const std::size_t n = d.unknowns;
    if (std::isinf(d.height.value)) d.height = land(d.place);
    d.arrived = !std::isfinite(d.height.value);
    int small_decreases = 0;
    for (std::size_t step = 0; step < steps && !d.arrived; ++step) {
        if (largest(d.height.gradient, n) < gradient_small) {
            d.arrived = true;
            return;
        }
        Unknowns place{};
        const Height height = step_along(land, d, direction(d), place);
        if (std::isinf(height.value)) {
            // What was learnt of the curvature may mislead: once more without it, then this is the place.
            d.arrived = !d.curvature.known;
            d.curvature = {};
            continue;
        }
        Unknowns moved{};
        Unknowns turned{};
        for (std::size_t i = 0; i < n; ++i) {
            moved[i] = place[i] - d.place[i];
            turned[i] = height.gradient[i] - d.height.gradient[i];
        }
        const double decrease = d.height.value - height.value;
        const bool small = decrease < decrease_small * std::max(1.0, std::abs(height.value));
        small_decreases = small ? small_decreases + 1 : 0;
        d.place = place;
        d.height = height;
        learn(d.curvature, moved, turned, n);
        d.arrived = small_decreases == 2;
    }
}

}  // namespace dynaplan::forecast
