// Days on the simulator of single requests. They have the chance of real arrivals, which the fluid fleet
// lacks.
#include <cmath>
#include <optional>
#include <utility>

#include "score/day.hpp"
#include "score/request_hpa.hpp"
#include "support/small_fleet.hpp"

namespace dynaplan::score {

namespace {

using enum sim::Shape;

constexpr Seconds whole_day{day_s};

trial::Setup small_model(const sim::Load& load, std::int64_t replicas) {
    trial::Setup setup = support::small_fleet(load, replicas, whole_day);
    setup.detailed = false;
    return setup;
}

// The rates hold for `interval_s` each, and a random factor supplies faster changes.
void follow(trial::Setup& setup, const std::vector<double>& rates, double interval_s, std::uint64_t seed) {
    constexpr double row_s = 30.0;
    constexpr Wander wander{0.08, 120.0};
    const double kept = std::exp(-row_s / wander.memory_s);
    sim::Random random{seed};
    sim::TrafficConfig& traffic = setup.fleet.traffic;
    double factor = 0.0;
    for (Seconds at{0.0}; at < setup.length; at += Seconds{row_s}) {
        const double position = at.count() / interval_s;
        const auto i = static_cast<std::size_t>(position);
        const double rate = std::lerp(rates.at(i), rates.at(i + 1), position - std::floor(position));
        factor = kept * factor + std::sqrt(1.0 - kept * kept) * wander.deviation * random.normal();
        traffic.trace.entries.push_back(
            {at, Seconds{row_s}, rate * std::exp(factor) * row_s, traffic.isl.mean, traffic.osl.mean});
    }
}

Load against_fixed_fleet(const std::string& name, const SetupOfSeed& setup_of, Seeds seeds = {1, 2, 3}) {
    Load load = request_load(name, setup_of);
    load.tuned_hpa = [setup_of](const Seeds& all) { return fixed_fleet_figures(setup_of, all); };
    load.seeds = std::move(seeds);
    return load;
}

Load against_fixed_fleet(const std::string& name, const trial::Setup& setup) {
    return against_fixed_fleet(name, [setup](std::uint64_t) { return setup; });
}

sim::Load daily(double night, double noon) {
    return {.shape = diurnal, .rate = night, .peak = noon, .period = whole_day};
}

}  // namespace

std::vector<Load> small_model_days() {
    trial::Setup relaxed = small_model(daily(0.75, 4.5), 1);
    relaxed.planner.slo_attainment = 93.0;

    // Larger batches wait for the cache, so the capacity ends suddenly.
    trial::Setup cliff = small_model({constant, 1.5}, 3);
    cliff.fleet.role.decode.engine.max_kv_tokens = 16'000;
    return {against_fixed_fleet("steady-one", small_model({constant, 1.0}, 1)),
            against_fixed_fleet("steady-two", small_model({constant, 2.4}, 2)),
            against_fixed_fleet("small-daily", small_model(daily(0.75, 4.5), 1)),
            against_fixed_fleet("small-relaxed", relaxed), against_fixed_fleet("full-cache", cliff)};
}

Load small_tenant_days(const std::string& name, const std::vector<double>& shares, double peak_replicas) {
    constexpr double replica_rps = 1.2;
    std::vector<double> rates = shares;
    for (double& rate : rates) rate *= peak_replicas * replica_rps;
    const auto setup_of = [rates](std::uint64_t seed) {
        trial::Setup setup = small_model({constant}, std::llround(rates.front() / replica_rps) + 1);
        setup.length = 3 * whole_day;
        follow(setup, rates, unattended::recorded_interval_s, seed);
        return setup;
    };
    return against_fixed_fleet(name, setup_of, {1});
}

std::vector<Load> eviction_days() {
    const auto losing = [](double rps, std::int64_t replicas, sim::Reclaims reclaims, sim::Startup startup) {
        trial::Setup setup = small_model(daily(0.7 * rps, rps), replicas);
        setup.fleet.reclaims = reclaims;
        setup.fleet.role.decode.startup = startup;
        return setup;
    };
    return {against_fixed_fleet("evicted", losing(8.0, 6, {0.005, Seconds{60}}, {Seconds{300}})),
            against_fixed_fleet("reclaimed", losing(6.0, 5, {0.15, Seconds{1500}}, {Seconds{600}, 0.4}))};
}

std::vector<Load> hidden_limit_days() {
    const auto setup_of = [](std::uint64_t seed) {
        trial::Setup setup = small_model({constant}, 7);
        setup.planner.itl = Millis{300};
        setup.fleet.scrape_interval = {};
        setup.fleet.traffic.isl.mean = 200.0;
        setup.fleet.role.decode.engine.max_num_seqs = 24;
        setup.fleet.role.decode.startup.typical = Seconds{300};
        trial::match(setup);
        follow(setup, {6.0, 6.0}, day_s, seed);
        return setup;
    };
    Load load = against_fixed_fleet("hidden-batch-limit", setup_of);
    load.run = request_load(load.name, setup_of, support::PageStyle::vllm).run;
    return {load};
}

std::vector<Load> prefix_cache_days() {
    const auto cached = [](Mode mode, std::int64_t sessions) {
        trial::Setup setup = support::field_fleet(daily(2.5, 4.0), 6, mode);
        setup.length = whole_day;
        setup.detailed = false;
        setup.planner.ttft = Millis{5000};
        setup.planner.itl = Millis{250};
        setup.fleet.scrape_interval = Seconds{5.0};
        setup.fleet.traffic.isl = {12'000.0, 0.3, 30'000};
        setup.fleet.traffic.osl = {50.0, 0.3, 1'000};
        setup.fleet.traffic.kv_hit_rate = 0.95;
        setup.fleet.sessions = {.open = sessions, .turns = 25.0, .cached = 90};
        trial::match(setup);
        return setup;
    };
    return {against_fixed_fleet("hashed-sessions", cached(Mode::agg, 100)),
            against_fixed_fleet("hashed-sessions-disaggregated", cached(Mode::disagg, 100)),
            against_fixed_fleet("shared-prefix", cached(Mode::agg, 0))};
}

}  // namespace dynaplan::score
