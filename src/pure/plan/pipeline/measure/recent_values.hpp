// The distribution of a positive quantity over about the last 10 minutes, in constant space.
#pragma once

#include <array>
#include <cstddef>
#include <optional>

#include "core/evidence.hpp"

namespace dynaplan::plan::pipeline {

class RecentValues {
public:
    void add(double value, double count);
    // In milliseconds. Like Prometheus, this assumes that a bucket's observations are evenly spread over it.
    void add(const LatencyHistogram&);
    void age(double seconds);

    [[nodiscard]] double count_above(double value) const;
    // The value below which `share` of the values lie. Empty while there are too few.
    [[nodiscard]] std::optional<double> quantile(double share) const;

    template <class Archive>
    void archive(Archive& a) {
        a(counts_);
    }

private:
    static constexpr std::size_t bins = 120;  // each 12% wider than the last, from 1 to a million
    void spread(double low, double high, double count);
    [[nodiscard]] static double position_of(double value);

    std::array<double, bins> counts_{};
};

}  // namespace dynaplan::plan::pipeline
