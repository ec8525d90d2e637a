#include "replay/sizing_run.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>
#include <variant>

#include "core/algorithm_choice.hpp"

namespace dynaplan::replay {

namespace {

constexpr double smallest_error = 1e-5;
constexpr double bins_per_e_fold = 50.0;
// A tick with less than this share of the typical work cannot be the peak.
constexpr double peak_work_share = 0.5;
// A target is unreachable if the planner says so for more than this share of the work.
constexpr double unreachable_share = 0.5;

PlannerConfig without_decisions(PlannerConfig config) {
    config.advisory = true;
    config.policy.trigger = Trigger::tick;
    config.policy.forecast_study = ForecastStudy::when_asked;
    return config;
}

// Takes pairs of value and weight, at least one.
double weighted_median(std::vector<std::pair<double, double>> values) {
    std::sort(values.begin(), values.end());
    double rest = 0.0;
    for (const auto& [value, weight] : values) rest += weight / 2.0;
    for (const auto& [value, weight] : values) {
        rest -= weight;
        if (rest <= 0.0) return value;
    }
    return values.back().first;
}

}  // namespace

void ErrorHistogram::add(double error) {
    const double bin = error > smallest_error ? bins_per_e_fold * std::log(error / smallest_error) : 0.0;
    ++bins_[static_cast<std::size_t>(std::min(bin, static_cast<double>(bins_.size() - 1)))];
    ++count_;
}

std::optional<double> ErrorHistogram::quantile(double share) const {
    std::int64_t seen = 0;
    for (std::size_t bin = 0; bin < bins_.size(); ++bin) {
        seen += bins_[bin];
        if (seen == 0 || static_cast<double>(seen) < share * static_cast<double>(count_)) continue;
        return bin == 0 ? 0.0 : smallest_error * std::exp((static_cast<double>(bin) + 0.5) / bins_per_e_fold);
    }
    return std::nullopt;
}

SizingRun::SizingRun(const PlannerConfig& config) : planner_{without_decisions(config)} {}

void SizingRun::feed(const Event& event) {
    if (const auto* arrived = std::get_if<FpmArrived>(&event.body)) {
        if (has_role(planner_.config().mode, arrived->role)) take_pass(event, *arrived);
    } else if (std::holds_alternative<EngineJoined>(event.body) ||
               std::holds_alternative<EngineLeft>(event.body) ||
               std::holds_alternative<TrafficObserved>(event.body)) {
        take_effects(planner_.step(event));
    }
}

void SizingRun::take_pass(const Event& event, const FpmArrived& arrived) {
    RoleState& state = roles_[arrived.role];
    std::optional<EngineIndex> engine;
    if (const auto worker = state.engines.find(arrived.fpm.worker_id); worker != state.engines.end()) {
        if (const auto rank = worker->second.find(arrived.fpm.dp_rank); rank != worker->second.end())
            engine = rank->second;
    }
    const ScheduledRequests& work = arrived.fpm.pass.scheduled;
    const std::optional<Seconds> predicted = planner_.policy().predict(arrived.role, engine, work);
    const std::int64_t observed = planner_.observed(arrived.role);
    take_effects(planner_.step(event));

    const double measured = arrived.fpm.pass.wall_time;
    const bool prefill = work.sum_prefill_tokens > 0;
    const bool repeated = planner_.observed(arrived.role) == observed;
    if (repeated || !(measured > 0.0) || (!prefill && work.num_decode_requests == 0)) return;
    state.work += measured * std::max(1.0, static_cast<double>(work.num_prefill_requests) +
                                               static_cast<double>(work.num_decode_requests));
    if (!predicted) return;
    ErrorHistogram& errors = prefill ? state.sizing.error_with_prefill : state.sizing.error_without_prefill;
    errors.add(std::abs(predicted->count() - measured) / measured);
}

void SizingRun::take_effects(const Effects& effects) {
    for (const Effect& effect : effects) {
        if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) {
            for (const Role role : all_roles) take_tick(role, *report);
        }
    }
}

void SizingRun::take_tick(Role role, const DiagnosticsReport& report) {
    RoleState& state = roles_[role];
    const std::optional<RoleWhy>& why = report.why.role[role];
    if (!why || !(state.work > 0.0)) return;
    const auto reported = planner_.engines().reported(role);
    for (std::size_t i = 0; i < reported.size(); ++i)
        state.engines[planner_.engines().key_of(role, i).worker_id][reported[i].dp_rank] = reported[i].engine;

    Tick& tick = state.ticks.emplace_back();
    tick.work = std::exchange(state.work, 0.0);
    if (report.best_reachable_ttft && (role == Role::prefill || planner_.config().mode == Mode::agg))
        tick.best_ttft_ms = report.best_reachable_ttft->count();
    if (report.best_reachable_itl && role == Role::decode)
        tick.best_itl_ms = report.best_reachable_itl->count();
    const std::optional<Stages>& stages = why->stages;
    if (!stages || !stages->demand.load) return;
    tick.engine_rps = why->engine_rps;
    tick.demand_rps = why->demand_rps;
    tick.load = stages->demand.load;
    tick.recommended = static_cast<double>(stages->recommend.replicas.count());
    tick.bottleneck = stages->capacity.bottleneck;
}

// Empty unless the ticks that have the value cover more than `min_share` of the work.
std::optional<TypicalAndPeak> SizingRun::summarize(const std::vector<Tick>& ticks,
                                                   std::optional<double> Tick::*member, double min_share) {
    std::vector<std::pair<double, double>> values;
    std::vector<std::pair<double, double>> works;
    double total = 0.0;
    double covered = 0.0;
    for (const Tick& tick : ticks) {
        total += tick.work;
        const std::optional<double>& value = tick.*member;
        if (!value || !std::isfinite(*value)) continue;
        covered += tick.work;
        values.emplace_back(*value, tick.work);
        works.emplace_back(tick.work, tick.work);
    }
    if (!(covered > min_share * total)) return std::nullopt;
    const double typical = weighted_median(values);
    const double min_work = peak_work_share * weighted_median(std::move(works));
    double peak = typical;
    for (const auto& [value, work] : values) {
        if (work >= min_work) peak = std::max(peak, value);
    }
    return TypicalAndPeak{typical, peak};
}

Sizing SizingRun::result() const {
    const PlannerConfig& config = planner_.config();
    Sizing all{config.mode,
               config.ttft,
               config.itl,
               uses_pipeline(config),
               {roles_.prefill.sizing, roles_.decode.sizing}};
    for (const Role role : all_roles) {
        const std::vector<Tick>& ticks = roles_[role].ticks;
        RoleSizing& s = all.role[role];
        if (const auto rps = summarize(ticks, &Tick::engine_rps)) s.engine_rps = rps->typical;
        s.demand_rps = summarize(ticks, &Tick::demand_rps);
        s.load = summarize(ticks, &Tick::load);
        if (s.load)
            s.needed = {std::max(1.0, std::ceil(s.load->typical)), std::max(1.0, std::ceil(s.load->peak))};
        s.recommended = summarize(ticks, &Tick::recommended);
        if (const auto best = summarize(ticks, &Tick::best_ttft_ms, unreachable_share))
            s.best_reachable_ttft = Millis{best->typical};
        if (const auto best = summarize(ticks, &Tick::best_itl_ms, unreachable_share))
            s.best_reachable_itl = Millis{best->typical};
        std::map<Bottleneck, double> work_by_bottleneck;
        double most = 0.0;
        for (const Tick& tick : ticks) {
            if (!tick.bottleneck) continue;
            const double work = work_by_bottleneck[*tick.bottleneck] += tick.work;
            if (work > most) s.bottleneck = tick.bottleneck;
            most = std::max(most, work);
        }
    }
    return all;
}

}  // namespace dynaplan::replay
