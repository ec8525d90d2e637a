// How often a series has to be differenced before its level stands still: the test of Kwiatkowski, Phillips,
// Schmidt and Shin (1992) for a constant level, repeated while it says no.
#pragma once

#include <cstdint>
#include <span>

namespace dynaplan::forecast {

// How many lags the long-run variance takes in for n values: trunc(3 sqrt(n) / 13) or trunc(4 (n /
// 100)^(1/4)).
enum class KpssLags : std::uint8_t { square_root, fourth_root };
std::size_t kpss_lags(KpssLags, std::size_t n);

// The sum of the squared partial sums of the series about its mean, over n^2 and the long-run variance, which
// weights the autocovariances as Bartlett does: 1 - i / (lags + 1). 0 for a series without variation.
double kpss_statistic(std::span<const double> series, std::size_t lags);

// Above this the level moves, at a significance of 5 %.
inline constexpr double kpss_critical = 0.463;

}  // namespace dynaplan::forecast
