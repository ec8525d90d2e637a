// What the planner has learned must not outlive its cause. The first test compares all stored state with that
// of a twin, so it covers a new belief too.
#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "plan/pipeline/pipeline.hpp"
#include "plan/planner.hpp"
#include "run.hpp"
#include "stored_numbers.hpp"

namespace dynaplan::unattended::beliefs_test {

namespace {

constexpr double troubled_s = 6.0 * hour_s;
constexpr double calm_s = 48.0 * hour_s;

// A stored number may differ from the twin's only if its name has one of these parts.
// clang-format off
constexpr std::array may_differ{
    // Bounded histories of measurements. The pass times that follow from the samples are compared.
    "LoadSeries.1;", "Recurrence.0;", "Calendar.0;", "PassStore.", "PassFit.", "Work.24;",
    "CurveEstimator.1;", "CurveEstimator.2;", "CurveEstimator.4;",
    // The backtest's sums of 3 days, and the choice between forecasts and windows of about equal cost. The margin, the
    // minimum and the load factor that follow from them are compared.
    "Candidates.", "Open.", "Incidents.", "Tuner.4;", "Tuner.8;", "Tuner.10;", "Candidate.0;", "Candidate.1;", "Tuning.0;", "Tuning.2;",
    "StabilizeStage.10;", "StabilizeStage.11;", "ForecastError.1;",
    // The headroom that is given up begins anew after misses, and grows only while the load is not level. Its own
    // tests show that it returns. The load factor is stated only if it differs from 1, and is compared itself.
    "Relief.", "Tuning.11;", "Tuning.12;",
    // For how long something has been steady, calm or unchecked. Only the first minutes matter.
    "InFlight.5;", "InFlight.9;", "SpeedWatch.4;", "policy.14;",
    // Counts of events that fade by a factor of e in a day, and sums whose ratio is compared.
    "PoolRecord.9;", "PoolRecord.10;", "PoolSpeeds.2;", "PoolSpeeds.3;",
    // The open sums of a sample of the cost, and the unit in which the loads of the last week are stored.
    "UsualCost.3;", "UsualCost.4;", "UsualCost.5;", "LoadRecord.1;", "LoadRecord.3;",
    // The size and the largest batch that an empty pool last had. They count only with the time and the queues, which are compared.
    "RoleFleet.16;", "PoolSpeed.4/SlotLimit.0;",
    // Whether an engine has this index.
    "FleetPassModel.;"};
// clang-format on

using Numbers = std::map<std::string, Range>;

// Without noise, equal beliefs are equal numbers.
Deployment daily_deployment() {
    Deployment d = plain_deployment(1);
    d.shape = Shape::daily;
    d.peak_rate = 42.0;
    d.lowest_share = 0.4;
    d.peak_at_s = 4.0 * hour_s;
    d.length_s = troubled_s + calm_s;
    d.equal_batches = true;
    return d;
}

Numbers stored_after(const Deployment& deployment, std::vector<Disturbance> disturbances) {
    disturbances.push_back({.kind = Kind::even_arrivals, .end_s = deployment.length_s});
    const Run r = run(deployment, std::move(disturbances));
    CHECK(r.violation == "");
    plan::Planner planner = plan::Planner::load(r.checkpoint).value();
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): `archive` also reads, so it is never const.
    auto& policy =
        dynamic_cast<plan::pipeline::Pipeline&>(const_cast<plan::ScalingPolicy&>(planner.policy()));
    StoredNumbers numbers{at_seconds(deployment.length_s)};
    numbers.within("fleet", [&] { planner.archive(numbers); });
    numbers.within("models", [&] { policy.archive(plan::PolicySection::models, numbers); });
    numbers.within("policy", [&] { policy.archive(plan::PolicySection::policy, numbers); });
    for (const std::int64_t batch : {20, 100}) {
        ScheduledRequests pass;
        pass.num_decode_requests = batch;
        pass.sum_decode_kv_tokens = batch * std::llround(deployment.isl + deployment.osl / 2.0);
        pass.num_prefill_requests = 1;
        pass.sum_prefill_tokens = batch * std::llround(deployment.isl / deployment.osl);
        numbers.ranges["milliseconds of a pass of " + std::to_string(batch)].most =
            Millis{policy.predict(Role::decode, std::nullopt, pass).value_or(Seconds{})}.count();
    }
    return numbers.ranges;
}

bool alike(double a, double b) { return std::abs(a - b) <= 0.1 * std::max(std::abs(a), std::abs(b)) + 0.02; }

// One line for each number that differs.
std::string differences(Numbers own, Numbers twin) {
    for (const auto& [name, range] : own) twin.try_emplace(name);
    std::string lines;
    for (const auto& [name, other] : twin) {
        const Range range = own[name];
        const std::string ended = name + ";";
        const auto is_named = [&ended](std::string_view part) {
            return ended.find(part) != std::string::npos;
        };
        if ((alike(range.least, other.least) && alike(range.most, other.most)) ||
            std::ranges::any_of(may_differ, is_named))
            continue;
        lines += "\n" + name + ": " + std::to_string(range.least) + " to " + std::to_string(range.most) +
                 ", and in the twin " + std::to_string(other.least) + " to " + std::to_string(other.most);
    }
    return lines;
}

Disturbance during(Kind kind, double begin_h, double end_h, double size) {
    return {
        .kind = kind, .begin_s = begin_h * hour_s, .end_s = end_h * hour_s, .size = size, .queue_s = 20.0};
}

std::vector<Disturbance> incidents() {
    return {during(Kind::spike, 1.0, 1.1, 4.0),          during(Kind::spike, 1.5, 1.6, 4.0),
            during(Kind::spike, 2.0, 2.1, 4.0),          during(Kind::lost_replicas, 3.0, 3.0, 0.7),
            during(Kind::frozen_engines, 4.0, 4.5, 0.3), during(Kind::engine_outage, 5.0, 5.25, 0.0)};
}

}  // namespace

TEST_CASE("beliefs: two calm days after a disturbance, every stored number is that of a twin") {
    const Deployment calm = daily_deployment();
    const Numbers twin = stored_after(calm, {});
    REQUIRE(twin.size() > 500);
    CHECK(differences(stored_after(calm, incidents()), twin) == "");
    CHECK(differences(stored_after(calm, {during(Kind::replica_limit, 1.0, 5.0, 30.0)}), twin) == "");
    const std::vector symptoms{during(Kind::quota, 1.0, 3.0, 0.1), during(Kind::late_requests, 2.0, 4.0, 0.2),
                               during(Kind::stuck_gauge, 4.0, 5.0, 500.0),
                               during(Kind::maximum, 5.0, 5.5, 2.0)};
    CHECK(differences(stored_after(calm, symptoms), twin) == "");

    // Until an update, the engines are slower, start slowly, and have few slots.
    Deployment updated = calm.in_pool({.config = {"", Role::decode}, .slowness = 1.2, .startup_s = 900.0});
    updated.slots = 24.0;
    updated.upgrade = {
        .at_s = 4.0 * hour_s, .slowness = 1.0 / 1.2, .startup_s = calm.startup_s, .slots = calm.slots};
    CHECK(differences(stored_after(updated, {during(Kind::rolling_update, 4.0, 5.0, 0.25)}), twin) == "");
}

TEST_CASE("beliefs: the same holds for pools that have lost their replicas") {
    Deployment calm = daily_deployment();
    calm.pools = {{.config = {"cheap", Role::decode, 2.0}, .startup_s = calm.startup_s, .dependable = false},
                  {.config = {"dear", Role::decode, 7.0}, .slowness = 1.3, .startup_s = calm.startup_s}};
    Deployment losing = calm;
    for (const double hour : {1.0, 2.0, 3.0})
        losing.pools.front().stock_outs.push_back({hour * hour_s, (hour + 0.5) * hour_s, 1});
    CHECK(differences(stored_after(losing, {}), stored_after(calm, {})) == "");
}

TEST_CASE(
    "beliefs: after an update raises max_num_seqs, the fleet shrinks to one that always had the slots") {
    Deployment always = plain_deployment(2);
    always.peak_rate = 100.0;
    always.length_s = 3.5 * hour_s;
    always.tells_slots = false;
    std::optional<std::int64_t> configured_slots;
    std::vector disturbances{during(Kind::rolling_update, 2.0, 3.0, 0.25)};
    SUBCASE("the limit was learned") {}
    SUBCASE("the model card has the limit") { always.tells_slots = true; }
    SUBCASE("the configuration keeps the old limit") { configured_slots = 24; }
    SUBCASE("no batch is larger by chance") {
        always.equal_batches = true;
        disturbances.push_back({.kind = Kind::even_arrivals, .end_s = always.length_s});
    }
    Deployment updated = always;
    updated.slots = 24.0;
    updated.configured_slots = configured_slots;
    updated.upgrade = {.at_s = 2.0 * hour_s, .startup_s = always.startup_s, .slots = always.slots};
    const Run r = run(updated, disturbances);
    const double twin = run(always, disturbances).steps.back().role.decode.target;
    CHECK(r.steps[static_cast<std::size_t>(2.0 * hour_s / step_s) - 1].role.decode.target > 1.3 * twin);
    CHECK(r.steps.back().role.decode.target <= twin + 1.0);
}

}  // namespace dynaplan::unattended::beliefs_test
