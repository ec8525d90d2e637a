// Reads the guard as state version 9 and version 1 of the fleet section stored it.
#include "plan/fleet/guard.hpp"

namespace dynaplan::plan {

namespace {

struct StoredDecision {
    OpenDecision open;
    void archive(StateReader& in) { in(open.proposal, open.decision, open.since, open.asked_at); }
};

struct StoredInventory {
    InventoryRead read;
    std::optional<Replicas> asked;  // by a decision after the inventory
    bool overtaken = false;
    bool stood_by = false;
    void archive(StateReader& in) { in(read.ready, read.expected, read.rolling, asked, overtaken, stood_by); }
};

}  // namespace

void Guard::read_version_1(StateReader& in) {
    ScalingTarget pending;
    for (const Role role : all_roles) {
        RoleState& s = roles_[role];
        std::optional<Replicas> before;
        std::optional<Replicas> published;
        std::optional<TimePoint> unrest_since;
        TimePoint since_before{};
        TimePoint since{};
        TimePoint served_at{};
        Replicas served{};
        StoredInventory inventory;
        StartupMeter startup;
        in(s.ready, pending[role], before, since_before, published, since, inventory, unrest_since,
           s.missing_since, s.workers.reported, s.workers.joined, served, served_at, startup, s.looked,
           s.grown_at, s.changed_at, s.paused_at, Dropped<std::int64_t>{}, s.lower_since, s.wants_growth,
           s.no_room_at, s.not_ample_at, Dropped<RecentPeak>{});
        s.fleet.take(inventory.read, since);
        if (pending[role] || inventory.read.expected) published = pending[role];
        if (published) s.fleet.accept(*published, since);
        if (s.looked) s.fleet.reconcile(inventory.read.ready.value_or(served), true, served_at);
        s.fleet.startup() = startup;
    }
    std::optional<StoredDecision> newest;
    std::optional<StoredDecision> earlier;
    std::optional<TimePoint> store_down_since;
    in(newest, earlier, settled_at_, connected_, leading_, store_down_since, leader_since_, bus_since_,
       listed_, unlisted_since_);
    if (store_down_since) note(refusal_, Reason::store_unavailable, *store_down_since);
    for (const auto& stored : {earlier, newest}) {
        if (!stored) continue;
        open_.emplace_back(stored->open).target = pending;
        sync_open(stored->open.since);
    }
}

void Guard::read_inventory_version_1(StateReader& in) {
    for (const Role role : all_roles) {
        StoredInventory inventory;
        in(inventory);
        // Its time was not stored. Only its order relative to the last decision matters.
        fleet(role).take(inventory.read, fleet(role).inventory().at + Seconds{inventory.asked ? 0.0 : 1.0});
    }
}

}  // namespace dynaplan::plan
