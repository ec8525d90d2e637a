// The minimum of a smooth function of a few unknowns, by BFGS with its exact gradient (Broyden, Fletcher,
// Goldfarb, Shanno 1970; formulas as in Nocedal and Wright, Numerical Optimization, 3.5 and 6.1). Dense,
// without allocation. A descent can be left and taken up again, also much later and with a function that has
// changed a little: what is known of the curvature stays with it.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <limits>

namespace dynaplan::forecast {

inline constexpr std::size_t unknowns_max = 10;
using Unknowns = std::array<double, unknowns_max>;

struct Height {
    double value = std::numeric_limits<double>::infinity();
    Unknowns gradient{};
};

// The function. Where it is not defined it is infinite: such a place is never taken.
using Landscape = std::function<Height(const Unknowns&)>;

// The inverse of the matrix of second derivatives, by rows, as far as the steps have shown it.
struct Curvature {
    bool known = false;
    std::array<Unknowns, unknowns_max> inverse{};

    template <class Archive>
    void archive(Archive& a) {
        a(known, inverse);
    }
};

struct Descent {
    std::size_t unknowns = 0;
    Unknowns place{};
    Curvature curvature{};
    Height height{};       // at `place`; infinite before the first step
    bool arrived = false;  // nothing more to gain
};

// Goes on from where the descent is, `steps` steps at most.
void descend(const Landscape&, Descent&, std::size_t steps);

}  // namespace dynaplan::forecast
