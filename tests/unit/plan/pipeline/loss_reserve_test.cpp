#include "plan/pipeline/reserves/loss_reserve.hpp"

#include <doctest/doctest.h>

namespace dynaplan::plan::pipeline::loss_reserve_test {
namespace {

constexpr double hour = 3600.0;

struct TenReplicas {
    LossRecord record;
    double now = 0.0;
    std::int64_t wanted = 10;
    bool updates = false;

    [[nodiscard]] double share() const { return record.need(0.01).share; }

    void run(double seconds, std::int64_t missing = 0, double missed = 0.0) {
        for (const double end = now + seconds; now < end; now += 5.0) {
            RoleTick tick;
            tick.now = at_seconds(now);
            tick.startup = Seconds{300.0};
            tick.counted_replicas = Replicas{wanted};
            tick.ready = Replicas{wanted - missing};
            tick.restraint.updating = Replicas{updates ? missing : 0};
            record.observe(tick, missed, share() > 0.0);
        }
    }
    // Requests miss only without a reserve.
    void lose(int times, std::int64_t replicas, double every_s, double missed = 0.5) {
        for (int i = 0; i < times; ++i) {
            run(every_s - 300.0);
            run(300.0, replicas, share() > 0.0 ? 0.0 : missed);
        }
    }
};

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: it begins with the second loss, and ends after the last") {
    lose(1, 2, hour / 2);
    CHECK(share() == 0.0);
    lose(1, 2, hour / 2);
    CHECK(share() >= 0.2);
    lose(40, 2, hour / 2);
    CHECK(share() == doctest::Approx(0.2).epsilon(0.05));
    run(5.0 * hour);
    CHECK(share() == 0.0);
}

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: losses that make no request miss get none") {
    lose(20, 2, hour / 2, 0.0);
    CHECK(share() == 0.0);
}

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: outages that no reserve would survive get none") {
    for (const std::int64_t lost : {10, 9}) {
        lose(3, lost, hour, 1.0);
        CHECK(share() == 0.0);
    }
}

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: a single replica that keeps being lost gets one") {
    wanted = 1;
    lose(3, 1, hour, 1.0);
    CHECK(share() > 0.0);
}

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: the steps of rolling updates are no losses") {
    updates = true;
    lose(20, 1, 400.0);
    CHECK(share() == 0.0);
}

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: rare losses fit into the error budget") {
    lose(6, 1, 20.0 * hour);
    CHECK(share() == 0.0);
}

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: a replica that never returns is one loss") {
    run(hour);
    run(24.0 * hour, 3, 1.0);
    CHECK(share() == 0.0);
}

TEST_CASE_FIXTURE(TenReplicas, "loss reserve: scale-downs and starts are no losses") {
    for (int i = 0; i < 10; ++i) {
        wanted = 10;
        run(300.0, 4, 1.0);
        run(600.0);
        wanted = 6;
        run(600.0);
    }
    CHECK(share() == 0.0);
}

TEST_CASE_FIXTURE(TenReplicas,
                  "loss reserve: it at most doubles the fleet, and a forgotten period takes it along") {
    lose(20, 7, hour / 2, 1.0);
    CHECK(share() == 0.5);
    record.forget(at_seconds(0.0), at_seconds(now));
    CHECK(share() == 0.0);
}

}  // namespace
}  // namespace dynaplan::plan::pipeline::loss_reserve_test
