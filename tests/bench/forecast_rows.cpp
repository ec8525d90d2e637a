// Forecasts of traffic: what the fits take that a predictor makes, and what it costs to ask it again. Each
// pass takes another series, so that median and largest tell of the series, too.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "bench/row.hpp"
#include "bench/samples.hpp"
#include "forecast/arima/arima.hpp"
#include "forecast/prophet/prophet.hpp"

namespace dynaplan::bench {

namespace {

constexpr ForecastBound bound = ForecastBound::zero;

// Requests per window: a level that wanders and returns, with noise that lasts one window longer. The kinds
// differ in how far each reaches.
std::vector<double> requests(std::uint64_t seed, int count) {
    Draws draws{seed};
    const double memory = 0.2 + 0.15 * static_cast<double>(seed % 5);
    const double echo = 0.4 * static_cast<double>(seed % 3) - 0.4;
    std::vector<double> values;
    double level = 0.0;
    double before = 0.0;
    for (int i = 0; i < count; ++i) {
        double noise = -6.0;
        for (int j = 0; j < 12; ++j) noise += draws.next();
        level = memory * level + noise + echo * before;
        before = noise;
        values.push_back(std::max(0.0, 1000.0 + 80.0 * level));
    }
    return values;
}

std::unique_ptr<forecast::Arima> arima_with(const std::vector<double>& values) {
    forecast::ArimaConfig config;
    config.studies = forecast::Studies::apart;
    auto arima = std::make_unique<forecast::Arima>(config, bound);
    for (const double value : values) arima->add(value);
    return arima;
}

std::function<Pass()> first_fit(bool) {
    return [seed = std::uint64_t{0}]() mutable {
        const auto arima = arima_with(requests(++seed, 100));
        return Pass{seconds_taken([&] { arima->study(); }), std::nullopt};
    };
}

std::function<Pass()> next_fit(bool) {
    return [seed = std::uint64_t{0}]() mutable {
        constexpr int terms_most = 3;
        for (;;) {
            const auto arima = arima_with(requests(++seed, 100));
            arima->study();
            if (!arima->model()) continue;
            const auto& order = arima->model()->fit.order;
            if (order.ar + order.ma == 0 || order.ar + order.ma > terms_most) continue;
            arima->add(1050.0);
            return Pass{seconds_taken([&] { keep(arima->predict()); }), std::nullopt};
        }
    };
}

// Hours, so that 50 values span the two days from which on daily waves are fitted.
std::unique_ptr<forecast::Prophet> prophet_with_days(std::uint64_t seed) {
    const forecast::ProphetConfig config{.window = 50, .step = Seconds{3600.0}};
    auto prophet = std::make_unique<forecast::Prophet>(config, bound);
    for (const double value : requests(seed, 50)) prophet->add(value);
    return prophet;
}

std::function<Pass()> prophet_fit(bool) {
    return [seed = std::uint64_t{0}]() mutable {
        const auto prophet = prophet_with_days(++seed);
        return Pass{seconds_taken([&] { keep(prophet->predict()); }), std::nullopt};
    };
}

std::function<Pass()> asked_again(bool quick) {
    std::shared_ptr<forecast::Prophet> prophet = prophet_with_days(1);
    const std::int64_t n = quick ? 10 : 100'000;
    return [prophet, n] {
        return counted_pass(n, [&] {
            for (std::int64_t i = 0; i < n; ++i) keep(prophet->predict());
        });
    };
}

}  // namespace

void add_forecast_rows(std::vector<Row>& rows) {
    constexpr int series = 100;
    const auto row = [&rows](const char* name, double target, auto prepare, int passes) {
        rows.push_back({name, Unit::time, std::nullopt, target, std::move(prepare), passes});
    };
    row("arima: first fit of 100 values, orders searched", 3e-3, first_fit, series);
    row("arima: one more value, up to 3 terms", 100e-6, next_fit, series);
    row("prophet: 50 values, with daily waves", 1e-3, prophet_fit, series);
    row("prophet: asked again without a new value", 1e-6, asked_again, 10);
}

}  // namespace dynaplan::bench
