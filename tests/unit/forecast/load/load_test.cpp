#include <cmath>
#include <random>

#include <doctest/doctest.h>

#include "forecast/load/load_series.hpp"
#include "forecast/load/patterns.hpp"

namespace load_test {

using namespace dynaplan::forecast;

namespace {

// Uniform between -0.5 and 0.5.
double noise(std::mt19937& random) { return static_cast<double>(random() % 1001) / 1000.0 - 0.5; }

}  // namespace

TEST_CASE("load series: noise is averaged, and a jump is followed at once but not extrapolated") {
    std::mt19937 random{1};
    LoadSeries series{5.0};
    for (int i = 0; i < 200; ++i) series.add(5.0 + noise(random));
    CHECK(std::abs(series.ahead(300.0) - 5.0) < 0.2);
    for (int i = 0; i < 200; ++i) {
        series.add(20.0 + noise(random));
        CHECK(series.level() > 19.0);
        CHECK(series.ahead(300.0) < 24.0);
    }
}

TEST_CASE("load series: a steady rise is extrapolated") {
    std::mt19937 random{2};
    LoadSeries series{5.0};
    for (int i = 0; i <= 100; ++i) series.add(5.0 + 0.1 * i + noise(random));
    CHECK(std::abs(series.ahead(200.0) - 19.0) < 1.5);
}

TEST_CASE("recurrence: the third burst is expected, and is forgotten when bursts stop") {
    std::mt19937 random{3};
    Recurrence recurrence{20.0};
    for (int t = 0; t < 2600; t += 5)
        recurrence.add((t % 1000 >= 700 && t % 1000 < 850 ? 9.0 : 2.0) + noise(random), 5.0);
    CHECK(recurrence.peak_ahead(40.0).value_or(9.0) < 3.0);
    CHECK(recurrence.peak_ahead(130.0).value_or(0.0) > 8.0);
    for (int t = 0; t < 1000; t += 5) recurrence.add(2.0 + noise(random), 5.0);
    CHECK_FALSE(recurrence.peak_ahead(130.0));
}

TEST_CASE("recurrence: the start of a working day is expected") {
    std::mt19937 random{4};
    Recurrence recurrence{300.0};
    for (int minute = 0; minute < (48 + 9) * 60 - 4; ++minute) {
        const int hour = minute / 60 % 24;
        recurrence.add((hour >= 9 && hour < 18 ? 12.0 : 3.0) + noise(random), 60.0);
    }
    CHECK(recurrence.peak_ahead(300.0).value_or(0.0) > 11.0);
}

TEST_CASE("recurrence: noise, a ramp and a step have no period") {
    std::mt19937 random{5};
    for (int shape = 0; shape < 3; ++shape) {
        Recurrence recurrence{20.0};
        bool found = false;
        for (int t = 0; t < 7200; t += 5) {
            recurrence.add(
                1.0 + noise(random) + (shape == 1 ? t / 500.0 : 0.0) + (shape == 2 && t > 2000 ? 8.0 : 0.0),
                5.0);
            found = found || recurrence.peak_ahead(100.0);
        }
        CHECK_FALSE(found);
    }
}

TEST_CASE("patterns: a Monday is expected from last week, and a Saturday only from yesterday") {
    Patterns patterns;
    auto next = [&patterns, minute = 0](int day, int minute_of_day) mutable {
        for (; minute < day * 1440 + minute_of_day; ++minute) {
            const int hour = minute / 60 % 24;
            const double load = minute / 1440 % 7 < 5 && hour >= 9 && hour < 18 ? 12.0 : 3.0;
            patterns.add(load, load, 60.0);
        }
        return patterns.forecasts(3.0, 3.0, 300.0);
    };
    CHECK(next(1, 8 * 60)[dynaplan::ForecastKind::yesterday] == 3.0);
    CHECK(next(1, 9 * 60 - 4)[dynaplan::ForecastKind::last_week] == 12.0);
    const Forecasts monday = next(7, 9 * 60 - 4);
    CHECK(monday[dynaplan::ForecastKind::yesterday] == 3.0);
    CHECK(monday[dynaplan::ForecastKind::last_week] == 12.0);
    next(12, 9 * 60 - 4);
    CHECK(patterns.calendar.ahead(1, 3.0, 300.0) == 12.0);
    CHECK(patterns.calendar.ahead(7, 3.0, 300.0) == 3.0);
}

TEST_CASE("patterns: one holiday hides neither the next mornings nor the same morning a week later") {
    Patterns patterns;
    int minute = 0;
    for (const int day : {3, 4, 9}) {
        for (; minute < day * 1440 + 9 * 60 - 4; ++minute) {
            const int hour = minute / 60 % 24;
            const bool works = minute / 1440 % 7 < 5 && minute / 1440 != 2;
            const double load = works && hour >= 9 && hour < 18 ? 12.0 : 3.0;
            patterns.add(load, load, 60.0);
        }
        const Forecasts forecasts = patterns.forecasts(3.0, 3.0, 300.0);
        for (std::size_t kind = 1; kind < forecasts.loads.size(); ++kind)
            CHECK(forecasts.loads.at(kind) >= 12.0);
    }
}

TEST_CASE("calendar: a rise that has already come is not added again, and a gap keeps the time of day") {
    Calendar calendar;
    calendar.add(2.0, 3600.0);
    calendar.add(2.0, 150.0);
    calendar.add(8.0, 3600.0);
    calendar.add(2.0, 86'400.0 - 3600.0 - 200.0);
    CHECK(calendar.ahead(1, 2.0, 300.0) == 8.0);
    CHECK(calendar.ahead(1, 7.5, 300.0) == 7.5);
    CHECK_FALSE(calendar.ahead(7, 2.0, 300.0));
}

}  // namespace load_test
