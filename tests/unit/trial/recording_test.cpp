#include "trial/recording.hpp"

#include <vector>

#include <doctest/doctest.h>

#include "sim/fleet.hpp"
#include "sim/random.hpp"

using namespace dynaplan;
using namespace dynaplan::trial;

namespace {

ForwardPass pass(std::int64_t prompt, std::int64_t answers, std::int64_t context, double wall_time) {
    ForwardPass p;
    p.scheduled.sum_prefill_tokens = prompt;
    p.scheduled.num_decode_requests = answers;
    p.scheduled.sum_decode_kv_tokens = context;
    p.wall_time = wall_time;
    return p;
}

}  // namespace

TEST_CASE("pass fit: finds what each kind of work costs, and how far passes are from it") {
    sim::Random random{1};
    PassFit fit;
    for (int i = 0; i < 2000; ++i) {
        const auto prompt = static_cast<std::int64_t>(8000.0 * random.uniform());
        const auto answers = static_cast<std::int64_t>(1.0 + 200.0 * random.uniform());
        const auto context =
            static_cast<std::int64_t>(static_cast<double>(answers) * 4000.0 * random.uniform());
        const double time = 0.006 + 3e-5 * static_cast<double>(prompt) + 2e-5 * static_cast<double>(answers) +
                            1e-7 * static_cast<double>(context);
        fit.add(pass(prompt, answers, context, time * random.lognormal(0.02)));
    }
    fit.add(pass(0, 0, 0, 0.0));  // a heartbeat
    CHECK(fit.passes() == 2000);
    const auto found = fit.solve();
    REQUIRE(found.has_value());
    CHECK(found->time.base.count() == doctest::Approx(0.006).epsilon(0.1));
    CHECK(found->time.per_prefill_token.count() == doctest::Approx(3e-5).epsilon(0.01));
    CHECK(found->time.per_kv_token.count() == doctest::Approx(1e-7).epsilon(0.02));
    CHECK(found->noise == doctest::Approx(0.02).epsilon(0.2));
}

TEST_CASE("pass fit: no work makes a pass shorter, and few passes tell nothing") {
    PassFit fit;
    // Passes that get shorter the more there is to do: whatever that was, it was not the work.
    for (int i = 1; i <= 100; ++i) fit.add(pass(100 * i, 0, 0, 0.1 - 0.0005 * i));
    const auto found = fit.solve();
    REQUIRE(found.has_value());
    CHECK(found->time.per_prefill_token.count() >= 0.0);
    CHECK(found->time.base.count() > 0.05);
    PassFit few;
    for (int i = 1; i < 50; ++i) few.add(pass(100 * i, 0, 0, 0.1));
    CHECK_FALSE(few.solve().has_value());
}

TEST_CASE("recording: a fleet made of what another reported serves the same requests in the same time") {
    sim::FleetConfig real;
    real.traffic.load.rate = 12.0;
    real.traffic.kv_hit_rate = 0.25;
    for (const Role role : all_roles) real.role[role].startup.typical = Seconds{45.0};
    real.role.decode.replicas = 2;
    sim::Fleet fleet{real, 1};
    Recording recording;
    std::vector<Event> events;
    for (double t = 60.0; t <= 600.0; t += 60.0) {
        fleet.run_until(at_seconds(t), events);
        fleet.ask_traffic(Seconds{60.0}, at_seconds(t));
        if (t == 300.0) {
            ScaleTo more;
            more.decode = Replicas{3};
            fleet.apply(more, at_seconds(t), 0);
        }
    }
    fleet.run_until(at_seconds(601.0), events);
    for (const Event& event : events) recording.take(event);
    CHECK(recording.length() > Seconds{599.0});
    CHECK(recording.has_traffic(Mode::disagg));

    sim::FleetConfig made;
    for (const Role role : all_roles) made.role[role].engine.pass_time.affine = {Seconds{1.0}, {}, {}, {}};
    const std::vector<std::string> missing = recording.give_to(made);
    REQUIRE(missing.size() == 1);
    CHECK(missing[0].find("prefill: no startup time") != std::string::npos);
    CHECK(made.role.decode.replicas == 2);
    CHECK(made.role.decode.startup.typical.count() == doctest::Approx(45.0).epsilon(0.02));
    CHECK(made.traffic.kv_hit_rate == doctest::Approx(0.25));
    CHECK(made.traffic.trace.expected() == doctest::Approx(12.0 * 600.0).epsilon(0.05));
    const sim::Work work{0, 30, 90'000};
    CHECK(made.role.decode.engine.pass_time.of(work).count() ==
          doctest::Approx(real.role.decode.engine.pass_time.of(work).count()).epsilon(0.05));
}

TEST_CASE("recording: where nobody read the traffic, the engines' reports tell how much came, and when") {
    sim::FleetConfig real;
    real.traffic.load = {.shape = sim::Shape::step, .rate = 5.0, .peak = 20.0, .from = Seconds{300.0}};
    real.traffic.isl = {2000.0, 0.3, 30'000};
    real.traffic.osl = {150.0, 0.3, 3000};
    real.role.decode.replicas = 2;
    for (const std::int64_t prefill : {2, 1}) {  // one is too few for the second half: requests wait
        CAPTURE(prefill);
        real.role.prefill.replicas = prefill;
        sim::Fleet fleet{real, 1};
        std::vector<Event> events;
        fleet.run_until(at_seconds(600.0), events);
        Recording recording;
        for (const Event& event : events) recording.take(event);
        REQUIRE(recording.has_traffic(Mode::disagg));
        CHECK(recording.findings(Mode::disagg)[0].find("no traffic metrics were recorded") == 0);
        sim::FleetConfig made;
        recording.give_to(made);
        PerRole<double> halves;  // the first, the second
        for (const sim::ListedRequests& r : made.traffic.trace.entries) {
            (r.at < Seconds{300.0} ? halves.prefill : halves.decode) += r.requests;
            CHECK(r.isl == doctest::Approx(2000.0).epsilon(0.35));
            CHECK(r.osl == doctest::Approx(150.0).epsilon(0.1));
        }
        const auto came = static_cast<double>(sim::arrivals_of(real, 1, at_seconds(300.0)).size());
        const auto all = static_cast<double>(sim::arrivals_of(real, 1, at_seconds(600.0)).size());
        CHECK(halves.prefill == doctest::Approx(came).epsilon(0.03));
        CHECK(halves.decode == doctest::Approx(all - came).epsilon(0.03));
    }
}
