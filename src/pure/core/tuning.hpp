// How the default policy scales a role, and what that would have achieved on the load of the last days.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/units.hpp"

namespace dynaplan {

// `period` adds a period that has been found in the load, and `trend` a steady rise as well. The last two
// take the rises of the calendar in place of a period of hours.
enum class ForecastKind : std::uint8_t { level, period, trend, yesterday, last_week };
inline constexpr std::size_t forecast_kinds = static_cast<std::size_t>(ForecastKind::last_week) + 1;
std::string_view to_string(ForecastKind);

// How far back an operator can take a period out of a tuning, and how long that period can be.
inline constexpr double longest_forgotten_s = 7.0 * 86'400.0;

// Spare replicas for losses that recur.
struct LossReserve {
    Replicas replicas{};
    std::int64_t losses = 0;  // that came
    Seconds within{0.0};      // this time
};

struct Tuning {
    ForecastKind forecast = ForecastKind::trend;
    double margin = 0.0;  // as a share of the forecast
    Seconds window{0.0};  // for which the highest need is kept
    Replicas minimum{};

    // The backtest of these four.
    Seconds tested{0.0};      // older load counts less, so this approaches 3 days
    double attainment = 1.0;  // 0..1, without the misses that replicas do not prevent
    double replicas = 0.0;    // the mean
    bool reaches_setting = true;
    std::optional<double> replicas_to_reach{};  // otherwise, the mean of the cheapest candidate that does

    // Set while bursts call for the minimum or for a wide margin.
    std::optional<Seconds> since_burst{};
    std::optional<Seconds> reserve_lasts{};  // at most, unless another burst comes
    std::optional<Seconds> left_out_for{};   // the rest of a period from which the tuning learns nothing

    // What the measured attainment has changed. Each is set only if it matters.
    std::optional<double> load_factor{};        // on the load of the backtest; the margin includes it
    std::optional<double> headroom_relief{};    // the share of the headroom that is given up
    std::optional<LossReserve> loss_reserve{};  // not stored

    template <class Archive>
    void archive(Archive& a) {
        a(forecast, margin, window, minimum, tested, attainment, replicas, reaches_setting,
          replicas_to_reach);
        a.added(since_burst, reserve_lasts, load_factor, headroom_relief);
    }
};

}  // namespace dynaplan
