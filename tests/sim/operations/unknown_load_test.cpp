// What the planner does while it knows only a part of the load, or has only just seen it.
#include <algorithm>
#include <cmath>
#include <optional>
#include <span>
#include <vector>

#include <doctest/doctest.h>

#include "process.hpp"

namespace dynaplan::operations::unknown_load_test {

namespace {

constexpr double hour_s = 3600.0;

Model model_of(const char* name, double load, std::int64_t replicas) {
    return {.name = name, .load = load, .startup_s = 120.0, .replicas = replicas};
}

class Site {
public:
    struct Counts {
        std::int64_t least = INT64_MAX;
        std::int64_t most = 0;
    };

    Site(std::vector<Model> models, std::int64_t budget, bool has_namespaces = false) {
        world_.models = std::move(models);
        world_.budget = budget;
        world_.has_namespaces = has_namespaces;
        world_.scale = [](Model& model, std::int64_t replicas) { model.replicas = replicas; };
        for (Model& model : world_.models) {
            world_.disks.emplace_back();
            model.reconcile(world_.clock.seconds - model.startup_s);
        }
        run(30.0);
        process_.emplace(world_);
    }

    // Returns the counts of each model meanwhile.
    std::vector<Counts> run(double seconds) {
        constexpr double step_s = 2.0;
        std::vector<Counts> counts(world_.models.size());
        for (const double end = world_.clock.seconds + seconds; world_.clock.seconds < end;) {
            world_.clock.seconds += step_s;
            for (Model& model : world_.models) {
                model.reconcile(world_.clock.seconds);
                model.serve(step_s, world_.noise);
            }
            if (process_) process_->step();
            for (std::size_t i = 0; i < counts.size(); ++i)
                counts[i] = {std::min(counts[i].least, (*this)[i].replicas),
                             std::max(counts[i].most, (*this)[i].replicas)};
        }
        return counts;
    }

    Model& operator[](std::size_t i) { return world_.models.at(i); }
    [[nodiscard]] Stages stages() const {
        return process_.value()
            .planners.front()
            .service.diagnostics()
            .value()
            .why.role.decode.value()
            .stages.value();
    }

private:
    World world_;
    std::optional<Process> process_;
};

}  // namespace

TEST_CASE("an overload that delays the pages gets its replicas") {
    for (const double delay_s : {4.0, 14.0, 40.0, 200.0}) {
        CAPTURE(delay_s);
        Site site{{model_of("chat", 3.1, 4)}, 32};
        site[0].page_delay_s = delay_s;
        site.run(300.0);
        site[0].load = 5.3;
        CHECK(site.run(90.0)[0].most >= 6);
        CHECK(site.run(hour_s)[0].most <= 12);
        CHECK(site[0].replicas >= 6);
        CHECK(site[0].replicas <= 8);
    }
}

TEST_CASE("pages that are out of reach for hours get one step, which is given back") {
    Site site{{model_of("chat", 3.1, 4)}, 32};
    site.run(300.0);
    site[0].pages_blocked = true;
    const Site::Counts counts = site.run(4.0 * hour_s)[0];
    CHECK(counts.least == 4);
    CHECK(counts.most == 6);
    CHECK(site[0].replicas == 4);
    CHECK_FALSE(site.stages().capacity.attainment);
    site[0].pages_blocked = false;
    CHECK(site.run(hour_s)[0].most <= 5);
}

TEST_CASE("the steps of several outages of the pages stay within a doubling") {
    Site site{{model_of("chat", 5.9, 7)}, 64};
    std::int64_t most = site.run(300.0)[0].most;
    const std::int64_t usual = most;
    for (int outage = 0; outage < 5; ++outage) {
        site[0].pages_blocked = true;
        most = std::max(most, site.run(40.0)[0].most);
        site[0].pages_blocked = false;
        most = std::max(most, site.run(140.0)[0].most);
    }
    CHECK(most <= 2 * usual);
}

TEST_CASE("a step for silent engines takes no replica that another model needs") {
    for (const bool has_namespaces : {false, true}) {
        Site site{{model_of("chat", 4.7, 6), model_of("code", 10.9, 12)}, 18, has_namespaces};
        site.run(300.0);
        site[0].pages_blocked = true;
        CHECK(site.run(600.0)[1].least == 12);
    }
}

TEST_CASE("the only replica of a quiet model is replaced, once") {
    Site site{{model_of("chat", 0.0, 1)}, 32};
    site.run(300.0);
    site[0].pods.front().crashes_until = HUGE_VAL;
    site.run(site[0].startup_s + 40.0);
    CHECK(site[0].serving() == 1);
    CHECK(site.run(hour_s)[0].most <= 2);
    CHECK(site[0].serving() == 1);
}

TEST_CASE("a loss of most replicas is replaced within one start") {
    Site site{{model_of("chat", 35.0, 42)}, 200};
    site.run(900.0);
    for (Pod& pod : std::span{site[0].pods}.first(32)) pod.crashes_until = HUGE_VAL;
    site.run(site[0].startup_s + 60.0);
    CHECK(site[0].serving() >= 35);
    CHECK(site.run(hour_s)[0].most <= 32 + 70);
}

TEST_CASE("idle engines that fall silent get no replica") {
    Site site{{model_of("chat", 0.1, 1)}, 32};
    site.run(300.0);
    site[0].pages_blocked = true;
    CHECK(site.run(hour_s)[0].most == 1);
}

TEST_CASE("a probe that is missing, or fails under load, does not change the order for a jump") {
    const auto ordered = [](Probe probe) {
        Site site{{model_of("chat", 3.1, 4)}, 32};
        site[0].probe = probe;
        site.run(300.0);
        site[0].load = 5.3;
        return site.run(600.0)[0].most;
    };
    const std::int64_t usual = ordered(Probe::sound);
    CHECK(ordered(Probe::missing) == usual);
    CHECK(ordered(Probe::fails_under_load) == usual);
}

TEST_CASE("a planner in its first minute orders no more for a jump than an old one") {
    const auto ordered = [](double age_s) {
        Site site{{model_of("chat", 3.1, 4)}, 32};
        site.run(age_s);
        site[0].load = 5.3;
        return site.run(100.0)[0].most;
    };
    for (const double age_s : {10.0, 20.0, 30.0, 44.0})
        CHECK_MESSAGE(ordered(age_s) <= ordered(age_s + 600.0), age_s);
}

TEST_CASE("a needed replica goes only to a load that lasts, or to a higher weight") {
    for (const bool has_namespaces : {false, true}) {
        CAPTURE(has_namespaces);
        Site site{{model_of("chat", 0.5, 1), model_of("code", 6.2, 7)}, 8, has_namespaces};
        site.run(300.0);
        site[0].load = 5.0;
        CHECK(site.run(20.0)[1].least == 7);
        site[0].load = 0.5;
        CHECK(site.run(600.0)[1].least == 7);
        site[0].load = 5.0;
        CHECK(site.run(100.0)[1].least == 7);
        CHECK(site.run(300.0)[0].most > 1);
    }
    Model urgent = model_of("chat", 0.5, 1);
    urgent.weight = 2.0;
    Site site{{urgent, model_of("code", 6.2, 7)}, 8};
    site.run(300.0);
    site[0].load = 5.0;
    CHECK(site.run(40.0)[0].most > 1);
}

TEST_CASE("batch work neither orders a replica nor costs one") {
    Site site{{model_of("chat", 2.3, 8), model_of("code", 2.0, 3)}, 11};
    site[0].has_dispatcher = true;
    CHECK(site.run(100.0)[0].most == 8);
    REQUIRE(site[0].batch_requests > 100.0);
    site[1].load = 12.0;
    const std::vector<Site::Counts> counts = site.run(110.0);
    CHECK(counts[0].least >= 3);
    CHECK(counts[1].most > 3);
}

}  // namespace dynaplan::operations::unknown_load_test
