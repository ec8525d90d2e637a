// Prints a table of docs/benchmarks/decision-quality.md: the estimated capacity of a replica over the
// measured one.
#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/config_flags.hpp"
#include "app/cli/simulate/simulated_engine.hpp"
#include "support/capacity_estimates.hpp"

namespace {

using namespace dynaplan;

struct FleetRow {
    const char* name;
    Mode mode;
    const char* recording;  // or null for the built-in engine
    std::int64_t ranks;
    Millis ttft;
    Millis itl;
};

constexpr std::array fleet_rows{
    FleetRow{"agg-8b", Mode::agg, nullptr, 1, Millis{500.0}, Millis{50.0}},
    FleetRow{"agg-qwen3.6-35b", Mode::agg, "vllm_qwen3.6-35b_tp4", 1, Millis{1500.0}, Millis{30.0}},
    FleetRow{"disagg-8b-dp2", Mode::disagg, nullptr, 2, Millis{1000.0}, Millis{50.0}},
    FleetRow{"disagg-qwen3-32b", Mode::disagg, "vllm_qwen3-32b_tp2", 1, Millis{500.0}, Millis{30.0}},
};

int complain(const char* message) {
    std::fprintf(stderr, "capacity_table: %s\n", message);
    return 2;
}

// Two decode or aggregated replicas, and the default policy without traffic readings.
Result<trial::Setup> setup_of(const FleetRow& row, const std::string& data) {
    sim::EngineConfig engine;
    engine.dp_ranks = engine.num_gpu = row.ranks;
    engine.warmup_passes = 10;
    engine.warmup_factor = 3.0;
    if (row.recording != nullptr) {
        const auto recorded =
            app::read_recorded_engine({data + "/fpm/" + row.recording + ".jsonl.gz"}, row.mode);
        if (!recorded) return tl::unexpected{recorded.error()};
        engine.pass_time.recorded = recorded->passes;
    }
    trial::Setup setup;
    setup.length = Seconds{300.0};
    setup.fleet.role.prefill.engine = setup.fleet.role.decode.engine = engine;
    setup.fleet.role.prefill.replicas = 40;
    setup.fleet.role.decode.replicas = 2;

    app::ConfigRequest request;
    request.traffic_source = setup.fleet.traffic_source = false;
    const auto set = [&](const char* field, std::string value) {
        request.overrides.push_back({"capacity_table", field, std::move(value)});
    };
    set("mode", std::string{to_string(row.mode)});
    set("ttft", std::to_string(row.ttft.count()));
    set("itl", std::to_string(row.itl.count()));
    set("max_gpu_budget", "-1");
    const app::LoadedConfig loaded = app::load_config(request);
    if (!loaded.ok()) return failure(loaded.problems.front());
    setup.planner = loaded.config.planner;
    trial::match(setup);
    return setup;
}

// Runs the fleet at a share of what it can serve.
void compare_capacity(const char* name, trial::Setup setup) {
    const auto replicas = static_cast<double>(setup.fleet.role.decode.replicas);
    for (const auto& [isl, osl] : {std::pair{3000.0, 300.0}, {500.0, 60.0}}) {
        setup.fleet.traffic = {};
        setup.fleet.traffic.isl = {isl, 0.5, 30'000};
        setup.fleet.traffic.osl = {osl, 0.5, 4'000};
        const double served = support::measured_capacity(setup, 1);
        for (const double share : {0.01, 0.1, 0.5, 0.8}) {
            setup.fleet.traffic.load.rate = share * served;
            fmt::print("| {} | {:g}, {:g} | {:g}% |", name, isl, osl, 100.0 * share);
            for (const auto& style : {{}, std::optional{support::PageStyle::vllm}}) {
                const std::vector<double> v = support::capacity_estimates(setup, style, 1);
                const double factor = replicas / served;
                fmt::print(" {:.2f} / {:.2f} / {:.2f} |", factor * v.at(0), factor * v[v.size() / 2],
                           factor * v.back());
            }
            fmt::print("\n");
        }
    }
}

}  // namespace

int main() try {
    const char* data = std::getenv("DYNAPLAN_DATA");
    if (data == nullptr) return complain("set DYNAPLAN_DATA to the folder of the public data sets");
    fmt::print(
        "Estimated over measured capacity of a replica, as the lowest / median / highest of the ticks:\n\n");
    fmt::print("| fleet | input, output | utilization | FPMs | vLLM pages |\n|---|---|---|---|---|\n");
    for (const FleetRow& row : fleet_rows) {
        const auto setup = setup_of(row, data);
        if (!setup) return complain(setup.error().message.c_str());
        compare_capacity(row.name, *setup);
    }
    return 0;
} catch (const std::exception& error) {
    return complain(error.what());
}
