// What the planner shows of each engine, against simulated engines whose pass times are known.
#include <doctest/doctest.h>

#include <map>

#include "default_preset.hpp"
#include "report/engine_comparison.hpp"
#include "report/engine_comparison_json.hpp"
#include "support/capacity_estimates.hpp"

namespace engine_comparison_test {

using namespace dynaplan;
using namespace dynaplan::sim;
using report::ComparedEngine;
using report::EngineComparison;

namespace {

constexpr double slowness = 1.6;

// Four replicas of each role, of which the last is slow. The planner only advises, so they stay.
Setup with_a_slow_engine(Mode mode, bool scraped, double rate) {
    Setup setup = setup_of(mode);
    setup.planner.advisory = true;
    setup.planner.enable_throughput_scaling = setup.fleet.traffic_source = false;
    setup.fleet.scrape_interval = Seconds{scraped ? 1.0 : 0.0};
    setup.fleet.traffic.load.rate = rate;
    for (const Role role : all_roles) {
        setup.fleet.role[role].replicas = 4;
        setup.fleet.role[role].variants = {{}, {}, {}, {slowness}};
    }
    setup.length = Seconds{300.0};
    return setup;
}

bool is_slow(const ComparedEngine& engine) { return std::stoi(engine.key.worker_id) % 4 == 0; }

struct Witness {
    Effects step(const Event& event) {
        if (const auto* e = std::get_if<FpmArrived>(&event.body)) {
            PerRole<std::int64_t>& most = largest[e->fpm.worker_id];
            most.prefill = std::max(most.prefill, e->fpm.pass.scheduled.sum_prefill_tokens);
            most.decode = std::max(most.decode, e->fpm.pass.scheduled.num_decode_requests);
        }
        return planner.step(event);
    }
    plan::Planner planner;
    std::map<std::string, PerRole<std::int64_t>> largest{};
};

struct Run {
    explicit Run(const Setup& setup) : witness{plan::Planner{setup.planner}}, fleet{setup.fleet, 1} {
        until(setup.length.count());
    }
    void until(double seconds) { loop.run_until(now = at_seconds(seconds)); }
    [[nodiscard]] EngineComparison compare(Role role, bool charts = false) const {
        return report::compare_engines(report::survey_role(witness.planner, role, now), charts);
    }

    Witness witness;
    Fleet fleet;
    ClosedLoop<Witness, Fleet> loop{witness, fleet, {}};
    TimePoint now{};
};

double true_seconds(const model::PassShape& pass, bool slow) {
    const AffineTime time;
    return (slow ? slowness : 1.0) * (time.base + time.per_prefill_token * pass.tokens +
                                      time.per_decode_request * pass.batch + time.per_kv_token * pass.kv)
                                         .count();
}

double error_of(double stated, double truth) { return std::abs(stated / truth - 1.0); }

// The rate at which one such engine misses the targets for half of its requests.
double true_capacity(Setup setup, Role role, bool slow) {
    for (const Role each : all_roles) {
        setup.fleet.role[each].replicas = each == role ? 1 : 8;
        setup.fleet.role[each].variants = {{slow && each == role ? slowness : 1.0}};
    }
    trial::Setup alone;
    alone.fleet = setup.fleet;
    alone.length = Seconds{120.0};
    return support::measured_capacity(alone, 1);
}

// The largest relative errors.
constexpr double measured_error = 0.1;
constexpr double estimated_error = 0.3;
constexpr double speed_error = 0.05;

void check_times(const ComparedEngine& engine, const report::PassScale& scale,
                 const report::PassTimes& times) {
    REQUIRE(times.seconds.size() == scale.batches.size());
    CHECK(std::ranges::any_of(times.seconds, [](const auto& time) { return time.has_value(); }));
    for (std::size_t i = 0; i < scale.batches.size(); ++i) {
        const std::optional<report::Figure>& time = times.seconds[i];
        if (!time) continue;
        INFO("batch ", scale.batches[i]);
        CHECK(error_of(time->value, true_seconds(scale.shape(scale.batches[i]), is_slow(engine))) <
              (time->measured ? measured_error : estimated_error));
        if (time->measured)
            CHECK(scale.batches[i] <= 1.1 * static_cast<double>(times.largest_batch.value() + 1));
    }
}

void check_role(const Run& run, Role role) {
    const EngineComparison all = run.compare(role);
    REQUIRE(all.engines.size() == 4);
    CHECK(is_slow(all.engines.front()));
    for (const ComparedEngine& engine : all.engines) {
        INFO(to_string(role), " engine ", engine.key.worker_id);
        CHECK(error_of(engine.speed.value_or(report::Figure{}).value,
                       is_slow(engine) ? 1.0 / slowness : 1.0) < speed_error);
        for (std::size_t i = 0; i < all.scales.size(); ++i) {
            check_times(engine, all.scales[i], engine.times[i]);
            CHECK(engine.times[i].largest_batch ==
                  run.witness.largest.at(engine.key.worker_id)[all.scales[i].phase]);
        }
    }
}

// Passes of exactly these batches, 50 a second, in turn.
struct Fed {
    explicit Fed(const PlannerConfig& config = setup_of(Mode::decode).planner) : planner{config} {}
    void run(int passes, const std::vector<std::int64_t>& batches,
             const std::map<std::string, double>& slower) {
        for (int i = 0; i < passes; ++i) {
            now += Seconds{0.02};
            Fpm fpm;
            fpm.pass.counter_id = ++counter;
            ScheduledRequests& work = fpm.pass.scheduled;
            work.num_decode_requests = batches[static_cast<std::size_t>(i) % batches.size()];
            work.sum_decode_kv_tokens = 1000 * work.num_decode_requests;
            for (const auto& [name, factor] : slower) {
                fpm.worker_id = name;
                fpm.pass.wall_time = factor * true_seconds(model::PassShape::of(work), false);
                (void)planner.step({now, FpmArrived{Role::decode, fpm}});
            }
        }
    }
    [[nodiscard]] report::RoleSurvey survey() const {
        return report::survey_role(planner, Role::decode, now);
    }
    [[nodiscard]] EngineComparison compare(bool charts = false) const {
        return report::compare_engines(survey(), charts);
    }

    plan::Planner planner;
    TimePoint now{};
    std::int64_t counter = 0;
};

// For each batch of the first scale: m if it is measured, ~ if it is estimated, and - if it is unknown.
std::string marks_of(const ComparedEngine& engine) {
    std::string marks;
    for (const auto& time : engine.times.front().seconds) marks += !time ? '-' : time->measured ? 'm' : '~';
    return marks;
}

}  // namespace

TEST_CASE("engines: pass times and speeds are the true ones, behind any router") {
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        for (const bool scraped : {false, true}) {
            for (const Routing routing : {Routing::least_backlog, Routing::round_robin}) {
                for (const double rate : {3.0, 12.0}) {
                    INFO(to_string(mode), ", scraped ", scraped, ", routing ", routing, ", rate ", rate);
                    Setup setup = with_a_slow_engine(mode, scraped, rate);
                    setup.fleet.routing = routing;
                    const Run run{setup};
                    for (const Role role : roles_in(mode)) check_role(run, role);
                }
            }
        }
    }
}

TEST_CASE("engines: a capacity or its range has what such an engine serves alone") {
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        const Setup setup = with_a_slow_engine(mode, false, 12.0);
        const Run with_fpms{setup};
        const Run scraped{with_a_slow_engine(mode, true, 12.0)};
        const std::array truths{true_capacity(setup, Role::decode, false),
                                true_capacity(setup, Role::decode, true)};
        for (const Run* run : {&with_fpms, &scraped}) {
            for (const ComparedEngine& engine : run->compare(Role::decode).engines) {
                INFO(to_string(mode), ", scraped ", run == &scraped, ", engine ", engine.key.worker_id);
                const double truth = truths.at(is_slow(engine) ? 1 : 0);
                const auto [least, most] = engine.capacity_range.value();
                CHECK((error_of(engine.capacity_rps.value().value, truth) < 0.3 ||
                       (least < 1.1 * truth && truth < most)));
            }
        }
        if (mode == Mode::agg) continue;
        // A prefill engine is full when it computes prompts all the time.
        for (const ComparedEngine& engine : with_fpms.compare(Role::prefill).engines) {
            const double prompt_s = true_seconds({setup.fleet.traffic.isl.mean}, is_slow(engine));
            CHECK(error_of(engine.capacity_rps.value().value, 1.0 / prompt_s) < 0.15);
        }
    }
}

TEST_CASE("engines: those of a slower pool have their own times") {
    for (const bool scraped : {false, true}) {
        CAPTURE(scraped);
        Setup setup = with_a_slow_engine(Mode::agg, scraped, 12.0);
        RoleConfig fast = setup.fleet.role.decode;
        fast.replicas = 3;
        fast.variants = {{}};
        RoleConfig slow = fast;
        slow.replicas = 1;
        slow.variants = {{slowness}};
        setup.fleet.pools = {{"fast", Role::decode, fast}, {"slow", Role::decode, slow}};
        setup.planner.pools = {{.name = "fast"}, {.name = "slow"}};
        const Run run{setup};
        check_role(run, Role::decode);
        const auto engines = run.compare(Role::decode).engines;
        CHECK(engines.front().pool == "slow");
        CHECK(engines.back().pool == "fast");
        CHECK(engines.front().capacity_rps.value().value < engines.back().capacity_rps.value().value / 1.4);
    }
}

TEST_CASE("engines: the classic policy lists the engines, and says that it has no models of them") {
    PlannerConfig config = setup_of(Mode::decode).planner;
    config.preset = Preset::dynamo;
    config.policy = dynamo_policy();
    Fed fed{config};
    fed.run(1000, {8, 16, 24}, {{"a", 1.0}, {"b", 1.5}});
    CHECK(fed.survey().note == "The classic policy has no models of single engines.");
    REQUIRE(fed.compare().engines.size() == 2);
    CHECK(!fed.compare().engines.front().capacity_rps);
}

TEST_CASE("engines: one that slows down shows it within a minute, and then settles") {
    for (const bool scraped : {false, true}) {
        CAPTURE(scraped);
        Setup setup = with_a_slow_engine(Mode::agg, scraped, 12.0);
        setup.fleet.role.decode.variants = {{}};
        setup.fleet.faults = {{.role = Role::decode, .replica = 3, .from = setup.length, .factor = slowness}};
        Run run{setup};
        CHECK(run.compare(Role::decode).engines.front().speed.value().value > 0.9);
        for (const auto& [after_s, bound] : {std::pair{60.0, 0.25}, {900.0, 0.05}}) {
            run.until(setup.length.count() + after_s);
            const ComparedEngine slowest = run.compare(Role::decode).engines.front();
            CHECK(is_slow(slowest));
            CHECK(error_of(slowest.speed.value().value, 1.0 / slowness) < bound);
        }
    }
}

TEST_CASE("engines: what lies beyond the measured batches is an estimate or unknown") {
    Fed steady;
    steady.run(500, {20}, {{"a", 1.0}});
    CHECK(steady.compare().scales.front().batches == std::vector<double>{1, 4, 8, 16, 20, 32});
    const ComparedEngine alone = steady.compare().engines.front();
    CHECK(marks_of(alone) == "----m-");
    CHECK(!alone.speed);
    CHECK(!alone.capacity_rps.value_or(report::Figure{}).measured);

    Fed varied;
    varied.run(500, {16, 18, 20, 22, 24, 20, 20}, {{"a", 1.0}});
    CHECK(marks_of(varied.compare().engines.front()) == "~~~mm~");

    Fed with_a_gap;
    with_a_gap.run(500, {1, 64, 64}, {{"a", 1.0}});
    CHECK(with_a_gap.compare().scales.front().batches == std::vector<double>{1, 16, 32, 64, 128});
    CHECK(marks_of(with_a_gap.compare().engines.front()) == "m~mm~");
}

TEST_CASE("engines: a new one does not borrow the figures of the others") {
    Fed fed;
    fed.run(500, {8, 16, 24}, {{"a", 1.0}, {"b", 1.0}});
    fed.run(20, {8, 16, 24}, {{"a", 1.0}, {"b", 1.0}, {"new", 2.0}});
    const ComparedEngine young = fed.compare().engines.back();
    CHECK(young.key.worker_id == "new");
    CHECK(marks_of(young) == "-----");
    CHECK(!young.speed);
    CHECK(!young.capacity_rps);
    CHECK(young.times.front().largest_batch == 24);
}

TEST_CASE("engines: a model that its passes contradict gives estimates, or only a curve") {
    Fed fed;
    fed.run(500, {8, 16, 24}, {{"a", 1.0}});
    report::RoleSurvey survey = fed.survey();
    for (model::PassSample& pass : survey.engines.front().passes) pass.seconds *= 1.3;
    CHECK(marks_of(fed.compare().engines.front()) == "~~mm~");
    CHECK(marks_of(report::compare_engines(survey, false).engines.front()) == "~~~~~");
    for (model::PassSample& pass : survey.engines.front().passes) pass.seconds *= 2.0;
    const ComparedEngine refuted = report::compare_engines(survey, true).engines.front();
    CHECK(marks_of(refuted) == "-----");
    CHECK(!refuted.times.front().curve.empty());
}

TEST_CASE("engines: one that is too slow for the target when idle has no capacity") {
    Fed fed;
    fed.run(15'000, {8, 16, 24}, {{"a", 1.0}, {"b", 1.0}, {"c", 1.0}, {"broken", 12.0}});
    const auto engines = fed.compare().engines;
    CHECK(engines.front().capacity_rps.value().value == 0.0);
    CHECK(engines.back().capacity_rps.value().value > 0.0);
    CHECK(fed.survey().note.starts_with("An engine with a capacity of 0"));
}

TEST_CASE("engines: a chart of many has the slowest and the fastest") {
    std::map<std::string, double> slower;
    for (int i = 0; i < 30; ++i) slower[std::to_string(i)] = 1.0 + 0.02 * i;
    Fed fed;
    fed.run(200, {8, 16, 24}, slower);
    const auto is_charted = [](const ComparedEngine& engine) { return !engine.times.front().curve.empty(); };
    const auto engines = fed.compare(true).engines;
    CHECK(std::ranges::count_if(engines, is_charted) == report::most_charted_engines);
    CHECK((engines.front().key.worker_id == "29" && is_charted(engines.front())));
    CHECK((engines.back().key.worker_id == "0" && is_charted(engines.back())));
    CHECK(std::ranges::none_of(fed.compare().engines, is_charted));
}

TEST_CASE("engines: a look changes no state, and a restored planner shows the same") {
    Fed fed;
    fed.run(1000, {8, 16, 24}, {{"a", 1.0}, {"b", 1.5}});
    const auto json = [&fed] {
        return report::engine_comparison_json(std::vector{report::DeploymentSurvey{"chat", {fed.survey()}}},
                                              true);
    };
    const std::string state = fed.planner.save();
    const std::string shown = json();
    CHECK(fed.planner.save() == state);
    fed.planner = plan::Planner::load(state).value();
    CHECK(json() == shown);
}

}  // namespace engine_comparison_test
