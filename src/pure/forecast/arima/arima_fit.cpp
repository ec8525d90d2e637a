#include "forecast/arima/arima_fit.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

namespace dynaplan::forecast {
namespace {

constexpr double infinity = std::numeric_limits<double>::infinity();

// -log L / m over the unknowns of one order.
Landscape surface_of(ArmaLikelihood& likelihood, const ArmaOrder& order) {
    return [&likelihood, &order](const Unknowns& x) { return likelihood.score(order, x).height; };
}

double mean_of(std::span<const double> series) {
    return std::accumulate(series.begin(), series.end(), 0.0) / static_cast<double>(series.size());
}

// Takes the place where a descent ended over into the fit.
void take(ArmaFit& fit, const Descent& d, ArmaLikelihood& likelihood, const ArimaSeries& series) {
    const ArmaScore score = likelihood.score(fit.order, d.place);
    const auto m = static_cast<double>(series.values().size());
    fit.unknowns = d.place;
    fit.curvature = d.curvature;
    fit.mean = series.outside(score.mean);
    fit.deviation = series.outside(std::sqrt(score.variance));
    fit.log_likelihood = -m * (score.height.value + series.log_unit());
}

// The place that a start leads to. Nothing when it leads to where a root is much nearer to 1 than allowed,
// from where a descent does not come back, or when it is still on its way after so many steps: then it is on
// the way there, and a place between is no peak.
std::optional<Descent> descend_from(const Unknowns& start, const ArmaOrder& order, ArmaLikelihood& likelihood,
                                    double root_modulus_least) {
    constexpr std::size_t steps_between_looks = 5;
    constexpr std::size_t looks_most = 20;
    const double modulus_lost = 1.0 + 0.2 * (root_modulus_least - 1.0);
    Descent d{.unknowns = order.p() + order.q(), .place = start};
    for (std::size_t look = 0; look < looks_most && !d.arrived; ++look) {
        descend(surface_of(likelihood, order), d, steps_between_looks);
        if (!roots_beyond(order, coefficients_of(order, d.place), modulus_lost)) return std::nullopt;
    }
    if (!d.arrived) return std::nullopt;
    return d;
}

}  // namespace

ArmaFitter::ArmaFitter(const ArimaSeries& series, double root_modulus_least)
    : series_{series},
      root_modulus_least_{root_modulus_least},
      likelihood_{series.values()},
      about_mean_{series.values(), mean_of(series.values())},
      about_zero_{series.values(), 0.0} {}

std::optional<ArmaFit> ArmaFitter::fit(const ArmaOrder& order, const ArmaFit* near, std::size_t scattered) {
    std::vector<Unknowns> starts{(order.constant ? about_mean_ : about_zero_).start(order)};
    if (order.p() + order.q() > 0) {
        starts.push_back({});
        if (near) starts.push_back(start_from(near->order, near->unknowns, order));
        for (std::size_t i = 0; i < scattered; ++i) starts.push_back(scattered_start(order, i));
    }
    std::optional<Descent> best;
    for (const Unknowns& start : starts) {
        const auto d = descend_from(start, order, likelihood_, root_modulus_least_);
        if (!d || !(d->height.value < (best ? best->height.value : infinity))) continue;
        if (roots_beyond(order, coefficients_of(order, d->place), root_modulus_least_)) best = d;
    }
    if (!best) return std::nullopt;
    ArmaFit fit{.order = order};
    take(fit, *best, likelihood_, series_);
    return fit;
}

bool refit(ArmaFit& fit, const ArimaSeries& series, std::size_t steps) {
    ArmaLikelihood likelihood{series.values()};
    Descent d{.unknowns = fit.order.p() + fit.order.q(), .place = fit.unknowns, .curvature = fit.curvature};
    descend(surface_of(likelihood, fit.order), d, steps);
    if (!std::isfinite(d.height.value)) return false;
    take(fit, d, likelihood, series);
    return true;
}

void forecast_ahead(const ArmaFit& fit, const ArimaSeries& series, std::span<double> ahead) {
    ArmaLikelihood likelihood{series.values()};
    likelihood.predict(fit.order, fit.unknowns, series.inside(fit.mean), ahead);
    series.restore(ahead);
}

}  // namespace dynaplan::forecast
