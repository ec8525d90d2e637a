#include "model/average.hpp"

#include <limits>

#include <doctest/doctest.h>

namespace average_test {

using namespace dynaplan;
using namespace dynaplan::model;

TEST_SUITE("unit") {
    TEST_CASE("counted average: zeros before the first value are ignored, later ones count") {
        CountedAverage a{4};
        CHECK(a.value() == 0.0);
        a.add(0.0);
        a.add(0.0);
        CHECK(a.length() == 0);
        a.add(6.0);
        CHECK(a.value() == 6.0);
        a.add(0.0);
        CHECK(a.value() == 3.0);
    }

    TEST_CASE("counted average: the last N values, with no drift from those that left") {
        CountedAverage a{2};
        a.add(1e16);
        a.add(1.0);
        a.add(2.0);
        a.add(4.0);
        CHECK(a.value() == 3.0);
    }

    TEST_CASE("counted average: a value that is not finite shows, and leaves with its turn") {
        CountedAverage a{2};
        a.add(std::numeric_limits<double>::infinity());
        a.add(1.0);
        CHECK(a.value() == std::numeric_limits<double>::infinity());
        a.add(3.0);
        CHECK(a.value() == 2.0);
    }

    TEST_CASE("counted average: the same whether it is asked after each value, now and then, or at last") {
        CountedAverage always{64};
        CountedAverage seldom{64};
        CountedAverage never{64};
        for (int i = 0; i < 1000; ++i) {
            const double value = 0.1 * static_cast<double>((i * 7919) % 1013);
            for (CountedAverage* a : {&always, &seldom, &never}) a->add(value);
            const double mean = always.value();
            if (i % 97 == 0 || i % 150 < 3) CHECK(seldom.value() == doctest::Approx(mean).epsilon(1e-14));
        }
        CHECK(never.value() == doctest::Approx(always.value()).epsilon(1e-14));
        CHECK(seldom.value() == doctest::Approx(always.value()).epsilon(1e-14));
    }
}

}  // namespace average_test
