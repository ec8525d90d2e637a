// A planner that has seen passes, traffic and one start-up, for tests of stored state.
#pragma once

#include <cstdint>
#include <string>

#include "plan/planner.hpp"

namespace dynaplan::trained {

inline constexpr int duration_s = 120;
inline constexpr double requests_per_window = 100.0;

inline PlannerConfig config_for(Preset preset, Mode mode = Mode::agg) {
    PlannerConfig config = config_of(preset);
    config.mode = mode;
    config.optimization_target = OptimizationTarget::sla;
    config.enable_load_scaling = true;
    config.load_predictor = LoadPredictor::arima;
    // That preset takes one pass for each tick.
    if (preset == Preset::dynamo) config.load_adjustment_interval = Seconds{1.0};
    config.max_gpu_budget = -1;
    config.min_endpoint = 2;
    config.throughput_adjustment_interval = Seconds{20.0};
    for (const Role role : all_roles) {
        config.capabilities[role].max_num_batched_tokens = 8192;
        config.capabilities[role].max_kv_tokens = 400'000;
    }
    return config;
}

inline Fpm report(Mode mode, Role role, std::int64_t i) {
    Fpm fpm;
    fpm.worker_id = "7";
    fpm.pass.counter_id = i;
    ScheduledRequests& work = fpm.pass.scheduled;
    if (role == Role::prefill || (mode == Mode::agg && i % 3 == 1)) {
        work.num_prefill_requests = 1;
        work.sum_prefill_tokens = 700 + 100 * (i % 7);
    }
    if (role == Role::decode) {
        work.num_decode_requests = 4 + i % 29;
        work.sum_decode_kv_tokens = work.num_decode_requests * (1000 + 7 * (i % 11));
    }
    fpm.pass.wall_time = 0.01 + 1e-5 * static_cast<double>(work.sum_prefill_tokens) +
                         2e-7 * static_cast<double>(work.sum_decode_kv_tokens);
    return fpm;
}

// Feeds 10 passes a second. Decisions are acknowledged at once, and a second replica is ready at 60 s.
// Returns the number of ticks.
inline int run(plan::Planner& planner, int from_s, int to_s) {
    int ticks = 0;
    const Mode mode = planner.config().mode;
    for (int i = 10 * from_s; i <= 10 * to_s; ++i) {
        const TimePoint now = at_seconds(i / 10.0);
        const auto step = [&](const EventBody& body) {
            for (const Effect& effect : planner.step({now, body})) {
                if (std::holds_alternative<DiagnosticsReport>(effect.body)) ++ticks;
                if (const auto* scale = std::get_if<ScaleTo>(&effect.body)) {
                    (void)planner.step({now, DecisionPublished{scale->proposal, scale->proposal}});
                    (void)planner.step({now, DecisionOutcome{scale->proposal, OutcomeKind::acknowledged}});
                }
            }
        };
        for (const Role role : all_roles) {
            if (!has_role(mode, role)) continue;
            if (i == 0 || i == 600) step(InventoryRead{role, Replicas{i == 0 ? 1 : 2}, std::nullopt, false});
            step(FpmArrived{role, report(mode, role, i)});
        }
        if (i == 0 || i % 200 != 0) continue;
        Traffic traffic;
        traffic.duration = Seconds{20.0};
        traffic.num_req = requests_per_window;
        traffic.isl = 1000.0;
        traffic.osl = 36.0;
        step(TrafficObserved{traffic.duration, Reading<Traffic>::known(traffic)});
    }
    return ticks;
}

inline plan::Planner planner(Preset preset, Mode mode = Mode::agg) {
    plan::Planner made{config_for(preset, mode)};
    run(made, 0, duration_s);
    return made;
}

}  // namespace dynaplan::trained
