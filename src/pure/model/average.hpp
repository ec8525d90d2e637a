// The moving average of the reference: the last N values, whenever they came. Zeros are ignored until the
// first other value. Empty: 0. Adding costs O(1), amortised, and allocates nothing.
#pragma once

#include <cstdint>
#include <vector>

namespace dynaplan::model {

class CountedAverage {
public:
    explicit CountedAverage(std::int64_t window = 1);
    void add(double value) {
        if (!seen_nonzero_) {
            if (value == 0.0) return;
            seen_nonzero_ = true;
        }
        if (sum_follows_) follow(value);
        ring_[static_cast<std::size_t>(next_)] = value;
        if (++next_ == static_cast<std::int64_t>(ring_.size())) next_ = 0;
        if (length_ < static_cast<std::int64_t>(ring_.size())) ++length_;
    }
    [[nodiscard]] double value() const {
        if (length_ == 0) return 0.0;
        if (!sum_follows_) sum_afresh();
        unasked_ = 0;
        const double total = sum_ + error_ + (nonfinite_ > 0 ? nonfinite_sum() : 0.0);
        return total / static_cast<double>(length_);
    }
    [[nodiscard]] std::int64_t length() const { return length_; }

    template <class Archive>
    void archive(Archive& a) {
        a(ring_, next_, length_, seen_nonzero_, sum_follows_, unasked_, sum_, error_, nonfinite_);
    }

private:
    void follow(double value);
    [[nodiscard]] double nonfinite_sum() const;
    void sum_afresh() const;

    std::vector<double> ring_;
    std::int64_t next_ = 0;
    std::int64_t length_ = 0;
    bool seen_nonzero_ = false;
    // The sum follows every value while somebody asks for it; when a whole window has come unasked it is left
    // behind, and the next question sums afresh.
    mutable bool sum_follows_ = true;
    mutable std::int64_t unasked_ = 0;  // values since the sum was last asked for
    mutable double sum_ =
        0.0;  // of the finite values, with its rounding error beside it: removal leaves no drift
    mutable double error_ = 0.0;
    mutable std::int64_t nonfinite_ = 0;
};

}  // namespace dynaplan::model
