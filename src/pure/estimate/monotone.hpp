// The closest values that never fall, by weighted least squares (pooling of adjacent violators).
#pragma once

#include <cmath>
#include <cstddef>
#include <vector>

namespace dynaplan::estimate {

struct Weighted {
    double value = 0.0;
    double weight = 0.0;

    void add(double other, double other_weight) {
        weight += other_weight;
        if (weight > 0.0) value = std::lerp(value, other, other_weight / weight);
    }
};

[[nodiscard]] inline std::vector<double> rising_fit(const std::vector<Weighted>& points) {
    std::vector<std::pair<Weighted, std::size_t>> pools;  // with the index after their last point
    for (std::size_t i = 0; i < points.size(); ++i) {
        Weighted pool = points[i];
        for (; !pools.empty() && pools.back().first.value > pool.value; pools.pop_back())
            pool.add(pools.back().first.value, pools.back().first.weight);
        pools.emplace_back(pool, i + 1);
    }
    std::vector<double> values;
    for (const auto& [pool, end] : pools) values.resize(end, pool.value);
    return values;
}

}  // namespace dynaplan::estimate
