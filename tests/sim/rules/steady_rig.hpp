// A rig for tests of exact counts. Its load is even but for a small ripple, and no client waits in a queue.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "rig.hpp"

namespace dynaplan::unattended {

inline constexpr double steady_startup_s = 60.0;

inline Pool priced(const char* name, std::optional<double> price, std::int64_t initial = 0,
                   double slowness = 1.0) {
    return {.config = {name, Role::decode, price},
            .slowness = slowness,
            .startup_s = steady_startup_s,
            .initial = initial};
}

inline std::vector<Pool> without_pools(std::int64_t initial, double slowness = 1.0) {
    return {priced("", {}, initial, slowness)};
}

// A replica with a slowness of 1 carries 6.4 requests/s.
inline Deployment steady_deployment(std::vector<Pool> pools) {
    Deployment d = plain_deployment(1);
    d.source = Source::gateway;
    d.itl_s = 0.05;
    d.isl = 500.0;
    d.osl = 200.0;
    d.speed.decode = {.fixed_s = 0.01, .request_s = 5e-4, .prompt_s = 0.025};
    d.slots = 512.0;
    d.equal_batches = true;
    d.patience_s = 0.0;
    d.startup_s = steady_startup_s;
    d.gpu_budget = 200;
    d.pools = std::move(pools);
    return d;
}

struct SteadyRig : Rig {
    explicit SteadyRig(std::vector<Pool> pools, const Settings& settings = {})
        : SteadyRig{steady_deployment(std::move(pools)), settings} {}
    SteadyRig(Deployment given, const Settings& settings) : Rig{std::move(given), settings} {
        disturbances.push_back({.kind = Kind::even_arrivals, .end_s = HUGE_VAL});
        swing = [](double at_s) { return 1.0 + 0.04 * std::sin(0.7 * at_s) + 0.03 * std::sin(0.13 * at_s); };
        load = 4.0;
    }

    [[nodiscard]] const PoolResult& result(std::size_t index) const { return stages().pools.at(index); }
};

}  // namespace dynaplan::unattended
