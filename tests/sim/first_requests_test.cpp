// What a planner does while it hardly knows the capacity.
#include <doctest/doctest.h>

#include "support/field_fleet.hpp"
#include "support/scraping_planner.hpp"

namespace first_requests_test {
namespace {

using namespace dynaplan;

struct Device {
    sim::AffineTime time;
    double itl_s;
    double rps;  // at that ITL
};

constexpr std::array devices{
    Device{{Seconds{0.006}, Seconds{2.9e-5}, Seconds{2e-5}, Seconds{1e-7}}, 0.03, 9.9},
    Device{{Seconds{0.06}, Seconds{1e-4}, Seconds{1e-4}, Seconds{2.5e-7}}, 0.15, 2.3},
    Device{{Seconds{0.012}, Seconds{1e-5}, Seconds{4e-4}, Seconds{0.0}}, 0.04, 11.7}};

trial::Setup one_replica(const Device& device, double load) {
    trial::Setup s = support::field_fleet({sim::Shape::constant, load * device.rps}, 1);
    s.fleet.role.decode.engine.pass_time.affine = device.time;
    s.planner.itl = Seconds{device.itl_s};
    s.length = Seconds{45};
    return s;
}

// Counts the runs that have ordered a replica.
int orders_in(const trial::Setup& s, std::uint64_t seeds) {
    int orders = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        for (const trial::Outcome& outcome :
             {trial::run(s, seed), support::run_scraped(s, support::PageStyle::vllm, seed)}) {
            orders += outcome.targets.empty() ? 0 : 1;
        }
    }
    return orders;
}

TEST_CASE("first requests: a load that one replica serves in time orders none") {
    for (const Device& device : devices) {
        for (const double load : {0.1, 0.3}) {
            INFO(device.rps, " requests/s, at ", load);
            CHECK(orders_in(one_replica(device, load), 20) == 0);
        }
    }
}

TEST_CASE("first requests: a few clients that wait for each answer order no replica") {
    for (const Device& device : devices) {
        for (const double clients : {1.0, 2.0}) {
            trial::Setup s = one_replica(device, 1.0);
            s.fleet.clients.concurrency = sim::Load{sim::Shape::constant, clients};
            s.length = Seconds{1200};
            INFO(device.rps, " requests/s, ", clients, " clients");
            CHECK(orders_in(s, 3) == 0);
        }
    }
}

}  // namespace
}  // namespace first_requests_test
