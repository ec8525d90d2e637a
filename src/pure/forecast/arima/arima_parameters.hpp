// The unknowns of an ARMA model
//
//     w_t = phi_1 w_{t-1} + ... + phi_p w_{t-p} + e_t + theta_1 e_{t-1} + ... + theta_q e_{t-q}
//
// in a form that any numbers may take. A real x gives the partial autocorrelation x / sqrt(1 + x^2), in (-1,
// 1), and the Durbin-Levinson recursion turns those into the coefficients of a stationary polynomial; every
// stationary one is reached, once (Barndorff-Nielsen and Schou 1973; Monahan 1984). phi takes them as they
// are, theta with the sign turned, which makes the moving average invertible.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "forecast/arima/quasi_newton.hpp"

namespace dynaplan::forecast {

inline constexpr std::size_t arma_order_max = 5;  // of either kind
static_assert(2 * arma_order_max <= unknowns_max);

struct ArmaOrder {
    std::int32_t ar = 0;
    std::int32_t ma = 0;
    bool constant = false;  // about a mean that is estimated, else about 0

    [[nodiscard]] std::size_t p() const { return static_cast<std::size_t>(ar); }
    [[nodiscard]] std::size_t q() const { return static_cast<std::size_t>(ma); }
    bool operator==(const ArmaOrder&) const = default;

    template <class Archive>
    void archive(Archive& a) {
        a(ar, ma, constant);
    }
};

struct ArmaCoefficients {
    std::array<double, arma_order_max> ar{};  // phi_1, phi_2, ...
    std::array<double, arma_order_max> ma{};  // theta_1, theta_2, ...
};

// Unknowns: those of phi first, then those of theta. Beyond this bound they have no effect any more: a
// partial autocorrelation of 0.999994 is as good as 1.
inline constexpr double unknown_bound = 300.0;

ArmaCoefficients coefficients_of(const ArmaOrder&, const Unknowns&);

// The unknowns of these coefficients, or of admissible ones near by: coefficients outside the region are
// drawn into it, and partial autocorrelations end at 0.95, where a search still has room on both sides.
Unknowns unknowns_near(const ArmaOrder&, const ArmaCoefficients&);

// Whether every root of both polynomials lies further than `modulus` from 0. No eigenvalues are needed: with
// z = modulus u the question is whether all roots u lie beyond 1, and they do when every partial
// autocorrelation lies inside (-1, 1).
bool roots_beyond(const ArmaOrder&, const ArmaCoefficients&, double modulus);

// One step of the Durbin-Levinson recursion: from the n coefficients of a polynomial of order n to the n + 1
// of the one whose last partial autocorrelation is `partial`.
template <class Number>
void add_partial(Number* coefficients, std::size_t n, const Number& partial) {
    std::array<Number, arma_order_max> before;
    for (std::size_t i = 0; i < n; ++i) before[i] = coefficients[i];
    for (std::size_t i = 0; i < n; ++i) coefficients[i] = before[i] - partial * before[n - 1 - i];
    coefficients[n] = partial;
}

}  // namespace dynaplan::forecast
