#include "forecast/arima/arima_series.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>

#include "core/assert.hpp"

namespace dynaplan::forecast {
namespace {

// Each value minus the one before it.
void difference(std::vector<double>& values) {
    for (std::size_t i = 0; i + 1 < values.size(); ++i) values[i] = values[i + 1] - values[i];
    values.pop_back();
}

}  // namespace

ArimaSeries::ArimaSeries(std::span<const double> history, const Differencing& how)
    : how_{how}, values_(history.begin(), history.end()) {
    const auto d = static_cast<std::size_t>(how.d);
    DYNAPLAN_ASSERT(d <= last_.size() && history.size() > d);
    if (how.log1p) {
        for (double& value : values_) value = std::log1p(value);
    }
    std::frexp(*std::max_element(values_.begin(), values_.end()), &exponent_);
    for (double& value : values_) value = inside(value);
    for (std::size_t i = 0; i < d; ++i) {
        last_.at(i) = values_.back();
        difference(values_);
    }
}

bool ArimaSeries::constant() const {
    constexpr double rounding = 1e-14;  // of differences between numbers up to 1
    const auto [least, most] = std::minmax_element(values_.begin(), values_.end());
    return *most - *least <= rounding;
}

double ArimaSeries::log_unit() const { return exponent_ * std::numbers::ln2; }
double ArimaSeries::outside(double value) const { return std::ldexp(value, exponent_); }
double ArimaSeries::inside(double value) const { return std::ldexp(value, -exponent_); }

void ArimaSeries::restore(std::span<double> ahead) const {
    for (auto i = static_cast<std::size_t>(how_.d); i-- > 0;) {
        double sum = last_.at(i);
        for (double& value : ahead) value = sum += value;
    }
    for (double& value : ahead) {
        value = outside(value);
        if (how_.log1p) value = std::expm1(value);
    }
}

}  // namespace dynaplan::forecast
