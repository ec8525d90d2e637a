// A small request-level fleet for closed loops of the default policy, with FPMs alone.
#pragma once

#include <cmath>
#include <cstdint>

#include "sim/random.hpp"
#include "trial/trial.hpp"

namespace dynaplan::support {

// One aggregated replica serves about 2.3 requests/s. Long passes keep the number of FPMs small.
inline trial::Setup field_fleet(const sim::Load& load, std::int64_t replicas, Mode mode = Mode::agg) {
    trial::Setup s{{}, config_of(Preset::dynaplan), {}, Seconds{2400}};
    s.planner.mode = mode;
    s.planner.ttft = Millis{1500};
    s.planner.itl = Millis{150};
    s.planner.max_gpu_budget = 64;
    s.planner.enable_throughput_scaling = s.fleet.traffic_source = false;
    s.fleet.routing = sim::Routing::least_requests;
    s.fleet.traffic = {load, {}, {2000.0, 0.3, 8'000}, {100.0, 0.3, 1'000}};
    for (const Role role : all_roles) {
        sim::RoleConfig& config = s.fleet.role[role];
        config.replicas = replicas;
        config.startup.typical = s.planner.startup_time;
        config.engine.max_num_batched_tokens = 4096;
        config.engine.pass_time.affine = {Seconds{0.06}, Seconds{1e-4}, Seconds{1e-4}, Seconds{2.5e-7}};
    }
    trial::match(s);
    return s;
}

struct Range {
    double low = 0.0;
    double high = 0.0;
};

// Replaces the load with bursts of random height, length and distance. `seed` draws them.
inline void set_bursts(trial::Setup& s, std::uint64_t seed, double rate, Range peak, Range length_s,
                       Range pause_s) {
    sim::Random random{seed};
    const auto draw = [&](Range r) { return r.low + (r.high - r.low) * random.uniform(); };
    sim::TrafficConfig& traffic = s.fleet.traffic;
    Seconds at{0.0};
    const auto add = [&](double rps, double seconds) {
        traffic.trace.entries.push_back(
            {at, Seconds{seconds}, rps * seconds, traffic.isl.mean, traffic.osl.mean});
        at += Seconds{seconds};
    };
    while (at < s.length) {
        add(rate, draw(pause_s));
        const double rps = draw(peak);
        add(rps, draw(length_s));
    }
}

}  // namespace dynaplan::support
