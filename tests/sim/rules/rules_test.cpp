// Rules that the default policy keeps for every fleet from 1 to 1,000 replicas.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include <doctest/doctest.h>

#include "core/fields/config_field.hpp"
#include "fluid_fleet.hpp"

using namespace dynaplan;
using namespace dynaplan::fluid;

namespace {

PlannerConfig advisory_config(const Sample& s) {
    PlannerConfig config = s.config();
    config.advisory = true;
    return config;
}

}  // namespace

TEST_CASE("rules: attainment counts the requests of a hot minority, and the explanation names one of it") {
    for (Sample s : samples(8, 2)) {
        const double hot = std::max(1.0, std::floor(s.size() * s.between(0.1, 0.5)));
        const double hot_batch = s.full_batch * s.between(1.25, 1.35);
        const double cool_batch = s.full_batch * s.between(0.05, 0.3);
        Rig rig{s, advisory_config(s)};
        rig.run(600.0, [&] {
            // A load that never varies would look capped by a router.
            const double swing = 1.0 + 0.15 * std::sin(rig.now / 10.0);
            for (std::size_t i = 0; i < rig.engines.size(); ++i)
                rig.scrape(i, (static_cast<double>(i) < hot ? hot_batch : cool_batch) * swing);
        });
        const double late = hot * hot_batch / s.pass_s(hot_batch);
        const double in_time = (s.size() - hot) * cool_batch / s.pass_s(cool_batch);
        const double truth = in_time / (in_time + late);
        const Stages& stages = rig.ticks.back().stages;
        INFO(s, ", ", hot, " hot, true attainment ", truth);
        CHECK(std::abs(stages.capacity.attainment.value_or(-1.0) - truth) < 0.05);
        CHECK(std::stod(stages.hot_engine.value_or(EngineKey{"inf"}).worker_id) < hot);
    }
}

TEST_CASE("rules: an explicit decision_step_max limits each decision of a fleet of any size") {
    for (Sample s : samples(12)) {
        const std::int64_t step = s.replicas == 1000 ? 8 : std::llround(s.between(1.0, 12.0));
        PlannerConfig config = s.config();
        const std::vector<NamedValue> fields{{"policy.decision_step_max", step}};
        REQUIRE(set_fields(config, fields, false).empty());
        Fleet fleet{s, config};
        fleet.serve(0.7 * s.size(), 60.0);
        fleet.serve(3.0 * s.size() + 30.0, 240.0);
        fleet.serve(0.1, 600.0);
        std::int64_t largest = 0;
        for (std::size_t t = 1; t < fleet.ticks.size(); ++t)
            largest = std::max(largest, std::abs(fleet.ticks[t].target - fleet.ticks[t - 1].target));
        INFO(s, "\n  ", fleet.history());
        CHECK(largest <= step);
        if (s.replicas >= 100) CHECK((largest == step && fleet.gave(Reason::step_capped)));
    }
}
