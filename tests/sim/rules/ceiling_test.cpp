// A queue in the engines whose cause is not the limit of one replica.
#include <algorithm>
#include <cmath>
#include <cstdint>

#include <doctest/doctest.h>

#include "steady_rig.hpp"

namespace dynaplan::unattended::ceiling_test {
namespace {

Deployment without_a_gateway(std::int64_t replicas) {
    Deployment deployment = steady_deployment(without_pools(replicas));
    deployment.source = Source::none;
    deployment.gpu_budget = 1000;
    return deployment;
}

bool add_queue(FpmArrived& report, double requests) {
    report.fpm.pass.queued.num_prefill_requests = std::llround(requests);
    report.fpm.pass.queued.sum_prefill_tokens = 500 * std::llround(requests);
    return true;
}

TEST_CASE("ceiling: a store that all replicas share does not multiply the fleet") {
    for (const std::int64_t replicas : {6, 30}) {
        SteadyRig fleet{without_a_gateway(replicas), {}};
        const double usual = 0.8 * static_cast<double>(replicas);
        fleet.load = usual;
        fleet.run(900);
        // The store feeds no more than this, and the other requests wait in the engines.
        fleet.load = 1.1 * usual;
        fleet.on_report = [&](FpmArrived& report) {
            const double waiting = std::min(fleet.now - 900.0, 300.0) * usual;  // until their clients leave
            return add_queue(report, waiting / static_cast<double>(fleet.ready(0)));
        };
        fleet.run(3600);
        fleet.on_report = {};
        fleet.load = usual;
        fleet.run(7200);
        INFO(fleet.history());
        CHECK(fleet.peak(0.0) <= 3 * replicas);
        CHECK(fleet.target() <= replicas + replicas / 3);
        CHECK(fleet.stages().demand.load.value() < 1.25 * usual);
    }
}

TEST_CASE("ceiling: a few requests that wait for good do not multiply the fleet") {
    for (const double stuck : {1.0, 4.0, 12.0}) {
        SteadyRig fleet{without_a_gateway(6), {}};
        fleet.load = 3.0;
        fleet.run(900);
        const std::int64_t usual = fleet.target();
        fleet.on_report = [&](FpmArrived& report) {
            return add_queue(report, std::min(stuck, (fleet.now - 900.0) / 20.0));
        };
        fleet.run(7200);
        INFO(stuck, " on each, ", fleet.history());
        CHECK(fleet.peak(900.0) <= 2 * usual + 1);
        CHECK(fleet.target() <= 2 * usual);
    }
}

}  // namespace
}  // namespace dynaplan::unattended::ceiling_test
