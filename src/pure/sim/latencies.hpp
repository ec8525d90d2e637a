// Quantiles of any number of latencies in bounded memory. They are exact for a short list, and within 0.05%
// for a longer one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::sim {

class Latencies {
public:
    static constexpr std::size_t exact_most = 65'536;

    void add(Millis);
    [[nodiscard]] std::int64_t count() const { return count_; }
    // As sim::quantile.
    [[nodiscard]] Millis quantile(double part) const;

private:
    std::int64_t count_ = 0;
    std::vector<double> exact_;
    std::vector<std::int64_t> bins_;  // they replace `exact_`; the first is for values near 0
};

}  // namespace dynaplan::sim
