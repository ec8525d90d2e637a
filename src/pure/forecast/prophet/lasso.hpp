// Least squares with a price on the size of some coefficients, from the products of the columns alone:
//
//     minimise  z'Gz/2 - c'z + sum ridge_i z_i^2 / 2 + price * sum |z_i| over the priced columns
//
// with G = X'X and c = X'y. An active-set method in the manner of feature-sign search (Lee, Battle, Raina and
// Ng, 2007): with the signs of the non-zero coefficients known this is a small linear system; a coefficient
// that would change its sign on the way there becomes 0, and one at 0 enters when the slope there exceeds its
// price. So zeros are exact. Each step lowers the objective, and there are finitely many sets of signs.
#pragma once

#include <Eigen/Core>

namespace dynaplan::forecast {

// Trend, waves and kinks of the largest model (prophet_terms.hpp); small enough for the stack.
inline constexpr int lasso_columns_most = 61;
using LassoVector = Eigen::Matrix<double, Eigen::Dynamic, 1, 0, lasso_columns_most, 1>;
using LassoMatrix =
    Eigen::Matrix<double, Eigen::Dynamic, Eigen::Dynamic, 0, lasso_columns_most, lasso_columns_most>;

class Lasso {
public:
    // The first `free` columns have no price.
    Lasso(const LassoMatrix& gram, const LassoVector& moments, Eigen::Index free);

    // Goes on from the last solution (at first all zeros), which is quick when the prices have changed
    // little.
    const LassoVector& solve(const LassoVector& ridge, double price);

private:
    void solve_active(const LassoVector& ridge, double price);
    [[nodiscard]] Eigen::Index first_to_change_sign(double& way) const;
    [[nodiscard]] Eigen::Index best_to_enter(double price);

    LassoMatrix gram_;
    LassoVector moments_;
    Eigen::Index free_;
    LassoVector solution_;
    LassoVector signs_;   // of the priced coefficients: -1, 0 or 1; of the free ones 0
    LassoVector target_;  // the optimum for these signs
};

}  // namespace dynaplan::forecast
