// Where the search for the best coefficients of an ARMA model begins. The likelihood of the higher orders
// often has several peaks, so one start is not enough.
#pragma once

#include <array>
#include <span>

#include "forecast/arima/arima_parameters.hpp"

namespace dynaplan::forecast {

// The regression of Hannan and Rissanen (1982): the residuals of a long autoregression stand for the e_t,
// which nobody knows, then w_t is regressed on its own past and on theirs. The sums that the orders share are
// taken once.
class RegressionStarts {
public:
    RegressionStarts(std::span<const double> series, double mean);
    [[nodiscard]] Unknowns start(const ArmaOrder&) const;

private:
    // w_t, then w_{t-1} ... w_{t-5}, then e_{t-1} ... e_{t-5}.
    static constexpr std::size_t columns = 1 + 2 * arma_order_max;
    std::array<std::array<double, columns>, columns> products_{};  // lower triangle
};

// The same model as one of another order: what it has more starts at 0, what it has less is lost.
Unknowns start_from(const ArmaOrder& from, const Unknowns&, const ArmaOrder& to);

// A point of a fixed sequence that fills the middle of the region evenly.
Unknowns scattered_start(const ArmaOrder&, std::size_t index);

}  // namespace dynaplan::forecast
