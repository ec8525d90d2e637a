// Generated loads of many hours.
#include <utility>

#include "score/day.hpp"

namespace dynaplan::score {

namespace {

using unattended::hour_s;
using unattended::Kind;
using unattended::minute_s;
using unattended::Pool;

constexpr Wander slight_wander{0.08, 120.0};

// From the night to the peak and back.
Day daily_wave(double peak, Wander wander, double startup_s) {
    return Day{peak, wander, startup_s}.daily(0.4, 15.0 * hour_s).lasting(3.0 * hour_s, day_s);
}

// From the morning over the peak to the evening.
Day working_day(double peak, double lowest_share = 0.3) {
    return Day{peak, slight_wander, 120.0}.daily(lowest_share, 8.0 * hour_s).lasting(hour_s, 12.0 * hour_s);
}

Load upgrade(const char* name, Day day, double slowness, std::optional<double> slots = {}) {
    day.deployment.upgrade = {
        .at_s = 3.0 * hour_s, .slowness = slowness, .startup_s = day.deployment.startup_s, .slots = slots};
    day.with({.kind = Kind::rolling_update, .begin_s = 3.0 * hour_s, .end_s = 4.0 * hour_s, .size = 0.1});
    return load_of(name, day.lasting(3.0 * hour_s, 9.0 * hour_s));
}

Pool pool(const char* name, double price, double slowness = 1.0, double startup_s = 120.0) {
    return {.config = {.name = name, .price = price},
            .slowness = slowness,
            .startup_s = startup_s,
            .dependable = false};
}

// The fleet begins in the last pool.
Load pooled(const char* name, Day day, std::vector<Pool> pools) {
    pools.back().dependable = true;
    day.deployment.pools = std::move(pools);
    day.deployment.reports_unschedulable = true;
    return load_of(name, day);
}

}  // namespace

std::vector<Load> wandering_days() {
    return {load_of("slight-wander", daily_wave(16.0, slight_wander, 120.0)),
            load_of("strong-wander", daily_wave(10.0, {0.2, 400.0}, 120.0)),
            load_of("wander-slow-start", daily_wave(6.0, {0.15, 300.0}, 300.0))};
}

std::vector<Load> small_days() {
    const Day day = daily_wave(2.0, {0.15, 300.0}, 120.0);
    Day uneven = day;
    uneven.deployment.startup_spread = 0.8;
    return {load_of("small-day", day), load_of("small-uneven-starts", uneven)};
}

std::vector<Load> bursty_days() {
    Day periodic = Day{2.5, {}, 120.0}.lasting(2.0 * hour_s, 10.0 * hour_s);
    return {load_of("periodic-peak", periodic.with(bursts(2.0, 600.0, 75.0 * minute_s, 300.0, 0.0)))};
}

std::vector<Load> symptom_days() {
    Day quota = Day{3.0, {}, 120.0}.lasting(hour_s, 4.0 * hour_s);
    quota.with({.kind = Kind::quota, .end_s = day_s, .size = 0.02});
    quota.with(bursts(2.5, 20.0 * minute_s, 14.0 * minute_s, 90.0, 0.3));

    Day late = working_day(12.0);
    late.with({.kind = Kind::late_requests, .end_s = day_s, .size = 0.02});
    late.with({.kind = Kind::spike, .begin_s = hour_s, .end_s = hour_s + 300.0, .size = 1.8});

    // Only the constant batch shows that a router holds requests back.
    Day hidden = working_day(6.0).lasting(hour_s, 8.0 * hour_s);
    hidden.deployment.source = unattended::Source::none;
    hidden.with({.kind = Kind::replica_limit, .end_s = day_s, .size = 40.0, .queue_s = 30.0});
    return {load_of("bursts-behind-quota", quota), load_of("always-some-late", late),
            load_of("hidden-limit-per-replica", hidden)};
}

std::vector<Load> upgrade_days() {
    Day falling = Day{8.0, slight_wander, 120.0}.following({0.4, 1.0, 0.6, 1.0, 0.5, 0.9, 0.3});
    // The rise to the peak needs the capacity at a load that was last seen before the upgrade.
    falling.deployment.rates.resize(54, 0.3);
    falling.deployment.rates.push_back(1.0);
    falling.deployment.min_replicas = 6;
    Day few_slots = working_day(10.0);
    few_slots.deployment.slots = 32.0;
    few_slots.deployment.tells_slots = false;
    return {upgrade("more-slots", few_slots, 1.0, 256.0), upgrade("slower-engine", working_day(10.0), 1.2),
            upgrade("faster-engine", working_day(10.0), 0.8), upgrade("slower-engine-at-night", falling, 1.2),
            upgrade("faster-engine-at-night", falling, 0.8)};
}

std::vector<Load> pool_days() {
    const Day day = working_day(10.0);
    const Pool on_demand = pool("on-demand", 7.0);
    Pool reserved = pool("reserved", 2.0);
    reserved.config.max_replicas = 6;
    Pool scarce = pool("scarce", 4.0);
    scarce.stock_outs = {{4.0 * hour_s, 10.0 * hour_s, 4}};
    Pool spot = pool("spot", 1.3);
    for (const double hour : {2.5, 6.0, 7.2, 11.0})
        spot.stock_outs.push_back({hour * hour_s, (hour + 0.5) * hour_s, 2});
    Pool improving = pool("improving", 5.0, 1.8);
    improving.change = {.at_s = 4.0 * hour_s, .slowness = 1.0, .startup_s = 120.0, .price = 5.0};
    Pool quick = pool("quick", 8.0, 1.0, 10.0);
    quick.config.max_replicas = 5;
    Day bursty = Day{4.0, slight_wander, 420.0}.lasting(hour_s, 12.0 * hour_s);
    bursty.with(bursts(2.0, hour_s, 90.0 * minute_s, 600.0, 0.5));

    return {pooled("reserved-first", day, {reserved, on_demand}),
            pooled("stock-out", day, {scarce, pool("fallback", 7.0, 1.3)}),
            pooled("spot", day, {spot, on_demand}),
            pooled("small-is-cheaper", day, {pool("small", 2.2, 1.6), on_demand}),
            pooled("small-is-dearer", day, {pool("small", 4.5, 2.0), on_demand}),
            pooled("pool-becomes-faster", day, {improving, on_demand}),
            pooled("quick-pool", bursty, {quick, pool("usual", 4.0, 1.0, 420.0)})};
}

}  // namespace dynaplan::score
