#include "plan/demand/forecast_span.hpp"

#include <doctest/doctest.h>

namespace forecast_span_test {

using namespace dynaplan;
using namespace dynaplan::plan;

TEST_CASE("forecast span: an interval and a start-up time, in whole windows and within bounds") {
    constexpr Seconds interval{180.0};
    CHECK(windows_covered(interval, std::nullopt) == 1);
    CHECK(windows_covered(interval, Seconds{0.0}) == 1);
    CHECK(windows_covered(interval, Seconds{30.0}) == 2);
    CHECK(windows_covered(interval, Seconds{180.0}) == 2);
    CHECK(windows_covered(interval, Seconds{181.0}) == 3);
    CHECK(windows_covered(interval, Seconds{1e9}) == windows_covered_most);

    PlannerConfig c;
    c.throughput_adjustment_interval = interval;
    CHECK(forecast_span(c, Seconds{300.0}) == Seconds{540.0});
    c.preset = Preset::dynamo;
    CHECK(forecast_span(c, Seconds{300.0}) == interval);
}

}  // namespace forecast_span_test
