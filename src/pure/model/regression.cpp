#include "model/regression.hpp"

#include <cmath>

namespace dynaplan::model {

namespace {

// A coefficient of the decode model's request count is relaxed: so close to zero it is kept, beyond that set
// to zero.
constexpr double relaxed_tolerance = 1e-6;

// Written member by member into its place: a copy of what was just written would be waited for.
void take(const Solution& s, Fit& fit) {
    fit.state = FitState::accepted;
    fit.coefficient_0 = s.coefficient_0;
    fit.coefficient_1 = s.coefficient_1;
    fit.intercept = s.intercept;
    fit.rank = s.rank;
}

// The reference: ordinary least squares, and one negative coefficient rejects all (save the relaxed one).
void fit_or_reject(const Moments& m, ModelKind kind, Fit& fit) {
    take(least_squares(m, features_of(kind)), fit);
    if (fit.coefficient_1 < 0) fit.state = FitState::rejected;
    if (fit.coefficient_0 < 0) {
        if (kind != ModelKind::decode) {
            fit.state = FitState::rejected;
        } else if (fit.coefficient_0 < -relaxed_tolerance) {
            fit.coefficient_0 = 0.0;
        }
    }
}

}  // namespace

Regression::Regression(const ModelSettings& s)
    : kind_{s.kind},
      min_observations_{s.min_observations},
      store_{StoreSettings{features_of(s.kind), s.window, s.buckets}} {}

void Regression::add(std::int64_t x0, std::int64_t x1, double wall) {
    store_.add(x0, x1, wall);
    stale_ = true;
}

void Regression::refit(Fit& fit) const {
    if (!sufficient() || store_.size() == 0) {
        fit = Fit{};
        return;
    }
    const Moments m = store_.moments();
    if (!m.finite) {
        fit = Fit{};
        fit.state = FitState::not_finite;
        return;
    }
    fit_or_reject(m, kind_, fit);
}

std::optional<double> Regression::residual() const {
    const Fit& line = fit();
    if (!line.accepted()) return std::nullopt;
    double sum = 0.0;
    store_.each_by_bucket([&](std::uint32_t, const SampleStore::Sample& s) {
        const double expected = line(static_cast<double>(s.x[0]), static_cast<double>(s.x[1]));
        sum += std::abs(s.wall - expected) / s.wall;
    });
    return sum / static_cast<double>(store_.size());
}

}  // namespace dynaplan::model
