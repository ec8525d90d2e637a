#include "model/average.hpp"

#include <cmath>

#include "core/assert.hpp"

namespace dynaplan::model {

namespace {

// A sum and what rounding has taken from it (Knuth's two-sum).
struct CompensatedSum {
    double total = 0.0;
    double error = 0.0;
    void add(double value) {
        const double next = total + value;
        const double added = next - total;
        error += (total - (next - added)) + (value - added);
        total = next;
    }
};

}  // namespace

CountedAverage::CountedAverage(std::int64_t window) {
    DYNAPLAN_ASSERT(window >= 1);
    ring_.resize(static_cast<std::size_t>(window));
}

// Takes the value in, and what it pushes out of the window off.
void CountedAverage::follow(double value) {
    const auto capacity = static_cast<std::int64_t>(ring_.size());
    sum_follows_ = ++unasked_ <= capacity;
    if (!sum_follows_) return;
    CompensatedSum sum{sum_, error_};  // in registers: five of these move with every report
    if (length_ == capacity) {
        const double leaving = ring_[static_cast<std::size_t>(next_)];
        if (std::isfinite(leaving)) {
            sum.add(-leaving);
        } else {
            --nonfinite_;
        }
    }
    if (std::isfinite(value)) {
        sum.add(value);
    } else {
        ++nonfinite_;
    }
    sum_ = sum.total;
    error_ = sum.error;
    if (!std::isfinite(sum_) || !std::isfinite(error_))
        sum_follows_ = false;  // overflown: to be summed afresh
}

void CountedAverage::sum_afresh() const {
    CompensatedSum sum;
    nonfinite_ = 0;
    for (std::int64_t i = 0; i < length_; ++i) {
        const double value = ring_[static_cast<std::size_t>(i)];
        if (std::isfinite(value)) {
            sum.add(value);
        } else {
            ++nonfinite_;
        }
    }
    sum_ = sum.total;
    error_ = sum.error;
    sum_follows_ = true;
}

double CountedAverage::nonfinite_sum() const {
    double total = 0.0;
    for (std::int64_t i = 0; i < length_; ++i) {
        const double value = ring_[static_cast<std::size_t>(i)];
        if (!std::isfinite(value)) total += value;
    }
    return total;
}

}  // namespace dynaplan::model
