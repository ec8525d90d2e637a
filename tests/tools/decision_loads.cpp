#include "tools/decision_loads.hpp"

#include <array>
#include <cstdint>
#include <utility>

#include "app/cli/simulate/simulated_engine.hpp"
#include "app/cli/simulate/simulated_workload.hpp"

namespace dynaplan::support {

namespace {

constexpr Seconds hour{3600.0};

struct FleetRow {
    const char* name;
    Mode mode;
    const char* recording;  // or null for the built-in engine
    const char* dialect;
    std::int64_t ranks;
    Millis ttft;
    Millis itl;
    double rate;
};

constexpr std::array fleet_rows{
    FleetRow{"agg-8b-sglang", Mode::agg, nullptr, "sglang", 1, Millis{500.0}, Millis{50.0}, 16.0},
    FleetRow{"agg-qwen3.6-35b-vllm", Mode::agg, "vllm_qwen3.6-35b_tp4", "vllm", 1, Millis{1500.0},
             Millis{30.0}, 30.0},
    FleetRow{"disagg-8b-trtllm-dp2", Mode::disagg, nullptr, "trtllm", 2, Millis{1000.0}, Millis{50.0}, 30.0},
    FleetRow{"disagg-qwen3-32b-vllm", Mode::disagg, "vllm_qwen3-32b_tp2", "vllm", 1, Millis{500.0},
             Millis{30.0}, 25.0},
};

struct TraceRow {
    const char* name;
    const char* file;
    Seconds from;
    Seconds length;
};

constexpr std::array trace_rows{
    TraceRow{"servegen-large", "servegen/language_m-large_aggregate_10min.csv", 33.0 * hour, 2.0 * hour},
    TraceRow{"servegen-mid", "servegen/language_m-mid_aggregate_10min.csv", 7.0 * hour, 2.0 * hour},
};

sim::TrafficConfig shaped(const sim::Load& load) {
    sim::TrafficConfig traffic;
    traffic.load = load;
    traffic.isl = {3000.0, 0.5, 30'000};
    traffic.osl = {300.0, 0.5, 4'000};
    return traffic;
}

// A part of a trace at its own speed. Rate and lengths are scaled to the common means and keep their changes.
Result<DecisionLoad> traced(const std::string& data, const TraceRow& row) {
    app::WorkloadOptions options;
    options.source = data + "/traces/" + row.file;
    options.minutes = (row.from + row.length).count() / 60.0;
    const auto workload = app::make_workload(options);
    if (!workload) return tl::unexpected{workload.error()};
    sim::TrafficConfig traffic = shaped({});
    double requests = 0.0;
    double input_tokens = 0.0;
    double output_tokens = 0.0;
    for (sim::ListedRequests entry : workload->traffic.trace.entries) {
        entry.at -= row.from;
        if (entry.at.count() < 0.0 || entry.at >= row.length) continue;
        requests += entry.requests;
        input_tokens += entry.requests * entry.isl;
        output_tokens += entry.requests * entry.osl;
        traffic.trace.entries.push_back(entry);
    }
    if (input_tokens <= 0.0 || output_tokens <= 0.0) return failure(std::string{row.file} + ": is too short");
    for (sim::ListedRequests& entry : traffic.trace.entries) {
        entry.isl *= traffic.isl.mean * requests / input_tokens;
        entry.osl *= traffic.osl.mean * requests / output_tokens;
    }
    traffic.trace.rate = row.length.count() / requests;
    return DecisionLoad{row.name, "real-time", std::move(traffic), row.length};
}

}  // namespace

Result<std::vector<DecisionFleet>> decision_fleets(const std::string& data) {
    std::vector<DecisionFleet> fleets;
    for (const FleetRow& row : fleet_rows) {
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
        sim::FleetConfig config;
        config.mode = row.mode;
        config.ttft = row.ttft;
        config.itl = row.itl;
        config.dialect = sim::dialect_named(row.dialect).value_or(sim::Dialect{});
        config.role.prefill.engine = config.role.decode.engine = engine;
        fleets.push_back({row.name, std::move(config), row.rate});
    }
    return fleets;
}

Result<std::vector<DecisionLoad>> decision_loads(const std::string& data) {
    using enum sim::Shape;
    std::vector<DecisionLoad> loads;
    for (const TraceRow& row : trace_rows) {
        auto load = traced(data, row);
        if (!load) return tl::unexpected{load.error()};
        loads.push_back(std::move(*load));
    }
    loads.push_back({"sine", "smooth", shaped({diurnal, 0.4, 1.6, {}, hour, hour}), hour});
    loads.push_back({"ramp", "smooth", shaped({ramp, 0.4, 1.6, hour / 4.0, hour / 2.0}), hour});
    loads.push_back({"step", "abrupt", shaped({step, 0.5, 1.5, hour / 2.0}), hour});
    loads.push_back(
        {"bursts", "abrupt", shaped({spike, 0.65, 2.0, hour / 6.0, hour / 12.0, hour / 3.0}), hour});
    return loads;
}

}  // namespace dynaplan::support
