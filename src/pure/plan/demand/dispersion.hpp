// How unevenly something comes that comes with requests: the variance of its amount in a step over the mean,
// in units of what one request brings. 1 where requests come independently and all bring the same.
//
// By the differences of neighbouring steps, half of whose square is the variance without the trend. A jump of
// the load is no unevenness: what it adds is bounded, and forgotten within some thirty steps.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/units.hpp"

namespace dynaplan::plan {

class Dispersion {
public:
    static constexpr double most = 50.0;

    // `rate`: a second, over a step. `of_request`: what one request brings on average, above 0.
    void add(double rate, double of_request, Seconds step) {
        ++steps_;
        if (last_ && rate + *last_ > 0.0) {
            const double mean = (rate + *last_) / 2.0;
            const double difference = rate - *last_;
            const double found = difference * difference / 2.0 * step.count() / mean / of_request;
            value_ += (std::min(found, most) - value_) / static_cast<double>(std::min(steps_, remembered));
        }
        last_ = rate;
    }
    [[nodiscard]] double value() const { return value_ > 1.0 ? value_ : 1.0; }

    template <class Archive>
    void archive(Archive& a) {
        a(steps_, last_, value_);
    }

private:
    static constexpr std::int64_t remembered = 30;
    std::int64_t steps_ = 0;
    std::optional<double> last_;
    double value_ = 1.0;
};

}  // namespace dynaplan::plan
