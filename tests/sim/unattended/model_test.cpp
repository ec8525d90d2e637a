// Checks the fluid fleet and the rules themselves, without a planner.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "finite.hpp"
#include "rules.hpp"

namespace dynaplan::unattended::model_test {

namespace {

// A level load of 10 decode replicas behind a frontend.
Deployment level_deployment(std::uint64_t seed) {
    Deployment p{seed};
    p.source = Source::frontend;
    p.lowest_share = 1.0;
    p.peak_rate = 10.0 * p.capacity(Role::decode);
    p.startup_s = step_s;
    return p;
}

struct Totals {
    Requests requests;
    double waiting = 0.0;            // at the end
    double reported_rejected = 0.0;  // by `unserved` events
    double reported_started = 0.0;   // by the decode engines' totals
    [[nodiscard]] double in_time() const { return requests.in_time / requests.arrived; }
};

// Ten minutes with `factor` times the replicas that the load needs.
Totals serve_with(const Deployment& p, double factor, std::vector<Disturbance> disturbances = {}) {
    for (Disturbance& d : disturbances) d.end_s = run_s;
    Fleet fleet{p, disturbances};
    const auto count = [&](Role role) {
        return Replicas{std::llround(std::ceil(factor * p.load(role, 0.0)))};
    };
    ScaleTo order;
    order.decode = count(Role::decode);
    if (p.mode == Mode::disagg) order.prefill = count(Role::prefill);
    fleet.apply(order, TimePoint{}, 0);
    Totals t;
    std::vector<Event> events;
    for (int i = 0; i < 120; ++i) {
        fleet.run_until(at_seconds(i * step_s), events);
        for (const auto member : {&Requests::arrived, &Requests::rejected, &Requests::gave_up,
                                  &Requests::started, &Requests::in_time})
            t.requests.*member += fleet.last_step().*member;
    }
    t.waiting = fleet.waiting();
    for (const Event& event : events) {
        if (const auto* e = std::get_if<UnservedObserved>(&event.body))
            t.reported_rejected += e->rejected.value_or(0.0);
        if (const auto* e = std::get_if<FpmArrived>(&event.body); e != nullptr && e->role == Role::decode)
            t.reported_started += e->totals.value_or(PassTotals{}).requests;
    }
    return t;
}

// 20 replicas of each role that serve every request in time. `change` edits each step.
Run scripted(std::vector<Disturbance> disturbances, const std::function<void(double, Step&)>& change) {
    Run r{std::move(disturbances), std::vector<Step>(static_cast<std::size_t>(run_s / step_s)), {}};
    double at_s = 0.0;
    for (Step& step : r.steps) {
        step.requests.eligible = step.requests.in_time = 100.0;
        for (const Role role : all_roles) step.role[role].ready = step.role[role].target = 20.0;
        change(std::exchange(at_s, at_s + step_s) / hour_s, step);
    }
    return r;
}

// The names of the rules that such a run breaks.
std::string verdict_on(const Disturbance& d, const std::function<void(double hours, Step&)>& change) {
    const Run twin = scripted({}, [](double /*hours*/, Step& /*step*/) {});
    std::string names;
    for (const std::string& rule : broken_rules(level_deployment(0), scripted({d}, change), twin))
        names += (names.empty() ? "" : ", ") + rule.substr(0, rule.find(':'));
    return names;
}

}  // namespace

TEST_CASE("model: a fleet meets the targets above its load, and misses them below it") {
    for (std::uint64_t seed = 0; seed < 12; ++seed) {
        CAPTURE(seed);
        const Deployment p = level_deployment(seed);
        CHECK(serve_with(p, 1.15).in_time() > 0.99);
        CHECK(serve_with(p, 0.8).in_time() < 0.2);
    }
}

TEST_CASE("model: every request is accounted for and reported, and replicas cure only a limit per replica") {
    for (std::uint64_t seed = 0; seed < 12; ++seed) {
        const Deployment p = level_deployment(seed);
        const double queue_s = seed % 2 == 0 ? 0.0 : 10.0;
        const double half = p.batch_at_rate(p.capacity(Role::decode) / 2.0);
        const double few = 0.3 * p.peak_rate * p.osl * p.speed.decode.fixed_s;
        for (const Disturbance& d :
             {Disturbance{.kind = Kind::replica_limit, .size = half, .queue_s = queue_s},
              Disturbance{.kind = Kind::rate_limit, .size = 0.6 * p.peak_rate, .queue_s = queue_s},
              Disturbance{.kind = Kind::concurrency_limit, .size = few, .queue_s = queue_s},
              Disturbance{.kind = Kind::quota, .size = 0.4}}) {
            INFO("seed ", seed, ", ", d.describe());
            const Totals t = serve_with(p, 1.2, {d});
            const Requests& r = t.requests;
            CHECK(r.started + r.rejected + r.gave_up + t.waiting == doctest::Approx(r.arrived));
            CHECK(t.reported_rejected == doctest::Approx(r.rejected));
            CHECK(t.reported_started == doctest::Approx(r.started));
            CHECK(t.in_time() < 0.7);
            const double with_more = serve_with(p, 3.5, {d}).in_time();
            CHECK((d.curable() ? with_more > 0.97 : with_more < 0.7));
        }
    }
}

TEST_CASE("model: the first 200 seeds have every disturbance, both modes, and small and large fleets") {
    std::set<Kind> kinds;
    std::set<std::pair<Mode, bool>> fleets;
    int curable_with_incurable = 0;
    for (std::uint64_t seed = 0; seed < 200; ++seed) {
        const Deployment p{seed / seeds_per_twin};
        fleets.emplace(p.mode, p.load(Role::decode, 0.0) > 30.0);
        const std::vector<Disturbance> drawn = draw_disturbances(p, seed);
        for (const Disturbance& d : drawn) kinds.insert(d.kind);
        curable_with_incurable += std::ranges::any_of(drawn, &Disturbance::curable) &&
                                  std::ranges::any_of(drawn, &Disturbance::incurable);
    }
    CHECK(kinds.size() == kind_count);
    CHECK(fleets.size() == 4);
    CHECK(curable_with_incurable >= 20);
}

TEST_CASE("rules: trials with waits that double pass, and each way to do worse is named") {
    const Disturbance quota{
        .kind = Kind::quota, .begin_s = hour_s, .end_s = 5.0 * hour_s, .size = 0.1, .trial = 1.5};
    const auto with = [&](double trial, double kept, double kept_until, bool baseline) {
        return verdict_on(quota, [&](double hours, Step& step) {
            const auto tries = [&](double from) { return hours >= from && hours < from + 0.15; };
            RoleStep& s = step.role.decode;
            if (hours >= 1.0 && hours < kept_until) s.target = kept;
            if (tries(1.0) || tries(1.4) || tries(2.1) || tries(3.3)) s.target = trial;
            if (baseline && hours >= 1.15 && hours < 5.1) s.baselines.emplace_back();
        });
    };
    CHECK(with(30.0, 20.0, 5.0, true).empty());
    CHECK(with(37.0, 20.0, 5.0, true) == "bounded peak");
    CHECK(with(30.0, 24.0, 5.0, true) == "bounded mean");
    CHECK(with(30.0, 24.0, 8.0, true) == "bounded mean, forgets");
    CHECK(with(30.0, 20.0, 5.0, false) == "baseline");
}

TEST_CASE("rules: an uncured shortage and a scale-down in an outage are named") {
    const auto lasting = [](Kind kind) {
        return Disturbance{.kind = kind, .begin_s = hour_s, .end_s = 4.0 * hour_s};
    };
    CHECK(verdict_on(lasting(Kind::replica_limit), [](double hours, Step& step) {
              if (hours < 4.0) step.requests.in_time = 95.0;
          }) == "cured");
    CHECK(verdict_on(lasting(Kind::gateway_outage), [](double hours, Step& step) {
              if (hours > 1.05 && hours < 4.0) step.role.decode.target = 1.0;
          }) == "holds");
}

TEST_CASE("rules: a number that is not finite is found deep in a report") {
    DiagnosticsReport report;
    Stages& stages = report.why.role.decode.emplace().stages.emplace();
    CHECK(first_not_finite(report) == nullptr);
    stages.capacity.gain = std::numeric_limits<double>::quiet_NaN();
    CHECK(first_not_finite(report) != nullptr);
}

}  // namespace dynaplan::unattended::model_test
