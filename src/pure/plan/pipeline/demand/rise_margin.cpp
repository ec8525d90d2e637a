#include "plan/pipeline/demand/rise_margin.hpp"

#include "plan/pipeline/measure/selection.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double min_series_s = 60.0;      // a shorter series gives no forecast worth scoring
constexpr double error_window_s = 1800.0;  // errors are remembered this long
constexpr double error_quantile = 0.8;     // without forecast_quantile; rarer rises are not worth their GPUs
constexpr double max_rise_share = 4.0;     // of the forecast; a start from nothing has no finite share

template <class T>
void keep_last(std::vector<T>& values, std::size_t count) {
    if (values.size() > count)
        values.erase(values.begin(), values.end() - static_cast<std::ptrdiff_t>(count));
}

using Rise = std::pair<double, double>;  // a share of the forecast, and its weight

// The largest rise that, together with the larger ones, weighs more than `allowed`; 0 if there is none. The
// result does not depend on `guess`, but a good one saves sorting the smaller rises.
double quantile_of(std::span<Rise> rises, double allowed, double guess) {
    const std::size_t large = move_to_front(rises, [=](const Rise& r) { return r.first >= guess; });
    for (const std::span<Rise> part : {rises.first(large), rises.subspan(large)}) {
        std::ranges::sort(part, std::greater{});
        for (const auto& [rise, weight] : part) {
            if ((allowed -= weight) < 0.0) return rise;
        }
    }
    return 0.0;
}

}  // namespace

void RiseMargin::score(const LoadSeries& series, double next_forecast, double horizon_s, bool retrying,
                       const RoleTick& tick, const PlannerConfig& config) {
    if (series.size() < series.steps_in(min_series_s)) return;
    const std::size_t lead = series.steps_in(std::min(horizon_s, error_window_s));
    const std::size_t window = series.steps_in(error_window_s);
    keep_last(forecasts, lead);
    double load = series.mean(series.steps_in(swing_window_s));
    if (retrying && !errors.empty()) load = std::min(load, errors.back().second);
    if (forecasts.size() == lead) errors.emplace_back(load - forecasts.front(), load);
    forecasts.push_back(next_forecast);
    keep_last(errors, window);
    // Errors are weighted by the load, because that is when requests are affected. The part of the window
    // that has not been seen yet counts as free of errors.
    const double tail =
        1.0 - config.forecast_quantile.value_or(std::min(0.5 + tick.caution * (error_quantile - 0.5), 1.0));
    double total = 0.0;
    double highest = 0.0;
    std::vector<Rise> rises(errors.size());
    std::size_t count = 0;
    for (const auto& [error, actual] : errors) {
        const double forecast = actual - error;
        const double rise = std::min(ratio(error, forecast, HUGE_VAL), max_rise_share);
        const double weight = std::min(actual, (1.0 + rise) * forecast);
        total += weight;
        highest = std::max(highest, actual);
        rises[count] = {rise, weight};
        count += error > 0.0 ? 1 : 0;
    }
    rises.resize(count);
    peak = highest;
    const double seen = static_cast<double>(errors.size());
    const double allowed =
        tail * (total + std::max(series.level(), ratio(total, seen)) * (static_cast<double>(window) - seen));
    share = quantile_of(rises, allowed, share);
}

void RiseMargin::scale(double factor) {
    for (double& load : forecasts) load *= factor;
    for (auto& error : errors) error = {error.first * factor, error.second * factor};
    peak *= factor;
}

}  // namespace dynaplan::plan::pipeline
