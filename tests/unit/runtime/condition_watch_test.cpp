#include "runtime/condition_watch.hpp"

#include <doctest/doctest.h>

#include "runtime/fixtures.hpp"

namespace dynaplan::runtime::condition_watch_test {
namespace {

struct WatchedRig : Rig {
    WatchedRig() {
        bus.connected = true;
        service.start(true);
        service.take(EventBody{BusChanged{true}});
    }
    std::string text() {
        std::string all;
        for (const explain::Condition& one : watch.look({}, false)) all += one.message;
        return all;
    }
    void heartbeat(const std::string& worker, std::int64_t queued) {
        FpmArrived arrived{Role::decode, {}};
        arrived.fpm.worker_id = worker;
        arrived.fpm.pass.counter_id = ++counter;
        arrived.fpm.pass.queued.num_decode_requests = queued;
        service.take(EventBody{std::move(arrived)});
    }

    Surroundings around;
    ConditionWatch watch{service, around};
};

TEST_CASE("condition watch: a stuck engine is named until it runs a pass, also after its hold has ended") {
    WatchedRig rig;
    rig.run(30.0, {"a", "b"}, 50'000);
    rig.heartbeat("b", 3);
    std::int64_t queued = 0;
    SUBCASE("it reports its queue") { queued = 3; }
    SUBCASE("its heartbeats show no queue") {}
    for (int second = 31; second <= 930; ++second) {
        rig.run(second, {"a"}, 50'000);
        rig.heartbeat("b", queued);
    }
    CHECK(rig.text().find("Engine b has requests, but has made no progress for 15 minutes.") !=
          std::string::npos);
    rig.run(931.0, {"a", "b"}, 50'000);
    CHECK(rig.text().find("progress") == std::string::npos);
}

TEST_CASE("condition watch: refused messages are the cause only while no engine is heard") {
    WatchedRig rig;
    rig.bus.refuse("wrong_type");
    CHECK(rig.text().starts_with("Every message of the engines is refused (wrong_type)"));
    rig.run(1.0, {"a"}, 50'000);
    rig.bus.refuse("wrong_type");
    CHECK(rig.text().find("refused") == std::string::npos);
}

}  // namespace
}  // namespace dynaplan::runtime::condition_watch_test
