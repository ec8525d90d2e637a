// An ARMA model as a state that moves by one value at a time, and where it stands before the first value.
// Every number carries its derivatives by the unknowns (dual.hpp); only the .cpp files of the likelihood
// include this.
//
// State (Harvey 1989, 3.3): r = max(p, q + 1) numbers a with a[0] = w_t and
//     a'[i] = phi_{i+1} a[0] + a[i+1] + theta_i e,   theta_0 = 1, coefficients beyond the orders 0.
// Its covariance P before the first value, in units of the variance of e, is that of the stationary process.
// No equations need solving:
//   1. the autoregression alone, u_t = sum phi_i u_{t-i} + e_t: its prediction variances are products of
//      1 / (1 - partial^2) = 1 + x^2, and its autocovariances follow along the Durbin-Levinson recursion;
//   2. w_t = sum theta_j u_{t-j} gives the autocovariances of w, psi_j are the weights of e_{t-j} in w_t;
//   3. P[0][0] = gamma(0), P[0][j] = sum_{m>j} phi_m gamma(m-j) + sum_{m>=j} theta_m psi_{m-j}, and the rest
//   from
//      the last row upwards, since P = T P T' + R R' ties each entry to its lower right neighbour.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>

#include "forecast/arima/arima_parameters.hpp"
#include "forecast/arima/dual.hpp"

namespace dynaplan::forecast {

inline constexpr std::size_t arma_state_max = arma_order_max + 1;

template <int width>
struct ArmaState {
    using Number = Dual<width>;

    ArmaState(const ArmaOrder& order, const Unknowns& x) : p{order.p()}, q{order.q()}, r{std::max(p, q + 1)} {
        const Autocovariances autoregression = take_ar(x);
        take_ma(x);
        take_covariance(autocovariances_of(autoregression));
    }

    std::size_t p;
    std::size_t q;
    std::size_t r;
    std::array<Number, arma_state_max> phi{};                                     // phi[i] is phi_{i+1}
    std::array<Number, arma_state_max + 1> theta{};                               // theta[0] = 1
    std::array<std::array<Number, arma_state_max>, arma_state_max> covariance{};  // lower triangle

private:
    // At lag 0, 1, ...: p + q of them are needed.
    using Autocovariances = std::array<Number, 2 * arma_order_max + 1>;

    // f(x) and its derivative by x, for the unknown at `index`.
    static Number unknown(std::size_t index, double value, double derivative) {
        Number n{value};
        if constexpr (width > 0) n.slope(static_cast<Eigen::Index>(index)) = derivative;
        return n;
    }
    static Number partial(const Unknowns& x, std::size_t i) {
        const double at = std::clamp(x[i], -unknown_bound, unknown_bound);
        const double root = std::sqrt(1.0 + at * at);
        return unknown(i, at / root, at == x[i] ? 1.0 / (root * root * root) : 0.0);
    }

    Autocovariances take_ar(const Unknowns& x) {
        std::array<Number, arma_order_max + 1> variance;  // of u_t when i values before it are known
        variance[p] = 1.0;
        for (std::size_t i = p; i-- > 0;) {
            const double at = std::clamp(x[i], -unknown_bound, unknown_bound);
            variance[i] = variance[i + 1] * unknown(i, 1.0 + at * at, at == x[i] ? 2.0 * at : 0.0);
        }
        Autocovariances c{};
        c[0] = variance[0];
        for (std::size_t n = 0; n < p; ++n) {
            const Number last = partial(x, n);
            c[n + 1] = last * variance[n];
            for (std::size_t i = 0; i < n; ++i) c[n + 1] += phi[i] * c[n - i];
            add_partial(phi.data(), n, last);
        }
        for (std::size_t lag = p + 1; lag <= p + q; ++lag) {
            for (std::size_t i = 0; i < p; ++i) c[lag] += phi[i] * c[lag - 1 - i];
        }
        return c;
    }

    void take_ma(const Unknowns& x) {
        theta[0] = 1.0;
        for (std::size_t i = 0; i < q; ++i) add_partial(theta.data() + 1, i, partial(x, p + i));
        for (std::size_t i = 1; i <= q; ++i) theta[i] = Number{} - theta[i];
    }

    // Those of w, up to lag p, from those of u.
    Autocovariances autocovariances_of(const Autocovariances& u) const {
        if (q == 0) return u;
        Autocovariances w{};
        for (std::size_t shift = 0; shift <= q; ++shift) {
            Number weight;
            for (std::size_t i = 0; i + shift <= q; ++i) weight += theta[i] * theta[i + shift];
            for (std::size_t lag = 0; lag <= p; ++lag) {
                const Number& before = u[lag > shift ? lag - shift : shift - lag];
                w[lag] += weight * (shift == 0 ? before : before + u[lag + shift]);
            }
        }
        return w;
    }

    void take_covariance(const Autocovariances& gamma) {
        std::array<Number, arma_order_max + 1> psi{};
        for (std::size_t j = 0; j <= q; ++j) {
            psi[j] = theta[j];
            for (std::size_t i = 0; i < std::min(j, p); ++i) psi[j] += phi[i] * psi[j - 1 - i];
        }
        covariance[0][0] = gamma[0];
        for (std::size_t j = 1; j < r; ++j) {
            Number& entry = covariance[j][0];
            for (std::size_t m = j + 1; m <= p; ++m) entry += phi[m - 1] * gamma[m - j];
            for (std::size_t m = j; m <= q; ++m) entry += theta[m] * psi[m - j];
        }
        for (std::size_t i = r - 1; i > 0; --i) {
            for (std::size_t j = i; j > 0; --j) {
                Number& entry = covariance[i][j];
                entry = phi[i] * phi[j] * covariance[0][0] + theta[i] * theta[j];
                if (j + 1 < r) entry += phi[i] * covariance[j + 1][0];
                if (i + 1 < r) entry += phi[j] * covariance[i + 1][0] + covariance[i + 1][j + 1];
            }
        }
    }
};

}  // namespace dynaplan::forecast
