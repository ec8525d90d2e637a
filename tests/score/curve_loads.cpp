#include "score/curve_loads.hpp"

#include <array>
#include <optional>

#include <fmt/format.h>

#include "score/request_hpa.hpp"

namespace dynaplan::score {

namespace {

struct CurveFleet {
    const char* name;
    Mode mode;
    std::optional<support::PageStyle> pages;
};

}  // namespace

trial::Setup on_measured_engine(const data::MeasuredEngine& engine, const CurveShape& shape, Mode mode) {
    constexpr double length_spread = 0.1;
    trial::Setup s{{}, config_of(Preset::dynaplan), {}, Seconds{2400}};
    s.planner.mode = mode;
    s.planner.ttft = Millis{5000};
    s.planner.itl = engine.itl;
    s.planner.max_gpu_budget = 64;
    s.planner.enable_throughput_scaling = s.fleet.traffic_source = false;
    s.fleet.routing = sim::Routing::least_requests;
    s.fleet.traffic = {{sim::Shape::step, shape.first_load * engine.requests_per_s,
                        shape.later_load * engine.requests_per_s, Seconds{600}},
                       {},
                       {engine.prompt_tokens, length_spread, 16'000},
                       {engine.output_tokens, length_spread, 4'000}};
    for (const Role role : all_roles) {
        sim::RoleConfig& config = s.fleet.role[role];
        config.replicas = role == Role::prefill ? 1 : shape.replicas;
        config.startup.typical = s.planner.startup_time;
        config.engine = engine.config;
    }
    trial::match(s);
    return s;
}

// Each load has another engine, from all parts of the list.
std::vector<Load> curve_loads() {
    constexpr std::size_t checked_every = 5;
    constexpr std::array shapes{CurveShape{"jump", 0.1, 3.0, 1}, CurveShape{"too-large", 1.5, 1.5, 10},
                                CurveShape{"level", 3.0, 3.0, 5}};
    constexpr std::array fleets{CurveFleet{"fpms", Mode::agg, {}},
                                CurveFleet{"scraped", Mode::agg, support::PageStyle::vllm},
                                CurveFleet{"disaggregated-fpms", Mode::disagg, {}},
                                CurveFleet{"disaggregated-scraped", Mode::disagg, support::PageStyle::vllm}};
    const std::vector<data::MeasuredEngine> engines = data::measured_engines();
    std::vector<Load> loads;
    for (const CurveFleet& fleet : fleets) {
        for (const CurveShape& shape : shapes) {
            const data::MeasuredEngine& engine =
                engines[(2 * loads.size() + 1) * engines.size() / (2 * fleets.size() * shapes.size())];
            const SetupOfSeed setup_of =
                [setup = on_measured_engine(engine, shape, fleet.mode)](std::uint64_t) { return setup; };
            Load load =
                request_load(fmt::format("curve-{}-{}", shape.name, fleet.name), setup_of, fleet.pages);
            load.tuned_hpa = [setup_of](const Seeds& seeds) { return fixed_fleet_figures(setup_of, seeds); };
            load.seeds = {1, 2, 3};
            load.checked = loads.size() % checked_every == 0;
            loads.push_back(std::move(load));
        }
    }
    return loads;
}

}  // namespace dynaplan::score
