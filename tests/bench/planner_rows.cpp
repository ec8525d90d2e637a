// Planner::step under preset dynaplan: ticks of a large fleet, single reports, resident memory.
#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "bench/fleet_run.hpp"
#include "bench/row.hpp"
#include "core/assert.hpp"
#include "explain/explanation.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::bench {

namespace {

void add_ticks(std::vector<Row>& rows, std::string name, bool throughput, std::int64_t count,
               std::optional<double> target, Preset preset = Preset::dynaplan) {
    rows.push_back(
        {std::move(name), Unit::time, std::nullopt, target, [=](bool quick) -> std::function<Pass()> {
             constexpr std::int64_t engines = 1'000;
             const auto run = std::make_shared<FleetRun>(engines, tick_config(preset));
             return [=, n = quick ? std::int64_t{1} : count] { return timed_ticks(*run, throughput, n); };
         }});
}

// All that throughput scaling can be asked for at once: forecasts out of a day and a half, for the ten
// minutes that a replica takes to start and a quantile, sized by percentiles of both latencies. `choose` fits
// models anew within the tick, `kalman` fits none.
std::function<Pass()> throughput_tick_with_everything(bool quick, LoadPredictor predictor) {
    constexpr std::int64_t engines = 1'000;
    PlannerConfig config = tick_config(Preset::dynaplan);
    config.load_predictor = predictor;
    config.forecast_quantile = 0.9;
    config.ttft_percentile = config.itl_percentile = 95.0;
    const auto run = std::make_shared<FleetRun>(engines, config, quick ? 100 : 2'017);
    const Replicas grown{engines / 2 + 1};
    const TimePoint now = run->planner.next_wake() - Seconds{1.0};
    static_cast<void>(run->planner.step({now, InventoryRead{Role::decode, grown - Replicas{1}, {}, false}}));
    static_cast<void>(run_tick(*run));  // only who has looked knows which of them are still to start
    static_cast<void>(run->planner.step(
        {run->planner.next_wake() - Seconds{1.0},
         DecisionRestored{0, std::nullopt, grown, DecisionState::acknowledged, Seconds{600.0}}}));
    static_cast<void>(run_tick(*run));
    static_cast<void>(
        run->planner.step({run->planner.next_wake(), InventoryRead{Role::decode, grown, {}, false}}));
    const auto next = [run] {
        for (;;) {
            const TimedTick tick = run_tick(*run);
            if (tick.throughput) return tick.seconds;
        }
    };
    next();  // the predictors have been asked once: now they study
    next();
    DYNAPLAN_ASSERT(run->planner.startup(Role::decode));
    return [next] { return Pass{next(), std::nullopt}; };
}

void add_reports(std::vector<Row>& rows, std::int64_t engines, std::optional<double> target,
                 Preset preset = Preset::dynaplan) {
    rows.push_back({"one FPM through step, " + std::to_string(engines) + " engines known" +
                        (preset == Preset::dynamo ? ", preset dynamo" : ""),
                    Unit::time, std::nullopt, target, [=](bool quick) -> std::function<Pass()> {
                        const auto run = std::make_shared<FleetRun>(engines, tick_config(preset));
                        return [=] {
                            // Between two ticks, so that only reports are measured.
                            const std::int64_t rounds =
                                std::max<std::int64_t>(1, (quick ? 1'000 : 20'000) / engines);
                            const TimePoint due = run->planner.next_wake();
                            answer(run->planner, run->planner.step({due, TickDue{}}), due, run->draws);
                            const Seconds step{1.0 / static_cast<double>(rounds)};
                            const std::vector<Event> events = run->fleet.rounds(rounds, due + step, step);
                            return counted_pass(static_cast<std::int64_t>(events.size()), [&] {
                                for (const Event& e : events) keep(run->planner.step(e));
                            });
                        };
                    }});
}

// What a tick saw and why, as the journal keeps it and as people read it.
void add_explanation(std::vector<Row>& rows) {
    rows.push_back({"diagnostics and explanation of such a load tick, written out", Unit::time, std::nullopt,
                    8e-6, [](bool quick) -> std::function<Pass()> {
                        constexpr std::int64_t engines = 1'000;
                        const auto run = std::make_shared<FleetRun>(engines);
                        const TimePoint due = run->planner.next_wake();
                        const Effects effects = run->planner.step({due, TickDue{}});
                        const auto found = std::ranges::find_if(effects, [](const Effect& e) {
                            return std::holds_alternative<DiagnosticsReport>(e.body);
                        });
                        DYNAPLAN_ASSERT(found != effects.end());
                        return [report = *found, n = quick ? 1 : 1'000] {
                            return counted_pass(n, [&] {
                                for (int i = 0; i < n; ++i) {
                                    std::string text;
                                    wire::append_effect_json(text, report);
                                    const auto& of = std::get<DiagnosticsReport>(report.body);
                                    for (const Role role : all_roles)
                                        text += explain::explanation_of(role, of);
                                    keep(text);
                                }
                            });
                        };
                    }});
}

// Of this process, bytes.
double resident_bytes() {
    long total = 0;
    long resident = 0;
    std::FILE* file = std::fopen("/proc/self/statm", "r");
    DYNAPLAN_ASSERT(file != nullptr);
    const int read = std::fscanf(file, "%ld %ld", &total, &resident);
    std::fclose(file);
    DYNAPLAN_ASSERT(read == 2);
    return static_cast<double>(resident) * static_cast<double>(sysconf(_SC_PAGESIZE));
}

void add_memory(std::vector<Row>& rows) {
    constexpr double target = 200e6;
    rows.push_back({"resident memory, 10000 engines of 64 samples each", Unit::bytes, std::nullopt, target,
                    [](bool quick) -> std::function<Pass()> {
                        return [engines = quick ? 100 : 10'000] {
                            malloc_trim(0);  // what earlier rows have left
                            const auto run = std::make_unique<FleetRun>(engines);
                            malloc_trim(0);
                            return Pass{resident_bytes(), std::nullopt};
                        };
                    },
                    1});
}

}  // namespace

void add_planner_rows(std::vector<Row>& rows) {
    add_ticks(rows, "step of a load tick, 1000 engines", false, 120, std::nullopt);
    add_ticks(rows, "step of a load tick, 1000 engines, preset dynamo", false, 120, std::nullopt,
              Preset::dynamo);
    add_ticks(rows, "step of a combined tick, 1000 engines, its traffic included", true, 2, std::nullopt);
    rows.push_back(
        {"the same with everything that throughput scaling can do, without fits", Unit::time, std::nullopt,
         1e-3, [](bool quick) { return throughput_tick_with_everything(quick, LoadPredictor::kalman); }});
    rows.push_back({"the same with everything, fits of ARIMA included", Unit::time, std::nullopt, 5e-3,
                    [](bool quick) { return throughput_tick_with_everything(quick, LoadPredictor::arima); }});
    add_explanation(rows);
    constexpr double report_target = 0.25e-6;
    for (const std::int64_t engines : {100, 1'000, 10'000}) {
        add_reports(rows, engines, std::nullopt);
        add_reports(rows, engines, report_target, Preset::dynamo);
    }
    add_memory(rows);
}

}  // namespace dynaplan::bench
