#include "model/role_model.hpp"

#include <doctest/doctest.h>

namespace role_model_test {

using namespace dynaplan;
using namespace dynaplan::model;

namespace {

constexpr EngineIndex first{0};
constexpr EngineIndex second{1};

ForwardPass prompt(std::int64_t tokens, double wall) {
    ForwardPass p;
    p.wall_time = wall;
    p.scheduled.num_prefill_requests = 1;
    p.scheduled.sum_prefill_tokens = tokens;
    return p;
}

double at_slope(std::int64_t tokens, double slope) { return 0.01 + slope * static_cast<double>(tokens); }

void teach(RoleModel& models, EngineIndex engine, double slope, int passes) {
    for (int i = 0; i < passes; ++i) {
        const std::int64_t tokens = 1000 + 500 * (i % 7);
        models.observe(engine, prompt(tokens, at_slope(tokens, slope)));
    }
}

}  // namespace

TEST_SUITE("unit") {
    TEST_CASE("role model: a warm-up pass of more than three times the prediction is set aside") {
        RoleModel models{RoleModelSettings{}};
        teach(models, first, 1e-4, 10);
        const double expected = at_slope(2000, 1e-4);
        CHECK_FALSE(models.observe(second, prompt(2000, 3.1 * expected)));
        CHECK(models.observe(second, prompt(2000, 2.9 * expected)));
        CHECK(models.fleet().num_observations() == 11);
    }

    TEST_CASE("role model: after thirty passes nothing is warm-up any more") {
        RoleModel models{RoleModelSettings{}};
        teach(models, first, 1e-4, static_cast<int>(RoleModel::warmup_passes));
        CHECK(models.observe(first, prompt(2000, 5.0)));
    }

    TEST_CASE("role model: without a trusted prediction nothing is an outlier") {
        RoleModel models{RoleModelSettings{}};
        teach(models, first, 1e-4, 4);
        CHECK(models.observe(first, prompt(2000, 50.0)));
    }

    TEST_CASE("role model: bootstrap samples belong to the fleet") {
        RoleModel models{RoleModelSettings{}};
        for (const std::int64_t tokens : {1000, 2000, 3000, 4000, 5000})
            models.bootstrap(prompt(tokens, at_slope(tokens, 1e-4)));
        CHECK(models.fleet().num_observations() == 5);
        CHECK(models.fleet().fit()(8000.0) == doctest::Approx(at_slope(8000, 1e-4)));
    }

    TEST_CASE("role model: a forgotten engine warms up anew, and the fleet keeps what it learnt") {
        RoleModel models{RoleModelSettings{}};
        teach(models, first, 1e-4, static_cast<int>(RoleModel::warmup_passes));
        models.forget(first);
        CHECK_FALSE(models.observe(first, prompt(2000, 5.0)));
        CHECK(models.fleet().num_observations() == RoleModel::warmup_passes);
    }

    TEST_CASE("role model: all engines teach one model") {
        RoleModelSettings s;
        s.warmup_outlier = 0.0;
        RoleModel models{s};
        teach(models, first, 1e-4, 10);
        teach(models, second, 3e-4, 10);
        CHECK(models.fleet().num_observations() == 20);
    }

    TEST_CASE("engine model: an idle heartbeat is no sample, but it enters the averages") {
        EngineModel model{ModelSettings{}};
        model.observe(prompt(1000, 0.1));
        model.observe(ForwardPass{});
        CHECK(model.num_observations() == 1);
        CHECK(model.avg_num_prefill() == 0.5);
        CHECK(model.avg_isl() == 1000.0);
    }
}

}  // namespace role_model_test
