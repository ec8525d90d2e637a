#include "model/pass_curve.hpp"

#include <cmath>
#include <functional>

#include <doctest/doctest.h>

namespace pass_curve_test {

using namespace dynaplan;
using model::CurveEstimator;
using TimeOf = std::function<double(double)>;

namespace {

constexpr double context = 1000.0;

double concave(double batch) { return 0.005 * std::pow(batch, 0.35); }
double straight(double batch) { return 0.008 + 2e-4 * batch; }
double convex(double batch) { return 0.008 + 4e-6 * batch * batch; }

// Intervals of 5 s, each with one mean batch.
void run(CurveEstimator& estimator, const TimeOf& time_of, int low, int high, int intervals) {
    for (int i = 0; i < intervals; ++i) {
        const double batch = low + i * 7 % (high - low + 1);
        estimator.add({{0.0, 0.0, batch, batch * context}, time_of(batch)}, 5.0 / time_of(batch));
        estimator.close(5.0);
    }
}

model::TimeRange<model::PassCurve> range_of(const CurveEstimator& estimator) {
    return estimator.range({context, 0.0});
}

double width_at(const CurveEstimator& estimator, double batch) {
    return range_of(estimator).slow.at(batch) / range_of(estimator).fast.at(batch);
}

doctest::Approx near(double value, double share) { return doctest::Approx(value).epsilon(share).scale(0.0); }

}  // namespace

TEST_CASE("pass curve: it follows the batches that were seen, whatever their curve") {
    for (const TimeOf& time_of : {TimeOf{concave}, TimeOf{straight}, TimeOf{convex}}) {
        CurveEstimator estimator;
        run(estimator, time_of, 16, 64, 200);
        for (const double batch : {16.0, 32.0, 64.0})
            CHECK(range_of(estimator).likely.at(batch) == near(time_of(batch), 0.05));
    }
}

TEST_CASE("pass curve: the range widens with the distance, and larger batches narrow it") {
    CurveEstimator estimator;
    run(estimator, concave, 4, 4, 2000);
    CHECK(width_at(estimator, 4.0) < 1.1);
    CHECK(width_at(estimator, 16.0) > 1.5);
    CHECK(width_at(estimator, 64.0) > width_at(estimator, 16.0));
    CHECK(range_of(estimator).fast.at(64.0) < concave(64.0));
    CHECK(range_of(estimator).slow.at(64.0) > concave(64.0));
    run(estimator, concave, 40, 64, 50);
    CHECK(width_at(estimator, 64.0) < 1.15);
}

TEST_CASE("pass curve: one absurd interval changes little") {
    for (const double factor : {1e-6, 1e6}) {
        CurveEstimator estimator;
        run(estimator, straight, 16, 64, 200);
        run(
            estimator, [factor](double batch) { return factor * straight(batch); }, 40, 40, 1);
        for (const double batch : {16.0, 40.0, 64.0})
            CHECK(range_of(estimator).likely.at(batch) == near(straight(batch), 0.05));
    }
}

TEST_CASE("pass curve: a new speed also moves the batches that have not run since") {
    for (const double factor : {0.5, 1.3}) {
        CurveEstimator estimator;
        run(estimator, straight, 8, 64, 400);
        run(
            estimator, [factor](double batch) { return factor * straight(batch); }, 8, 12, 6);
        CHECK(range_of(estimator).likely.at(64.0) == near(factor * straight(64.0), 0.07));
    }
}

TEST_CASE("pass curve: the range includes the earlier speed for some minutes") {
    for (const double factor : {0.5, 2.0}) {
        const auto changed = [factor](double batch) { return factor * straight(batch); };
        CurveEstimator estimator;
        run(estimator, straight, 8, 64, 400);
        for (const int intervals : {1, 1, 4}) {
            run(estimator, changed, 30, 34, intervals);
            CHECK(width_at(estimator, 32.0) > 1.8);
        }
        run(estimator, changed, 30, 34, 40);
        CHECK(width_at(estimator, 32.0) < 1.15);
    }
}

TEST_CASE("pass curve: it tells the time of prompts from that of the batch") {
    CurveEstimator estimator;
    for (int i = 0; i < 100; ++i) {
        estimator.add({{0.0, 0.0, 8.0, 8.0 * context}, 0.01}, 400.0);
        estimator.add({{2000.0, 0.0, 8.0, 8.0 * context}, 0.01 + 2000.0 * 2e-4}, 2.0);
        estimator.close(5.0);
    }
    CHECK(estimator.likely().prompt_token == near(2e-4, 0.05));
    CHECK(range_of(estimator).likely.at(8.0) == near(0.01, 0.02));
}

TEST_CASE("pass curve: a miscounted pass does not give a constant batch a slope") {
    CurveEstimator exact;
    CurveEstimator miscounted;
    for (int i = 0; i < 2000; ++i) {
        exact.add({{0.0, 0.0, 4.0, 4.0 * context}, 0.06}, 16.0);
        exact.close(1.0);
        const double passes = 15.0 + i % 3;
        const double batch = 4.0 * 16.0 / passes;
        miscounted.add({{0.0, 0.0, batch, batch * context}, 0.06 * 16.0 / passes}, passes);
        miscounted.close(1.0);
    }
    CHECK(range_of(miscounted).likely.at(64.0) == near(range_of(exact).likely.at(64.0), 0.05));
}

TEST_CASE("pass curve: the largest batch within a time") {
    model::PassCurve curve;
    for (std::size_t k = 0; k < model::PassCurve::knots; ++k)
        curve.seconds[k] = straight(std::ldexp(1.0, static_cast<int>(k)));
    CHECK(curve.batch_within(straight(100.0), 256.0) == near(100.0, 1e-9));
    CHECK(curve.batch_within(straight(100.0), 50.0) == 50.0);
    CHECK(curve.batch_within(0.008, 256.0) == 0.0);
    CHECK(curve.batch_within(100.0, HUGE_VAL) == model::PassCurve::largest_batch);
}

}  // namespace pass_curve_test
