// Seeded series for the tests of the ARIMA predictor.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace dynaplan::forecast {
// series.hpp defines another class Noise, and the linker must not merge the two.
inline namespace simulated_series {

class Noise {
public:
    explicit Noise(std::uint64_t seed) : x_{seed * 977 + 13} {
        for (int i = 0; i < 10; ++i) uniform();
    }
    // In [0, 1).
    double uniform() {
        x_ = x_ * 6364136223846793005U + 1442695040888963407U;
        return static_cast<double>(x_ >> 33U) / 2147483648.0;
    }
    // Nearly normal, mean 0, variance 1: twelve uniform ones.
    double normal() {
        double sum = -6.0;
        for (int i = 0; i < 12; ++i) sum += uniform();
        return sum;
    }

private:
    std::uint64_t x_;
};

// w_t = phi w_{t-1} + e_t + theta e_{t-1}, begun long before the first value.
inline std::vector<double> simulated_arma(std::uint64_t seed, std::size_t count, double phi, double theta) {
    constexpr std::size_t lead = 200;
    Noise noise{seed};
    std::vector<double> w;
    double before = 0.0;
    double e_before = 0.0;
    for (std::size_t t = 0; t < lead + count; ++t) {
        const double e = noise.normal();
        before = phi * before + e + theta * e_before;
        e_before = e;
        if (t >= lead) w.push_back(before);
    }
    return w;
}

// As traffic looks: about `level`, never below 0. With `walk` the values are changes of the level.
inline std::vector<double> traffic_like(std::vector<double> w, double level, double scale,
                                        bool walk = false) {
    double sum = 0.0;
    for (double& value : w) {
        sum = walk ? sum + value : value;
        value = std::max(0.0, level + scale * sum);
    }
    return w;
}

}  // namespace simulated_series
}  // namespace dynaplan::forecast
