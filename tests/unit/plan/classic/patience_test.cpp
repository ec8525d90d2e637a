#include "plan/classic/patience.hpp"

#include <doctest/doctest.h>

namespace dynaplan::plan::patience_test {
namespace {

// A decode role that is at rest and past settling.
struct PatientRole {
    explicit PatientRole(std::int64_t ready) { look(ready, 50.0); }

    void look(std::int64_t ready, double at) {
        const Replicas count{ready};
        guard.fleet(Role::decode).take({Role::decode, count, count, false}, at_seconds(at));
        guard.look(Role::decode, {count, count, Replicas{0}}, at_seconds(at));
    }
    void tick(std::optional<Room> room, double at) {
        TickResult result;
        result.room.decode = room;
        remember_tick(Role::decode, guard, {at_seconds(at)}, result);
    }
    [[nodiscard]] Restraint restraint(double at) const {
        TickInput in;
        in.now = at_seconds(at);
        in.restraint.decode = guard.restraint(Role::decode, in.now);
        add_patience(Role::decode, guard, config, in);
        return in.restraint.decode;
    }
    [[nodiscard]] bool held(double at) const { return restraint(at).load_shrink_blocked.has_value(); }

    PlannerConfig config;
    Guard guard{config};
};

TEST_CASE("patience: load shrinks after ten minutes of room, or after a minute of ample room") {
    PatientRole role{3};
    role.tick(Room::none, 55.0);
    role.tick(Room::enough, 60.0);
    CHECK(role.held(65.0));
    role.tick(Room::ample, 65.0);
    CHECK(role.held(119.0));
    CHECK_FALSE(role.held(120.0));  // ample since 60 s
    role.tick(Room::none, 120.0);
    role.tick(Room::enough, 700.0);
    CHECK(role.held(719.0));
    CHECK_FALSE(role.held(720.0));  // room for ten minutes
    role.look(2, 2000.0);
    CHECK(role.held(2059.0));
    CHECK_FALSE(role.held(2060.0));
    role.look(3, 3000.0);
    CHECK(role.held(3599.0));
    CHECK_FALSE(role.held(3600.0));
}

TEST_CASE("patience: a planner that has seen nothing against it may shrink at once") {
    PatientRole role{3};
    role.tick(Room::ample, 50.0);
    CHECK_FALSE(role.held(55.0));
}

}  // namespace
}  // namespace dynaplan::plan::patience_test
