#include "replay/sizing_run.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "core/algorithm_choice.hpp"
#include "plan/engine_limit.hpp"
#include "plan/pipeline/explain/target_survey.hpp"
#include "replay/time_gate.hpp"

namespace dynaplan::replay {

namespace {

constexpr double smallest_error = 1e-5;
constexpr double bins_per_e_fold = 50.0;
// A tick with less than this share of the typical work cannot be the peak.
constexpr double peak_work_share = 0.5;
// There is no count if a target is out of reach, or the capacity in doubt, for more than this share of the
// work.
constexpr double tolerated_share = 0.1;
// Other findings need this share.
constexpr double majority_share = 0.5;
// In replicas. A smaller excess is within the measuring error.
constexpr double load_tolerance = 0.02;
// The warm-up ends after this share of the work or this time, whichever comes first.
constexpr double warm_up_share = 0.05;
constexpr Seconds max_warm_up{60.0};
// A shorter span is repeated for this long, so that the planner's averages settle, and then for scored_time.
constexpr Seconds settling_time{120.0};
constexpr Seconds scored_time{60.0};

// Without pools, a replica is a mean one of those that were recorded.
PlannerConfig sizing_config(const plan::Planner& trained) {
    PlannerConfig config = trained.config();
    config.advisory = true;
    config.measure_only = false;
    config.paused = {};
    config.pools.clear();
    // A journal can begin after its engines have stated their limits.
    config.capabilities = trained.policy().capabilities();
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

// The requests in the passes of a report. In decode, this is the number of output tokens.
double work_of(const FpmArrived& arrived) {
    if (arrived.totals) return arrived.totals->requests + arrived.totals->decodes;
    const ScheduledRequests& s = arrived.fpm.pass.scheduled;
    return static_cast<double>(s.num_prefill_requests) + static_cast<double>(s.num_decode_requests);
}

bool has_prompts(const FpmArrived& arrived) {
    return arrived.totals ? arrived.totals->prompt_tokens > 0.0
                          : arrived.fpm.pass.scheduled.sum_prefill_tokens > 0;
}

struct Serving {
    TimePoint from{};  // the end of the warm-up
    TimePoint to{};    // the last prompt; decode engines see none, so their last pass counts
    PerRole<bool> reports;
    PerRole<double> work;
};

Serving find_serving(const EventSource& source, Mode mode) {
    Event event;
    const auto report_in = [mode](const Event& e) {
        const auto* arrived = std::get_if<FpmArrived>(&e.body);
        return arrived != nullptr && has_role(mode, arrived->role) ? arrived : nullptr;
    };
    Serving serving;
    std::optional<TimePoint> first;
    for (std::size_t i = 0; source(i, event); ++i) {
        const FpmArrived* arrived = report_in(event);
        if (arrived == nullptr) continue;
        serving.reports[arrived->role] = true;
        if (work_of(*arrived) <= 0.0) continue;
        if (!first) first = event.at;
        serving.work[arrived->role] += work_of(*arrived);
        if (mode == Mode::decode || has_prompts(*arrived)) serving.to = event.at;
    }
    if (!first) return serving;
    double rest = warm_up_share * (serving.work.prefill + serving.work.decode);
    serving.from = *first;
    for (std::size_t i = 0; rest > 0.0 && serving.from < *first + max_warm_up && source(i, event); ++i) {
        if (const FpmArrived* arrived = report_in(event)) rest -= work_of(*arrived);
        serving.from = std::clamp(event.at, *first, *first + max_warm_up);
    }
    serving.to = std::max(serving.from, serving.to);
    return serving;
}

// What rules out a sizing before it has begun.
std::optional<Lack> lack_of(const Serving& serving, Role role, const PlannerConfig& config) {
    if (!serving.reports[role]) return Lack::reports;
    if (serving.work[role] <= 0.0) return Lack::load;
    if (config.easy() && config.preset != Preset::dynamo) return Lack::latency_targets;
    if (!uses_pipeline(config)) return Lack::default_policy;
    if (serving.to - serving.from < min_sized_span) return Lack::time;
    return std::nullopt;
}

struct Tick {
    double work = 0.0;  // since the tick before
    std::optional<double> engine_rps, demand_rps, load, recommended, best_ttft_ms, best_itl_ms;
    std::optional<double> long_prompt_share;
    std::optional<double> guessed_load;  // in place of `load`, if no pass supports the capacity
    std::optional<double> unmeasured;    // 1 if the planner names a cause for that
    std::optional<Bottleneck> bottleneck;
};

// Empty unless the ticks that have the value cover more than `min_share` of the work.
std::optional<TypicalAndPeak> summarize(const std::vector<Tick>& ticks, std::optional<double> Tick::*member,
                                        double min_share = 0.0) {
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

RoleSizing sizing_of(const std::vector<Tick>& ticks, const std::string& cause) {
    RoleSizing s;
    if (summarize(ticks, &Tick::unmeasured, tolerated_share)) {
        s.lack = Lack::passes;
        s.cause = cause;
        return s;
    }
    s.demand_rps = summarize(ticks, &Tick::demand_rps, majority_share);
    if (const auto best = summarize(ticks, &Tick::best_ttft_ms, tolerated_share))
        s.best_reachable_ttft = Millis{best->typical};
    if (const auto best = summarize(ticks, &Tick::best_itl_ms, tolerated_share))
        s.best_reachable_itl = Millis{best->typical};
    if (const auto share = summarize(ticks, &Tick::long_prompt_share, majority_share))
        s.long_prompt_share = share->typical;
    const bool guessed = summarize(ticks, &Tick::guessed_load, tolerated_share).has_value();
    if (guessed) s.best_reachable_itl.reset();
    // The planner then aims at a looser target. Its counts would pass for an answer to the given one.
    if (s.unreachable()) return s;
    if (!guessed) s.load = summarize(ticks, &Tick::load, majority_share);
    if (!s.load) {
        s.lack = guessed ? Lack::small_batches : Lack::passes;
        return s;
    }
    if (const auto rps = summarize(ticks, &Tick::engine_rps)) s.engine_rps = rps->typical;
    const auto round_up = [](double load) { return std::max(1.0, std::ceil(load - load_tolerance)); };
    s.needed = {round_up(s.load->typical), round_up(s.load->peak)};
    s.recommended = summarize(ticks, &Tick::recommended);
    std::map<Bottleneck, double> work_by_bottleneck;
    double most = 0.0;
    for (const Tick& tick : ticks) {
        if (!tick.bottleneck) continue;
        const double work = work_by_bottleneck[*tick.bottleneck] += tick.work;
        if (work > most) s.bottleneck = tick.bottleneck;
        most = std::max(most, work);
    }
    return s;
}

class SizingRun {
public:
    SizingRun(const plan::Planner& trained, TimePoint scored_from, CauseText cause_text)
        : planner_{sizing_config(trained)}, scored_from_{scored_from}, cause_text_{std::move(cause_text)} {
        for (const Role role : all_roles) {
            if (has_role(trained.config().mode, role))
                planner_.bootstrap(role, trained.policy().samples(role));
        }
    }

    // Ignores events about decisions, leadership, inventory and settings.
    void feed(Event& event, int lap) {
        if (last_at_ && event.at - *last_at_ > time_step_max) planner_.resume(event.at);
        last_at_ = event.at;
        if (plan::exceeds_engine_limit(planner_, event)) return run(Event{event.at, TickDue{}});
        auto* arrived = std::get_if<FpmArrived>(&event.body);
        if (arrived != nullptr) {
            continue_counter(*arrived, lap);
        } else if (!std::holds_alternative<EngineJoined>(event.body) &&
                   !std::holds_alternative<EngineLeft>(event.body) &&
                   !std::holds_alternative<TrafficObserved>(event.body) &&
                   !std::holds_alternative<UnservedObserved>(event.body)) {
            return;
        }
        run(event);
        if (arrived != nullptr && event.at >= scored_from_) work_[arrived->role] += work_of(*arrived);
    }

    [[nodiscard]] RoleSizing result(Role role) const { return sizing_of(ticks_[role], causes_[role]); }

private:
    struct Counter {
        int lap = 0;
        std::uint64_t offset = 0;
        std::uint64_t last = 0;
    };

    void run(const Event& event) {
        for (const Effect& effect : planner_.step(event)) {
            if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) {
                for (const Role role : all_roles) take_tick(role, *report);
            }
        }
    }

    // Without this, each repetition would look like a restart of the engine.
    void continue_counter(FpmArrived& arrived, int lap) {
        Counter& counter = counters_[arrived.role][arrived.fpm.worker_id][arrived.fpm.dp_rank];
        const auto recorded = static_cast<std::uint64_t>(arrived.fpm.pass.counter_id);
        if (std::exchange(counter.lap, lap) != lap) counter.offset = counter.last + 1 - recorded;
        counter.last = recorded + counter.offset;
        arrived.fpm.pass.counter_id = static_cast<std::int64_t>(counter.last & (UINT64_MAX >> 1U));
    }

    void take_tick(Role role, const DiagnosticsReport& report) {
        const std::optional<RoleWhy>& why = report.why.role[role];
        if (!why || work_[role] <= 0.0) return;
        Tick& tick = ticks_[role].emplace_back();
        tick.work = std::exchange(work_[role], 0.0);
        if (report.best_reachable_ttft && (role == Role::prefill || planner_.config().mode == Mode::agg))
            tick.best_ttft_ms = report.best_reachable_ttft->count();
        if (report.best_reachable_itl && role == Role::decode)
            tick.best_itl_ms = report.best_reachable_itl->count();
        const std::optional<Stages>& stages = why->stages;
        if (!stages) return;
        if (!stages->demand.load) {
            if (std::string cause = cause_text_ ? cause_text_(*stages) : ""; !cause.empty()) {
                tick.unmeasured = 1.0;
                causes_[role] = std::move(cause);
            }
            return;
        }
        tick.demand_rps = why->demand_rps;
        tick.long_prompt_share = stages->demand.long_prompt_share;
        if (role == Role::decode && itl_is_guessed(report)) {
            tick.guessed_load = stages->demand.load;
            return;
        }
        tick.engine_rps = why->engine_rps;
        tick.load = stages->demand.load;
        tick.recommended = static_cast<double>(stages->recommend.replicas.count());
        tick.bottleneck = stages->capacity.bottleneck;
    }

    // Only engines that miss the target leave it to a guess, which spares most ticks the survey.
    [[nodiscard]] bool itl_is_guessed(const DiagnosticsReport& report) const {
        if (!(report.diagnostics.estimated_itl > planner_.config().itl)) return false;
        plan::TargetSurvey survey;
        planner_.policy().survey_targets(survey);
        return survey.itl_guessed;
    }

    plan::Planner planner_;
    TimePoint scored_from_;
    CauseText cause_text_;
    PerRole<std::string> causes_;  // the newest
    std::optional<TimePoint> last_at_;
    PerRole<double> work_;  // since the last tick
    PerRole<std::vector<Tick>> ticks_;
    PerRole<ByWorkerAndRank<Counter>> counters_;
};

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

const EngineObservation* ModelScore::find(const plan::Tracker& tracker, const FpmArrived& arrived) {
    const auto reported = tracker.reported(arrived.role);
    auto& positions = positions_[arrived.role];
    const auto [at, is_new] =
        positions[arrived.fpm.worker_id].try_emplace(arrived.fpm.dp_rank, reported.size());
    if (is_new) return nullptr;
    // Positions change only when an engine leaves, so the first one tried is nearly always right.
    for (std::size_t tried = 0; tried < reported.size(); ++tried) {
        const std::size_t position = (at->second + reported.size() - tried) % reported.size();
        const EngineKey key = tracker.key_of(arrived.role, position);
        if (key.dp_rank != arrived.fpm.dp_rank || key.worker_id != arrived.fpm.worker_id) continue;
        at->second = position;
        return &reported[position];
    }
    return nullptr;
}

void ModelScore::take(const plan::Planner& planner, const Event& event) {
    const auto* arrived = std::get_if<FpmArrived>(&event.body);
    if (arrived == nullptr || arrived->totals || !has_role(planner.config().mode, arrived->role)) return;
    if (plan::exceeds_engine_limit(planner, event)) return;
    const ForwardPass& pass = arrived->fpm.pass;
    const EngineObservation* known = find(planner.engines(), *arrived);
    const bool repeated = known != nullptr && known->pass.counter_id == pass.counter_id;
    if (repeated || !(pass.wall_time > 0.0) || work_of(*arrived) <= 0.0) return;
    const auto engine = known != nullptr ? std::optional{known->engine} : std::nullopt;
    const std::optional<Seconds> predicted = planner.policy().predict(arrived->role, engine, pass.scheduled);
    if (!predicted) return;
    ModelErrors& errors = errors_[arrived->role];
    (pass.scheduled.sum_prefill_tokens > 0 ? errors.with_prefill : errors.without_prefill)
        .add(std::abs(predicted->count() / pass.wall_time - 1.0));
}

Sizing size_fleet(const plan::Planner& trained, const ModelScore& score, const EventSource& source,
                  const CauseText& cause_text) {
    const PlannerConfig& config = trained.config();
    const Serving serving = find_serving(source, config.mode);
    Sizing sizing{config.mode,  config.ttft, config.itl, !config.easy(),
                  serving.from, serving.to,  {},         score.errors()};
    bool can_size = false;
    for (const Role role : roles_in(config.mode)) {
        sizing.role[role].lack = lack_of(serving, role, config);
        can_size = can_size || !sizing.role[role].lack;
    }
    if (!can_size) return sizing;

    const Seconds span = sizing.to - sizing.from;
    const int settling_laps = span < settling_time ? static_cast<int>(std::ceil(settling_time / span)) : 0;
    const int laps = settling_laps + static_cast<int>(std::ceil(scored_time / span));
    SizingRun run{trained, sizing.from + settling_laps * span, cause_text};
    Event event;
    for (int lap = 0; lap < laps; ++lap) {
        for (std::size_t i = 0; source(i, event) && event.at <= sizing.to; ++i) {
            // Model cards from before the span still apply.
            if (event.at <= sizing.from && (lap > 0 || std::holds_alternative<FpmArrived>(event.body)))
                continue;
            event.at = std::max(event.at, sizing.from) + lap * span;
            run.feed(event, lap);
        }
    }
    for (const Role role : roles_in(config.mode)) {
        if (!sizing.role[role].lack) sizing.role[role] = run.result(role);
    }
    return sizing;
}

}  // namespace dynaplan::replay
