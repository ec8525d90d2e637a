#include "forecast/prophet/lasso.hpp"

#include <Eigen/Cholesky>
#include <array>
#include <cmath>
#include <limits>

namespace dynaplan::forecast {

namespace {

constexpr Eigen::Index none = -1;

}  // namespace

Lasso::Lasso(const LassoMatrix& gram, const LassoVector& moments, Eigen::Index free)
    : gram_{gram},
      moments_{moments},
      free_{free},
      solution_{LassoVector::Zero(moments.size())},
      signs_{LassoVector::Zero(moments.size())},
      target_{LassoVector::Zero(moments.size())} {}

const LassoVector& Lasso::solve(const LassoVector& ridge, double price) {
    // Far more than is ever needed; rounding must not be able to keep it going.
    const Eigen::Index steps_most = 20 * moments_.size();
    Eigen::Index entered = none;
    for (Eigen::Index step = 0; step < steps_most; ++step) {
        solve_active(ridge, price);
        double way = 1.0;
        const Eigen::Index leaves = first_to_change_sign(way);
        if (leaves != none) {
            signs_[leaves] = 0.0;
            // What enters and would leave at once has a slope that only rounding put above its price.
            if (leaves == entered && solution_[leaves] == 0.0) break;
            solution_ += way * (target_ - solution_);
            solution_[leaves] = 0.0;
            continue;
        }
        solution_ = target_;
        entered = best_to_enter(price);
        if (entered == none) break;
    }
    return solution_;
}

void Lasso::solve_active(const LassoVector& ridge, double price) {
    std::array<Eigen::Index, lasso_columns_most> place{};
    std::size_t count = 0;
    for (Eigen::Index i = 0; i < moments_.size(); ++i) {
        if (i < free_ || signs_[i] != 0.0) place.at(count++) = i;
    }
    const auto size = static_cast<Eigen::Index>(count);
    LassoMatrix matrix(size, size);
    LassoVector right(size);
    for (Eigen::Index column = 0; column < size; ++column) {
        const Eigen::Index from = place[static_cast<std::size_t>(column)];
        for (Eigen::Index row = 0; row < size; ++row) {
            matrix(row, column) = gram_(place[static_cast<std::size_t>(row)], from);
        }
        matrix(column, column) += ridge[from];
        right[column] = moments_[from] - price * signs_[from];
    }
    const LassoVector solved = matrix.ldlt().solve(right);
    target_.setZero();
    for (Eigen::Index i = 0; i < size; ++i) target_[place[static_cast<std::size_t>(i)]] = solved[i];
}

// The coefficient that reaches 0 first on the way from the solution to the target, and how far that is.
Eigen::Index Lasso::first_to_change_sign(double& way) const {
    Eigen::Index first = none;
    for (Eigen::Index i = free_; i < moments_.size(); ++i) {
        if (signs_[i] == 0.0 || target_[i] * signs_[i] > 0.0) continue;
        const double from = solution_[i];
        const double part = from == 0.0 ? 0.0 : from / (from - target_[i]);
        if (first == none || part < way) {
            first = i;
            way = part;
        }
    }
    return first;
}

// The coefficient at 0 whose slope exceeds the price by most, by more than rounding can explain.
Eigen::Index Lasso::best_to_enter(double price) {
    constexpr double rounding = 16.0 * std::numeric_limits<double>::epsilon();
    Eigen::Index best = none;
    double most = 0.0;
    double sign = 0.0;
    for (Eigen::Index i = free_; i < moments_.size(); ++i) {
        if (signs_[i] != 0.0) continue;
        const double slope = moments_[i] - gram_.col(i).dot(solution_);
        const double terms = std::abs(moments_[i]) + gram_.col(i).cwiseAbs().dot(solution_.cwiseAbs());
        const double excess = std::abs(slope) - price - rounding * terms;
        if (excess <= most) continue;
        most = excess;
        best = i;
        sign = slope > 0.0 ? 1.0 : -1.0;
    }
    if (best != none) signs_[best] = sign;
    return best;
}

}  // namespace dynaplan::forecast
