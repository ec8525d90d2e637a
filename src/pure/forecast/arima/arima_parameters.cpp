#include "forecast/arima/arima_parameters.hpp"

#include <algorithm>
#include <cmath>
#include <optional>

namespace dynaplan::forecast {
namespace {

using Polynomial = std::array<double, arma_order_max>;  // a_1, a_2, ... of 1 - a_1 z - a_2 z^2 - ...

Polynomial polynomial_of(const double* unknowns, std::size_t n) {
    Polynomial a{};
    for (std::size_t i = 0; i < n; ++i) {
        const double x = std::clamp(unknowns[i], -unknown_bound, unknown_bound);
        add_partial(a.data(), i, x / std::sqrt(1.0 + x * x));
    }
    return a;
}

// The recursion backwards; nothing where a root is not beyond 1.
std::optional<Polynomial> partials_of(Polynomial a, std::size_t n) {
    Polynomial partials{};
    while (n > 0) {
        const double last = a[--n];
        if (!(std::abs(last) < 1.0)) return std::nullopt;
        partials[n] = last;
        Polynomial before{};
        for (std::size_t i = 0; i < n; ++i) before[i] = (a[i] + last * a[n - 1 - i]) / (1.0 - last * last);
        a = before;
    }
    return partials;
}

// Every root moved away from 0 by the factor 1 / `scale`.
Polynomial scaled(Polynomial a, double scale) {
    double power = 1.0;
    for (double& coefficient : a) coefficient *= power *= scale;
    return a;
}

Polynomial negated(Polynomial a) {
    for (double& coefficient : a) coefficient = -coefficient;
    return a;
}

void put_unknowns(Polynomial a, std::size_t n, double* unknowns) {
    constexpr double partial_max = 0.95;
    constexpr double shrink = 0.9;
    auto partials = partials_of(a, n);
    for (int i = 0; i < 100 && !partials; ++i) partials = partials_of(a = scaled(a, shrink), n);
    for (std::size_t i = 0; i < n; ++i) {
        const double partial = partials ? std::clamp((*partials)[i], -partial_max, partial_max) : 0.0;
        unknowns[i] = partial / std::sqrt(1.0 - partial * partial);
    }
}

}  // namespace

ArmaCoefficients coefficients_of(const ArmaOrder& order, const Unknowns& x) {
    return {polynomial_of(x.data(), order.p()), negated(polynomial_of(x.data() + order.p(), order.q()))};
}

Unknowns unknowns_near(const ArmaOrder& order, const ArmaCoefficients& c) {
    Unknowns x{};
    put_unknowns(c.ar, order.p(), x.data());
    put_unknowns(negated(c.ma), order.q(), x.data() + order.p());
    return x;
}

bool roots_beyond(const ArmaOrder& order, const ArmaCoefficients& c, double modulus) {
    return partials_of(scaled(c.ar, modulus), order.p()) &&
           partials_of(scaled(negated(c.ma), modulus), order.q());
}

}  // namespace dynaplan::forecast
