// Batch work in closed loops: leases, deadlines, and dispatchers that misbehave.
#include <doctest/doctest.h>

#include <algorithm>
#include <numeric>

#include "plan/pipeline/batch/leases.hpp"
#include "plan/pipeline/batch/quiet_hours.hpp"
#include "sim/unattended/batch_run.hpp"
#include "support/field_fleet.hpp"

namespace dynaplan::unattended::batch_test {

namespace {

// The load is 3.3 replicas, and wanders.
Deployment level_model(std::int64_t least_replicas = 1) {
    Deployment deployment = plain_deployment(1);
    deployment.set_peak_load(3.3);
    deployment.wander = 0.08;
    deployment.wander_memory_s = 120.0;
    deployment.min_replicas = least_replicas;
    return deployment;
}

// From 8 replicas down to 2, in three hours.
Deployment falling_model() {
    Deployment deployment = level_model();
    deployment.set_peak_load(8.0);
    deployment.shape = Shape::recorded;
    for (int i = 0; i <= 18; ++i) deployment.rates.push_back(1.0 - i / 24.0);
    return deployment;
}

BatchResult batch_of(const BatchRun& run) { return run.report().batch.value(); }
DispatcherResult dispatcher_of(const BatchRun& run) { return batch_of(run).dispatchers.at(0); }
std::int64_t replicas_of(const BatchRun& run) { return run.fleet().target(Role::decode).count(); }
Stages stages_of(const BatchRun& run) { return run.report().why.role.decode.value().stages.value(); }

}  // namespace

TEST_CASE("batch: granted work fills the replicas and is not load, and the same work without a lease is") {
    BatchRun alone{level_model()};
    BatchRun leased{level_model()};
    BatchRun silent{level_model()};
    leased.dispatch = Dispatch{};
    silent.dispatch = Dispatch{.conduct = Conduct::gated, .count = 0.9};
    const BatchTally without = alone.run(2.0 * hour_s);
    const BatchTally with = leased.run(2.0 * hour_s);
    CHECK(with.mean_replicas() < 1.05 * without.mean_replicas());
    CHECK(with.useful_share() > without.useful_share() + 0.07);
    CHECK(with.attainment() > without.attainment() - 0.3);
    CHECK(*stages_of(leased).demand.load == doctest::Approx(*stages_of(alone).demand.load).epsilon(0.08));
    CHECK(silent.run(hour_s / 2.0).most_replicas > 2 * without.most_replicas);
    CHECK(leased.violations().empty());
}

TEST_CASE("batch: nothing is spare while the load is unknown, or in a breach") {
    BatchRun run{level_model(6), {{.kind = Kind::spike, .begin_s = 1800.0, .end_s = 2400.0, .size = 3.0}}};
    run.dispatch = Dispatch{};
    run.run(10.0);
    CHECK(batch_of(run).state == SpareState::load_unknown);
    CHECK(dispatcher_of(run).limit == 0);
    run.run(1780.0);
    CHECK(dispatcher_of(run).limit > 50);
    run.run(30.0);
    CHECK(batch_of(run).state == SpareState::breach);
    CHECK(batch_of(run).spare == 0);
    CHECK(dispatcher_of(run).limit == 0);
    CHECK(dispatcher_of(run).fault == DispatcherFault::none);
    run.run(1500.0);
    CHECK(dispatcher_of(run).limit > 20);
}

TEST_CASE("batch: long requests get less") {
    const auto limit_for = [](double size) {
        BatchRun run{level_model(6)};
        run.dispatch = Dispatch{.isl = size * 1000.0, .osl = size * 300.0};
        run.run(hour_s);
        return dispatcher_of(run).limit;
    };
    CHECK(limit_for(20.0) < limit_for(1.0));
}

TEST_CASE("batch: a scale-down ends the leases first, and is not lost") {
    BatchRun alone{falling_model()};
    BatchRun run{falling_model()};
    run.dispatch = Dispatch{};
    int waits = 0;
    while (run.now_s() < 3.5 * hour_s) {
        alone.step();
        run.step();
        if (stages_of(run).limit.reason != Reason::batch_draining) continue;
        ++waits;
        CHECK(dispatcher_of(run).limit == 0);
    }
    CHECK(waits > 0);
    CHECK(run.tally.mean_replicas() < 1.04 * alone.tally.mean_replicas());
}

TEST_CASE("batch: a dispatcher that overstates its work takes no replica from the load, and is named") {
    for (const Conduct conduct : {Conduct::hangs, Conduct::echoes}) {
        CAPTURE(static_cast<int>(conduct));
        Deployment deployment = level_model();
        deployment.set_peak_load(8.0);
        BatchRun alone{deployment};
        BatchRun run{deployment};
        alone.run(hour_s / 2.0);
        run.run(hour_s / 2.0);
        run.dispatch = Dispatch{.conduct = conduct, .count = 60.0};
        alone.tally = run.tally = {};
        bool named = false;
        const auto run_until = [&](double hours) {
            while (run.now_s() < hours * hour_s) {
                alone.step();
                run.step();
                named = named || dispatcher_of(run).fault != DispatcherFault::none;
            }
        };
        run_until(2.5);
        CHECK(run.tally.mean_replicas() > 0.98 * alone.tally.mean_replicas());
        CHECK(run.tally.attainment() > alone.tally.attainment() - 0.3);
        run_until(4.0);  // an echo shows only at scale-downs
        CHECK(named);
    }
}

TEST_CASE("batch: work beyond the lease is load") {
    BatchRun run{level_model()};
    run.run(600.0);
    const std::int64_t before = replicas_of(run);
    run.dispatch = Dispatch{.conduct = Conduct::ignores_lease, .count = 400.0};
    run.run(1200.0);
    CHECK(dispatcher_of(run).fault == DispatcherFault::over_lease);
    CHECK(replicas_of(run) >= before + 2);
    CHECK(run.run(600.0).attainment() > 98.0);
}

TEST_CASE("batch: the lease of a dispatcher that has crashed ends by itself") {
    BatchRun run{level_model(6)};
    run.dispatch = Dispatch{};
    run.run(1200.0);
    run.dispatch.reset();
    run.run(25.0);
    CHECK(dispatcher_of(run).fault == DispatcherFault::expired);
    CHECK(dispatcher_of(run).granted == 0);
    CHECK(dispatcher_of(run).limit == 0);
    CHECK(batch_of(run).spare > 50);
    // Its last report hides the load for 15 s, whose return looks like a rise.
    CHECK(run.run(600.0).most_replicas <= 7);
    CHECK(replicas_of(run) == 6);
    CHECK(batch_of(run).dispatchers.empty());
}

TEST_CASE("batch: a planner that restarts knows the running batch work") {
    BatchRun run{level_model(6)};
    run.dispatch = Dispatch{.osl = 4200.0};
    run.run(1800.0);
    run.restart_planner();
    run.run(30.0);
    CHECK(dispatcher_of(run).fault == DispatcherFault::none);
    CHECK(*stages_of(run).demand.load < 4.0);
    CHECK(run.run(600.0).most_replicas == 6);
    CHECK(dispatcher_of(run).limit > 50);
}

TEST_CASE("batch: deadlines") {
    constexpr double due_s = 3.0 * hour_s;
    BatchRun alone{level_model()};
    BatchRun run{level_model()};
    alone.run(600.0);
    run.run(600.0);
    const BatchTally without = alone.run(due_s);
    const auto backlog_of = [&](double replicas) {
        return Dispatch{.backlog = replicas * due_s / run.request_work({}),
                        .deadline_s = run.now_s() + due_s};
    };
    SUBCASE("the spare capacity is enough") {
        run.dispatch = backlog_of(0.2);
        CHECK(run.run(due_s).mean_replicas() < 1.06 * without.mean_replicas());
        CHECK(run.dispatch->backlog == 0.0);
    }
    SUBCASE("it takes more replicas, which go again") {
        run.dispatch = backlog_of(4.0);
        run.run(hour_s);
        CHECK(stages_of(run).recommend.reason == Reason::batch_deadline);
        CHECK_FALSE(dispatcher_of(run).late);
        const BatchTally rest = run.run(due_s - hour_s);
        CHECK(run.dispatch->backlog + run.in_flight() == 0.0);
        CHECK(rest.mean_replicas() < without.mean_replicas() + 5.0);
        run.run(600.0);
        CHECK(replicas_of(run) <= without.most_replicas);
    }
    SUBCASE("an impossible one is said early, and stays within the safety limit") {
        run.dispatch = Dispatch{.backlog = 1e12, .deadline_s = run.now_s() + due_s};
        run.run(15.0);
        CHECK(dispatcher_of(run).late);
        CHECK(run.run(hour_s).most_replicas <= 2 * without.most_replicas + 3);
        CHECK_FALSE(stages_of(run).safety);
    }
    SUBCASE("one in the past orders nothing") {
        run.dispatch = Dispatch{.backlog = 1e6, .deadline_s = 0.0};
        CHECK(run.run(due_s).mean_replicas() < 1.05 * without.mean_replicas());
        CHECK(dispatcher_of(run).late);
    }
    SUBCASE("a dispatcher that cannot use more gets no more, and hears that it is late") {
        run.dispatch = backlog_of(6.0);
        run.dispatch->count = 10.0;
        CHECK(run.run(hour_s).most_replicas <= without.most_replicas + 2);
        CHECK(dispatcher_of(run).late);
    }
}

TEST_CASE("batch: a deadline stays within the maximum") {
    Deployment deployment = level_model();
    deployment.max_replicas = 6;
    BatchRun run{deployment};
    run.dispatch = Dispatch{.backlog = 1e6, .deadline_s = 2.0 * hour_s};
    CHECK(run.run(hour_s).most_replicas == 6);
    CHECK(dispatcher_of(run).late);
    CHECK(dispatcher_of(run).ends_in > Seconds{10.0 * hour_s});
    CHECK(stages_of(run).limit.reason != Reason::maximum_applied);
}

TEST_CASE("batch: a deadline gets its replicas in the hours that were quiet yesterday") {
    using plan::pipeline::first_hour_load;
    CHECK(first_hour_load(std::vector{0.0, 0.0}, 3.0, 1.0) == 3.0);
    CHECK(first_hour_load(std::vector{0.0, 9.0}, 3.0, 1.0) == 5.0);
    CHECK(first_hour_load(std::vector{0.0, -2.0}, 3.0, 1.0) == 2.0);
    CHECK(first_hour_load(std::vector{0.0, -9.0}, 3.0, 1.0) == 0.0);

    Deployment deployment = level_model();
    deployment.set_peak_load(9.0);
    deployment.shape = Shape::daily;
    deployment.lowest_share = 0.1;
    deployment.peak_at_s = 0.0;
    BatchRun run{deployment};
    const std::int64_t most_alone = run.run(25.0 * hour_s).most_replicas;
    const double due_s = 11.0 * hour_s;
    run.dispatch = Dispatch{.backlog = 2.0 * due_s / run.request_work({}), .deadline_s = run.now_s() + due_s};
    run.run(hour_s);
    CHECK(stages_of(run).recommend.reason != Reason::batch_deadline);
    CHECK_FALSE(dispatcher_of(run).late);
    CHECK(run.run(due_s - hour_s).most_replicas <= most_alone);
    CHECK(run.dispatch->backlog + run.in_flight() == 0.0);
}

TEST_CASE(
    "batch: a deadline ranks as a reserve, and as load once its slack is used up, unless that is in vain") {
    Deployment deployment = level_model();
    deployment.gpu_budget = 5;
    BatchRun run{deployment};
    run.run(600.0);
    const double due_s = 4.0 * hour_s;
    run.dispatch = Dispatch{.backlog = 2.5 * due_s / run.request_work({}), .deadline_s = run.now_s() + due_s};
    run.run(300.0);
    CHECK(run.planner().without_budget().decode > Replicas{5});
    CHECK(run.planner().needs().decode.present <= Replicas{5});
    CHECK(dispatcher_of(run).late);
    run.run(900.0);
    CHECK(run.planner().needs().decode.present > Replicas{5});
    run.run(900.0);
    CHECK(run.planner().needs().decode.present <= Replicas{5});
}

TEST_CASE("batch: a deadline whose replicas never start is said to be late early") {
    Deployment deployment = level_model();
    deployment.pools = {
        {.config = {.name = "only"}, .startup_s = 60.0, .stock_outs = {{600.0, 9.0 * hour_s, 5}}}};
    BatchRun run{deployment};
    run.run(900.0);
    const double due_s = 6.0 * hour_s;
    run.dispatch = Dispatch{.backlog = 3.0 * due_s / run.request_work({}), .deadline_s = run.now_s() + due_s};
    run.run(hour_s);
    CHECK(dispatcher_of(run).late);
}

TEST_CASE("batch: prepaid GPUs") {
    Deployment deployment = level_model();
    deployment.gpu_budget = 9;
    BatchRun run{deployment};
    const std::int64_t most_alone = run.run(1200.0).most_replicas;
    run.dispatch = Dispatch{.backlog = 1e7, .prepaid = true};
    SUBCASE("a backlog takes the free budget, and gives it back") {
        CHECK(run.run(1200.0).attainment() > 99.0);
        CHECK(replicas_of(run) == 9);
        CHECK(stages_of(run).recommend.reason == Reason::batch_prepaid);
        CHECK(run.planner().needs().decode.forecast <= Replicas{most_alone});
        run.set_budget(6);
        CHECK(run.run(120.0).attainment() > 95.0);
        CHECK(replicas_of(run) == 6);
        CHECK(run.planner().without_budget().decode == Replicas{6});
        run.dispatch->backlog = 0.0;
        run.run(1200.0);
        CHECK(replicas_of(run) <= most_alone);
    }
    SUBCASE("a small backlog keeps no more than it can use") {
        run.run(1200.0);
        while (run.now_s() < 1.5 * hour_s) {
            run.dispatch->backlog = 3.0;
            run.step();
        }
        CHECK(replicas_of(run) <= most_alone + 1);
    }
    SUBCASE("without a budget or a maximum, nothing is known to be free") {
        run.set_budget(-1);
        CHECK(run.run(1200.0).most_replicas <= most_alone);
    }
    SUBCASE("other GPUs are not taken") {
        run.dispatch->prepaid = false;
        CHECK(run.run(1200.0).most_replicas <= most_alone);
    }
}

TEST_CASE("batch: dispatchers share the spare capacity") {
    using plan::pipeline::divide_unused;
    using plan::pipeline::LeaseWish;
    using Limits = std::vector<std::int64_t>;
    using Wishes = std::vector<LeaseWish>;
    CHECK(divide_unused(Wishes{{100, 0, 999}, {10, 0, 999}}) == Limits{50, 5});
    CHECK(divide_unused(Wishes{{100, 0, 999}, {100, 0, 10}}) == Limits{90, 10});
    CHECK(divide_unused(Wishes{{100, 0, 999}, {100, 0, 999, 80}}) == Limits{10, 90});
    // The newcomer waits until the other's requests have ended.
    CHECK(divide_unused(Wishes{{100, 95, 999}, {100, 0, 999}}) == Limits{50, 5});
    CHECK(divide_unused(Wishes{{0, 7, 999}}) == Limits{0});
    const Limits many = divide_unused(Wishes(100, {30, 0, 1}));
    CHECK(std::accumulate(many.begin(), many.end(), std::int64_t{0}) == 30);
}

TEST_CASE("batch: of 1,000 dispatchers, the first 100 are followed until their leases end") {
    plan::Planner planner{level_model().config()};
    const auto report = [&](int number, double at_s) {
        const std::string name = std::to_string(number);
        static_cast<void>(planner.step({at_seconds(at_s), BatchReported{name}}));
        return planner.policy().lease_of(name).has_value();
    };
    int followed = 0;
    for (int i = 0; i < 1000; ++i) followed += report(i, 1.0) ? 1 : 0;
    CHECK(followed == 100);
    CHECK(report(999, 20.0));
}

TEST_CASE("batch: single requests, which a traffic source counts with the others") {
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        CAPTURE(to_string(mode));
        trial::Setup setup = support::field_fleet({sim::Shape::constant, 3.0}, 4, mode);
        setup.planner.min_endpoint = 4;
        setup.planner.enable_throughput_scaling = setup.fleet.traffic_source = setup.fleet.frontend_metrics =
            true;
        setup.length = Seconds{1200.0};
        setup.batch = {INT32_MAX, {500.0, 0.3}, {300.0, 0.3}};
        const trial::Outcome outcome = trial::run(setup, 1);
        CHECK(outcome.targets.empty());
        CHECK(outcome.card.requests.attainment > 0.99);
        CHECK(outcome.batch.value().output_tokens > outcome.card.requests.output_tokens);
    }
}

}  // namespace dynaplan::unattended::batch_test
