#include "forecast/arima/arima_likelihood.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>

#include "forecast/arima/arima_state.hpp"

namespace dynaplan::forecast {
namespace {

using Step = ArmaLikelihood::Step;
using Triangle = std::array<std::array<double, arma_state_max>, arma_state_max>;  // of a symmetric matrix

// The numbers of a model; also the derivatives of a result by each of them.
struct Model {
    std::array<double, arma_state_max> phi{};    // phi_1, phi_2, ...
    std::array<double, arma_state_max> theta{};  // theta_0 = 1, theta_1, ...
    Triangle covariance{};                       // of the state before the first value
};

template <int width>
Model values_of(const ArmaState<width>& state) {
    Model m;
    for (std::size_t i = 0; i < state.r; ++i) {
        m.phi[i] = state.phi[i].value;
        m.theta[i] = state.theta[i].value;
        for (std::size_t j = 0; j <= i; ++j) m.covariance[i][j] = state.covariance[i][j].value;
    }
    return m;
}

// From the derivatives by the model's numbers to those by the unknowns.
template <int width>
Unknowns gradient_of(const ArmaState<width>& state, const Model& by) {
    typename Dual<width>::Slope sum = Dual<width>::Slope::Zero();
    for (std::size_t i = 0; i < state.r; ++i) {
        sum += by.phi[i] * state.phi[i].slope + by.theta[i] * state.theta[i].slope;
        for (std::size_t j = 0; j <= i; ++j) sum += by.covariance[i][j] * state.covariance[i][j].slope;
    }
    Unknowns gradient{};
    for (std::size_t i = 0; i < width; ++i) gradient[i] = sum(static_cast<Eigen::Index>(i));
    return gradient;
}

// What a pass forwards adds up, and where it ends.
struct Totals {
    double data_data = 0.0;  // products of innovations over F
    double data_ones = 0.0;
    double ones_ones = 0.0;
    double log_variances = 0.0;
    std::size_t moving = 0;                          // steps before the covariance stood still
    std::array<double, arma_state_max + 1> state{};  // expected after the series
};

// Both passes, for states of r entries: loops of a length that the compiler knows are several times faster.
template <std::size_t r>
struct Passes {
    // False where rounding has eaten the model: the variance of a forecast is never below that of e.
    static bool forwards(Model m, std::span<const double> series, double mean, std::span<Step> steps,
                         Totals& totals) {
        constexpr double variance_least = 1.0 - 1e-6;
        constexpr double variances_most = 1e200;  // their product, before a logarithm is taken
        std::array<double, r + 1> a{};
        std::array<double, r + 1> b{};
        Step step;
        double inverse = 1.0;
        double variances = 1.0;
        bool moving = true;
        for (std::size_t t = 0; t < series.size(); ++t) {
            if (moving && settled(m)) {
                moving = false;
                totals.moving = t;
                inverse = step.variance = 1.0;
                for (std::size_t i = 0; i + 1 < r; ++i) step.gain[i] = m.theta[i + 1];
            }
            if (moving) {
                step.variance = m.covariance[0][0];
                if (!(step.variance > variance_least)) return false;
                inverse = 1.0 / step.variance;
                for (std::size_t i = 0; i + 1 < r; ++i) step.gain[i] = m.covariance[i + 1][0] * inverse;
                variances *= step.variance;
                if (variances > variances_most) {
                    totals.log_variances += std::log(variances);
                    variances = 1.0;
                }
                move(m, step);
            }
            const double value = series[t] - mean;
            step.data = value - a[0];
            step.ones = 1.0 - b[0];
            totals.data_data += step.data * step.data * inverse;
            totals.data_ones += step.data * step.ones * inverse;
            totals.ones_ones += step.ones * step.ones * inverse;
            for (std::size_t i = 0; i + 1 < r; ++i) {
                a[i] = m.phi[i] * value + a[i + 1] + step.gain[i] * step.data;
                b[i] = m.phi[i] + b[i + 1] + step.gain[i] * step.ones;
            }
            a[r - 1] = m.phi[r - 1] * value;
            b[r - 1] = m.phi[r - 1];
            steps[t] = step;
        }
        if (moving) totals.moving = series.size();
        totals.log_variances += std::log(variances);
        std::copy(a.begin(), a.end(), totals.state.begin());
        return true;
    }

    // The derivatives of by_squares sum(v^2 / F) + by_logs sum(log F) by the model's numbers. v is the
    // innovation of the series about `mean`, which lies `offset` above the one that the pass forwards was
    // given.
    static Model backwards(const Model& m, std::span<const double> series, double mean, double offset,
                           std::span<const Step> steps, std::size_t moving, double by_squares,
                           double by_logs) {
        Model by;  // by.covariance: by P after the step that is looked at, in the end before the first
        std::array<double, r> by_state{};
        Triangle by_products{};  // by theta_i theta_j
        for (std::size_t t = series.size(); t-- > 0;) {
            const Step& step = steps[t];
            const double value = series[t] - mean;
            const double v = step.data - offset * step.ones;
            const double share = v / step.variance;
            double by_v = 2.0 * by_squares * share;
            for (std::size_t i = 0; i + 1 < r; ++i) by_v += by_state[i] * step.gain[i];
            for (std::size_t i = 0; i < r; ++i) by.phi[i] += by_state[i] * value;
            if (t < moving) {
                const double by_variance = by_logs / step.variance - by_squares * share * share;
                move_back(by.covariance, by_products, by_state, step, share, by_variance);
            } else {
                for (std::size_t i = 0; i + 1 < r; ++i) by.theta[i + 1] += by_state[i] * v;
            }
            for (std::size_t i = r - 1; i > 0; --i) by_state[i] = by_state[i - 1];
            by_state[0] = -by_v;
        }
        for (std::size_t i = 0; i < r; ++i) {
            for (std::size_t j = 0; j <= i; ++j) {
                by.theta[i] += by_products[i][j] * m.theta[j];
                by.theta[j] += by_products[i][j] * m.theta[i];
            }
        }
        return by;
    }

private:
    static bool settled(const Model& m) {
        constexpr double near = 1e-9;
        bool all = std::abs(m.covariance[0][0] - 1.0) < near;
        for (std::size_t i = 1; i < r; ++i) all = all && std::abs(m.covariance[i][0] - m.theta[i]) < near;
        return all;
    }

    // P to P'.
    static void move(Model& m, const Step& step) {
        auto& p = m.covariance;
        for (std::size_t i = 0; i + 1 < r; ++i) {
            const double first = step.gain[i] * step.variance;
            for (std::size_t j = 0; j <= i; ++j) {
                p[i][j] = p[i + 1][j + 1] - first * step.gain[j] + m.theta[i] * m.theta[j];
            }
        }
        for (std::size_t j = 0; j < r; ++j) p[r - 1][j] = m.theta[r - 1] * m.theta[j];
    }

    // The derivatives by P' to those by P, where F by itself counts `by_variance`, and v / F is `share`.
    static void move_back(Triangle& by, Triangle& by_products, const std::array<double, r>& by_state,
                          const Step& step, double share, double by_variance) {
        std::array<double, r> by_first{};  // by P[i+1][0]
        for (std::size_t i = 0; i + 1 < r; ++i) {
            by_first[i] += by_state[i] * share;
            by_variance -= by_state[i] * share * step.gain[i];
            for (std::size_t j = 0; j <= i; ++j) {
                by_first[i] -= by[i][j] * step.gain[j];
                by_first[j] -= by[i][j] * step.gain[i];
                by_variance += by[i][j] * step.gain[i] * step.gain[j];
            }
        }
        for (std::size_t i = r; i-- > 0;) {
            for (std::size_t j = i + 1; j-- > 0;) {
                by_products[i][j] += by[i][j];
                by[i][j] = j > 0 ? by[i - 1][j - 1] : i > 0 ? by_first[i - 1] : by_variance;
            }
        }
    }
};

template <class Work>
auto with_passes(std::size_t r, const Work& work) {
    static_assert(arma_state_max == 6);
    switch (r) {
        case 1: return work(Passes<1>{});
        case 2: return work(Passes<2>{});
        case 3: return work(Passes<3>{});
        case 4: return work(Passes<4>{});
        case 5: return work(Passes<5>{});
        default: return work(Passes<6>{});
    }
}

template <int width>
ArmaScore score_of(std::span<const double> series, double average, const ArmaOrder& order, const Unknowns& x,
                   std::span<Step> steps) {
    const ArmaState<width> state{order, x};
    const Model model = values_of(state);
    return with_passes(state.r, [&](auto passes) {
        ArmaScore score;
        Totals totals;
        if (!passes.forwards(model, series, average, steps, totals)) return score;
        const auto m = static_cast<double>(series.size());
        const double offset = order.constant ? totals.data_ones / totals.ones_ones : 0.0;
        const double squares = totals.data_data - offset * totals.data_ones;
        if (!(squares > 0.0)) return score;
        score.mean = average + offset;
        score.variance = squares / m;
        score.height.value =
            0.5 * (std::log(2.0 * std::numbers::pi * score.variance) + 1.0 + totals.log_variances / m);
        score.height.gradient = gradient_of(state, passes.backwards(model, series, score.mean, offset, steps,
                                                                    totals.moving, 0.5 / squares, 0.5 / m));
        return score;
    });
}

}  // namespace

ArmaLikelihood::ArmaLikelihood(std::span<const double> series)
    : series_{series},
      average_{std::accumulate(series.begin(), series.end(), 0.0) / static_cast<double>(series.size())},
      steps_(series.size()) {}

ArmaScore ArmaLikelihood::score(const ArmaOrder& order, const Unknowns& x) {
    const double average = order.constant ? average_ : 0.0;
    switch ((order.p() + order.q() + 1) / 2) {  // derivatives in whole vectors of two
        case 0:
        case 1: return score_of<2>(series_, average, order, x, steps_);
        case 2: return score_of<4>(series_, average, order, x, steps_);
        case 3: return score_of<6>(series_, average, order, x, steps_);
        case 4: return score_of<8>(series_, average, order, x, steps_);
        default: return score_of<10>(series_, average, order, x, steps_);
    }
}

void ArmaLikelihood::predict(const ArmaOrder& order, const Unknowns& x, double mean,
                             std::span<double> ahead) {
    const ArmaState<0> state{order, x};
    const Model model = values_of(state);
    Totals totals;
    with_passes(state.r, [&](auto passes) { return passes.forwards(model, series_, mean, steps_, totals); });
    auto& a = totals.state;
    for (double& value : ahead) {
        const double next = a[0];
        value = mean + next;
        for (std::size_t i = 0; i < state.r; ++i) a[i] = model.phi[i] * next + a[i + 1];
    }
}

}  // namespace dynaplan::forecast
