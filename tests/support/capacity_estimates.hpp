// What the planner takes for the capacity of a decode or aggregated replica, and what that replica serves.
#pragma once

#include <algorithm>
#include <cmath>
#include <optional>
#include <vector>

#include "support/conclude.hpp"
#include "support/scraping_planner.hpp"

namespace dynaplan::support {

template <class Planner>
struct CapacityWatch {
    std::vector<Effect> step(const Event& event) {
        std::vector<Effect> effects;
        for (const Effect& effect : planner.step(event)) {
            effects.push_back(effect);
            const auto* report = std::get_if<DiagnosticsReport>(&effect.body);
            if (report == nullptr || !report->ran_load || effect.at < at_seconds(60.0)) continue;
            estimates.push_back(report->why.role.decode.value_or(RoleWhy{}).engine_rps.value_or(0.0));
        }
        return effects;
    }
    Planner planner;
    std::vector<double> estimates{};
};

// The estimates of all ticks after the first minute, in requests/s and ascending order. The fleet keeps its
// size. Without `style`, the planner gets FPMs.
inline std::vector<double> capacity_estimates(trial::Setup setup, std::optional<PageStyle> style,
                                              std::uint64_t seed) {
    setup.planner.advisory = true;
    const auto estimates_of = [&](auto&& watch) {
        sim::Fleet fleet{setup.fleet, seed};
        trial::ClosedLoop{watch, fleet, {}}.run_until(setup.fleet.start + setup.length);
        std::ranges::sort(watch.estimates);
        return watch.estimates;
    };
    return style ? estimates_of(CapacityWatch<ScrapingPlanner>{{setup, *style}})
                 : estimates_of(CapacityWatch<plan::Planner>{plan::Planner{setup.planner}});
}

// The requests/s of the whole fleet at which half of the requests miss a target, to within 3%.
inline double measured_capacity(const trial::Setup& setup, std::uint64_t seed) {
    sim::FleetConfig config = trial::unobserved(setup.fleet);
    double low = 0.5;
    double high = 2000.0;
    while (high > 1.03 * low) {
        config.traffic.load.rate = std::sqrt(low * high);
        sim::Fleet fleet{config, seed};
        const bool served =
            trial::conclude(fleet, config.start + setup.length).card.requests.attainment > 0.5;
        (served ? low : high) = config.traffic.load.rate;
    }
    return low;
}

}  // namespace dynaplan::support
