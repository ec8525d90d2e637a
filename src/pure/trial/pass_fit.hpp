// Pass times of an engine out of the reports of a real one: least squares of what a pass costs by itself, for
// each prompt token, each answer and each token of their context, none of them below 0. Constant memory.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "core/fpm.hpp"
#include "core/pass_totals.hpp"
#include "sim/pass_time.hpp"

namespace dynaplan::trial {

class PassFit {
public:
    static constexpr std::int64_t passes_least = 50;

    // Reports without a duration tell nothing.
    void add(const ForwardPass&);
    // The mean of several passes. Its error counts relative to its duration.
    void add_mean(const PassTotals&);
    [[nodiscard]] std::int64_t passes() const { return passes_; }
    // Empty with fewer than passes_least.
    [[nodiscard]] std::optional<sim::AffineTime> solve() const;

private:
    static constexpr std::size_t features = 4;  // 1, prompt tokens, answers, context tokens
    void add(const std::array<double, features>& x, double time);

    std::array<std::array<double, features>, features> products_{};
    std::array<double, features> with_time_{};
    double time_squares_ = 0.0;
    std::int64_t passes_ = 0;
};

}  // namespace dynaplan::trial
