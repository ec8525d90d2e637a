// A model that comes back starts from its last load, and only while nothing better is known.
#include <doctest/doctest.h>

#include "steady_rig.hpp"

namespace last_load_test {

using namespace dynaplan;
using namespace dynaplan::unattended;

namespace {

class BusyModel : public SteadyRig {
public:
    explicit BusyModel(const Settings& settings = {}, std::vector<Pool> pools = without_pools(24),
                       Source source = Source::none)
        : SteadyRig{std::move(pools), settings} {
        deployment.source = source;
        serve(20.0, 900);
        usual = target();
        decisions.clear();
        most_gpus = 0;
    }

    // All pods go, and each workload returns with this count.
    void recreate(std::int64_t count) {
        for (std::size_t i = 0; i < deployment.pools.size(); ++i) {
            pool(i).lose(1.0);
            pool(i).set_target(count, now);
        }
    }
    void pin(std::int64_t count) { feed(ConfigChanged{{{"min_endpoint", count}, {"max_endpoint", count}}}); }
    void unpin(std::int64_t minimum = 1) {
        feed(ConfigChanged{{{"min_endpoint", minimum}, {"max_endpoint", {}}}});
    }
    void check_orders_the_last_need() {
        run(2 * step_s);
        CHECK(target() >= 21);
        CHECK(target() <= usual + 1);
        CHECK(decided(Reason::last_load_applied));
    }

    [[nodiscard]] std::string story() const {
        std::string text;
        for (const ScaleTo& d : decisions)
            text += std::to_string(d.decode.value().count()) + " " + std::string{to_string(d.reason)} + "; ";
        return text;
    }

    std::int64_t usual = 0;
};

}  // namespace

TEST_CASE("last load: a workload that is created again gets its replicas in one order") {
    for (const int count : {0, 1, 3}) {
        CAPTURE(count);
        BusyModel model;
        model.recreate(count);
        model.check_orders_the_last_need();
        CHECK(model.planner.needs().decode.present.value_or(*model.planner.without_budget().decode) >=
              Replicas{21});
        model.run(steady_startup_s + 10);
        CHECK(model.run(600) > 0.95);
        CHECK(model.most_gpus <= model.usual + 3);
    }
}

TEST_CASE("last load: it outlasts a pin of hours and restarts of the planner, but not a day") {
    for (const int count : {0, 1}) {
        CAPTURE(count);
        BusyModel model;
        model.pin(count);
        model.run(3 * hour_s);
        REQUIRE(model.target() == count);
        model.restart(600);
        model.run(60);
        model.unpin();
        model.check_orders_the_last_need();
    }
    BusyModel model;
    model.pin(0);
    model.run(25 * hour_s);
    model.unpin();
    model.run(30);
    CHECK(model.target() == 1);
}

TEST_CASE("last load: engines that drain before they go do not lower it") {
    BusyModel model{{{"scale_down_window_s", 600.0}}};
    model.load = 0.0;
    model.run(150);
    model.recreate(1);
    model.check_orders_the_last_need();
}

TEST_CASE("last load: a load that fell long before is not ordered") {
    BusyModel model{{{"scale_down_window_s", 3600.0}}};
    model.load = 4.0;
    model.run(400);
    model.recreate(1);
    model.run(30);
    CHECK((model.target() == 4 || model.target() == 5));
}

TEST_CASE("last load: it holds while clients back off, and ends once the replicas serve") {
    BusyModel model;
    model.pool().set_target(1, model.now);
    model.load = 0.5;
    model.disturbances.clear();  // so few even arrivals would look like the limit of a router
    model.check_orders_the_last_need();
    model.run(steady_startup_s + 30);
    CHECK(model.ready(0) >= 21);
    model.run(900);
    INFO(model.story());
    CHECK(model.target() <= 2);
}

TEST_CASE("last load: it ends if the few replicas keep having room") {
    BusyModel model;
    model.pin(3);
    model.run(30);
    model.load = 1.5;
    model.run(600);
    model.unpin();
    model.run(300);
    CHECK(model.most_gpus <= model.usual);
    CHECK(model.target() <= 3);
}

TEST_CASE("last load: the planner's own scale-down does not bring it back") {
    BusyModel model{{{"scale_down_window_s", 5.0}, {"scale_down_rate", 100.0}}};
    model.load = 1.5;
    model.run(90);
    REQUIRE(model.target() <= 3);
    model.load = 4.0;
    model.run(300);
    CHECK(!model.decided(Reason::last_load_applied));
}

TEST_CASE("last load: a model that was idle does not wake at its old peak") {
    for (const bool pinned : {false, true}) {
        CAPTURE(pinned);
        BusyModel model{{{"min_endpoint", std::int64_t{0}}}, without_pools(24), Source::gateway};
        if (pinned) model.pin(0);
        model.load = 0.0;
        model.run(1800);
        model.unpin(0);
        model.run(60);
        REQUIRE(model.target() == 0);
        model.deployment.source = Source::none;
        model.feed(UnservedObserved{.window = Seconds{5.0}, .unrouted = 1.0, .can_wake = true});
        model.run(30);
        CHECK(model.target() == 1);
    }
}

TEST_CASE("last load: a gateway's count lowers it") {
    for (const double load : {5.0, 20.0}) {
        CAPTURE(load);
        BusyModel model{{}, without_pools(24), Source::gateway};
        model.pin(0);
        model.load = load;
        model.run(600);
        model.unpin();
        model.run(10);
        CHECK(model.target() >= load);
        model.run(600);
        INFO(model.story());
        CHECK(model.target() <= 1.2 * load + 1.0);
        for (const ScaleTo& decision : model.decisions)
            CHECK(decision.decode <= Replicas{std::llround(1.5 * load + 2.0)});
    }
}

TEST_CASE("last load: a traffic reading lowers it") {
    BusyModel model;
    model.pin(0);
    model.run(300);
    Traffic traffic;
    traffic.duration = Seconds{60.0};
    traffic.num_req = 5.0 * 60.0 * model.replica_rps;
    traffic.isl = model.deployment.isl;
    traffic.osl = model.deployment.osl;
    model.feed(TrafficObserved{traffic.duration, Reading<Traffic>::known(traffic)});
    model.run(60);
    model.unpin();
    model.run(10);
    CHECK(model.target() == 6);
}

TEST_CASE("last load: pods that crash for good get no further order") {
    BusyModel model;
    model.pool(0).set_stock(0);
    model.run(3 * hour_s);
    CHECK(model.story() == "");

    BusyModel recreated;
    recreated.recreate(1);
    recreated.pool(0).set_stock(0);
    recreated.run(3 * hour_s);
    CHECK(recreated.most_gpus <= recreated.usual + 1);
}

TEST_CASE("last load: ready engines that are not heard keep their count, after one step that is given back") {
    BusyModel model;
    model.on_report = [](FpmArrived&) { return false; };
    model.run(2 * hour_s);
    CHECK(model.story() == "33 engines_silent; 22 scale_down; ");
    model.on_report = {};
    model.run(600);
    CHECK(!model.decided(Reason::last_load_applied));
}

TEST_CASE("last load: the maximum and the budget hold") {
    for (const char* limit : {"max_endpoint", "max_gpu_budget"}) {
        CAPTURE(limit);
        BusyModel model;
        model.recreate(1);
        model.feed(ConfigChanged{{{limit, std::int64_t{12}}}});
        model.run(10);
        CHECK(model.target() == 12);
        model.run(900);
        CHECK(model.most_gpus == 12);
    }
}

TEST_CASE("last load: pools are filled in their order") {
    std::vector pools{priced("reserved", {}, 8), priced("on-demand", {}, 16)};
    pools[0].config.max_replicas = 8;
    BusyModel model{{}, pools};
    model.recreate(1);
    model.run(10);
    CHECK(model.target(0) == 8);
    CHECK(model.target() >= 21);
    model.run(steady_startup_s + 10);
    CHECK(model.run(600) > 0.95);
}

}  // namespace last_load_test
