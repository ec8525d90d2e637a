#include "runtime/news.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "core/algorithm_choice.hpp"
#include "explain/explanation.hpp"
#include "explain/model_conditions.hpp"
#include "plan/demand/forecast_span.hpp"
#include "plan/engine_limit.hpp"

namespace dynaplan::runtime {

std::vector<NewsLine> News::look() {
    std::vector<NewsLine> lines;
    look_at_bus(lines);
    look_at_refusals(lines);
    look_at_losses(lines);
    if (service_.counts().throughput_ticks != windows_) {
        windows_ = service_.counts().throughput_ticks;
        look_at_interval(lines);
    }
    if (service_.counts().stalls != stalls_) {
        stalls_ = service_.counts().stalls;
        lines.push_back({true, fmt::format("process stalled for more than {:g} s; resyncing engines",
                                           service_.stalled_after().count())});
    }
    if (const TimePoint now = service_.now(); now >= next_model_check_) {
        constexpr Seconds interval{0.25};  // a model summary visits every engine
        next_model_check_ = now + interval;
        for (const Role role : all_roles) look_at_models(role, lines);
        look_at_journal(lines);
    }
    if (service_.counts().load_ticks != load_ticks_) {
        load_ticks_ = service_.counts().load_ticks;
        for (const Role role : all_roles) look_at_silent(role, lines);
    }
    look_at_advisory_mode(lines);
    if (service_.diagnostics() && service_.diagnostics_at() != tick_at_) {
        tick_at_ = service_.diagnostics_at();
        for (const Role role : all_roles) {
            look_at_recommendation(role, lines);
            look_at_target(role, lines);
            look_at_capability(role, lines);
            if (const auto& why = service_.diagnostics()->why.role[role]; why && why->stages) {
                trial_logs_[role].update(name_of(role), *why->stages, tick_at_, lines);
                pool_logs_[role].update(name_of(role), *why->stages, advisory_, tick_at_, lines);
                safety_logs_[role].update(name_of(role), *why->stages, tick_at_, lines);
                wrong_limits_.update(name_of(role), why->stages->capacity, lines);
                look_at_sampling(role, why->stages->demand, lines);
            }
        }
    }
    return lines;
}

void News::look_at_advisory_mode(std::vector<NewsLine>& lines) {
    const PlannerConfig& config = service_.planner().config();
    if (advisory_ == (config.advisory && !config.measure_only)) return;
    advisory_ = !advisory_;
    logged_recommendation_ = {};
    if (config.measure_only) return;
    lines.push_back(
        {false, advisory_ ? "advisory mode is on: recommendations are logged, and no decisions are published"
                          : "advisory mode is off: decisions are published"});
}

void News::look_at_recommendation(Role role, std::vector<NewsLine>& lines) {
    const DiagnosticsReport& report = *service_.diagnostics();
    const std::optional<RoleWhy>& why = report.why.role[role];
    if (!advisory_ || !why) return;
    const Replicas count = why->expected.value_or(why->ready);
    const std::optional<Replicas> target = service_.found().advised[role];
    if (std::exchange(logged_recommendation_[role], target) == target) return;
    const bool by_load = why->load_reason && *why->load_reason != Reason::disabled;
    const Reason reason = by_load ? *why->load_reason : why->throughput_reason.value_or(Reason::no_change);
    const std::string action =
        target ? fmt::format("scale {} {} -> {}", name_of(role).replicas(), count.count(), target->count())
               : fmt::format("keep {} at {}", name_of(role).replicas(), count.count());
    lines.push_back({false, fmt::format("advisory: would {} ({})", action, to_string(reason))});
}

// Once for each value of the target, because an estimate near it can cross it at every tick.
void News::look_at_target(Role phase, std::vector<NewsLine>& lines) {
    const PlannerConfig& config = service_.planner().config();
    const Millis target = phase == Role::prefill ? config.ttft : config.itl;
    const auto& report = service_.diagnostics();
    const auto found =
        report ? explain::unreachable_target(service_.planner().config(), *report, phase) : std::nullopt;
    const std::optional<std::string> sentence = found ? std::optional{found->text()} : std::nullopt;
    if (!sentence || std::exchange(logged_unreachable_[phase], target) == target) return;
    // Logs are searched for the code, which only the classic policy has in the sentence.
    lines.push_back({true, *sentence + (uses_pipeline(config) ? " (sla_unreachable)" : "")});
}

void News::look_at_capability(Role role, std::vector<NewsLine>& lines) {
    const std::optional<RoleWhy>& why = service_.diagnostics()->why.role[role];
    if (!why || why->missing_capability.empty() || std::exchange(logged_capability_[role], true)) return;
    lines.push_back({true, fmt::format("{}load scaling is limited because {}", name_of(role).prefix(),
                                       explain::missing_capability_text(role, *why))});
}

void News::look_at_sampling(Role role, const DemandResult& demand, std::vector<NewsLine>& lines) {
    const auto found = explain::sampling_condition(demand);
    if (found && logged_sampling_[role].insert(found->subject).second)
        lines.push_back({true, name_of(role).prefix() + found->text()});
}

void News::look_at_journal(std::vector<NewsLine>& lines) {
    const port::JournalState state = service_.journal().state();
    if (std::exchange(journal_degraded_, state.degraded) == state.degraded) return;
    lines.push_back({state.degraded, state.degraded ? "journal: " + state.reason + "; decisions continue"
                                                    : "journal: writing has resumed"});
}

// A bus without publishers is not connected either, and nothing is wrong with it.
void News::look_at_bus(std::vector<NewsLine>& lines) {
    if (!bus_.scrape_targets.empty()) return;  // the scraper logs each target
    constexpr Seconds silent_for{10.0};        // engines without work report each second
    if (!bus_.connected) {
        connected_at_.reset();
    } else if (!connected_at_) {
        connected_at_ = service_.now();
    }
    if (connected_at_ && bus_.received == 0 && !silence_told_ &&
        service_.now() - *connected_at_ >= silent_for) {
        silence_told_ = true;
        lines.push_back({true,
                         "bus: connected, but no messages received in 10 s; check that the engines publish "
                         "forward-pass metrics on the plane set in bus.plane"});
    }
    const bool failed = !bus_.errors.empty() && !bus_.trouble.empty();
    if (connected_ == bus_.connected || (!bus_.connected && !failed)) return;
    connected_ = bus_.connected;
    lines.push_back({!bus_.connected, bus_.connected ? "bus: connected" : "bus: " + bus_.trouble});
}

void News::look_at_refusals(std::vector<NewsLine>& lines) {
    if (logged_refusals_.size() == bus_.refused.size()) return;
    for (const auto& [cause, count] : bus_.refused) {
        if (!logged_refusals_.insert(cause).second) continue;
        std::string text = fmt::format(
            "bus: rejected a message ({}); dynaplan_fpm_refused_total counts repeats", bus_.described(cause));
        if (cause == "empty_worker_id")
            text +=
                ". If the count keeps rising, set DYN_FPM_WORKER_ID (vLLM) or "
                "--forward-pass-metrics-worker-id (SGLang)";
        if (cause == plan::engine_limit_cause)
            text += fmt::format(
                ". The planner tracks at most {} engines, and forgets one after an hour of silence. Check "
                "that "
                "each engine keeps its worker ID, or divide the fleet among several deployments",
                plan::max_engines);
        if (cause == "ring_full") text += ". NATS messages larger than 1 MiB are dropped";
        lines.push_back({true, std::move(text)});
    }
}

void News::look_at_losses(std::vector<NewsLine>& lines) {
    for (; logged_publishers_ < bus_.rejected_publishers.size(); ++logged_publishers_) {
        lines.push_back({true, fmt::format("bus: reconnecting to {}, which sent a frame larger than 1 MiB or "
                                           "violated the ZeroMQ protocol (publisher_rejected). Check what "
                                           "publishes there; dynaplan_bus_errors_total counts repeats",
                                           bus_.rejected_publishers[logged_publishers_])});
    }
    if (bus_.gaps > 0 && !std::exchange(logged_gaps_, true)) {
        lines.push_back({true,
                         "bus: FPMs were dropped before they reached the planner, for example by a full "
                         "queue or during a reconnect; dynaplan_fpm_gap_total counts them"});
    }
    if (service_.journal().dropped() > 0 && !std::exchange(logged_journal_drops_, true)) {
        const std::string reason = service_.journal().state().reason;
        lines.push_back(
            {true,
             fmt::format("journal: records were dropped ({}); dynaplan_journal_dropped_total counts them",
                         reason.empty() ? "the buffer was full" : reason)});
    }
}

// Where capacity takes longer to start than a window lasts, decisions are made before earlier ones serve.
void News::look_at_interval(std::vector<NewsLine>& lines) {
    const plan::Planner& planner = service_.planner();
    const Seconds window = planner.config().throughput_adjustment_interval;
    const Seconds startup = std::max(planner.startup(Role::prefill).value_or(Seconds{0.0}),
                                     planner.startup(Role::decode).value_or(Seconds{0.0}));
    if (advised_ || startup <= window) return;
    advised_ = true;
    if (uses_pipeline(planner.config())) return;  // it forecasts at every load tick
    constexpr Seconds short_window{60.0};
    const std::string_view advice =
        window > short_window ? "set throughput_adjustment_interval: 60 to detect rising load earlier"
                              : "set forecast_quantile: 0.9 to add headroom";
    lines.push_back(
        {true,
         fmt::format(
             "startup time exceeds the scaling interval: replicas take {:.0f} s to start, "
             "throughput_adjustment_interval is {:g} s, and the fleet is sized for the next {:.0f} s; {}",
             startup.count(), window.count(), plan::forecast_span(planner.config(), startup).count(),
             advice)});
}

// They serve, and count; but what they do nobody can tell.
void News::look_at_silent(Role role, std::vector<NewsLine>& lines) {
    const plan::Tracker& engines = service_.planner().engines();
    const TimePoint now = service_.now();
    const std::int64_t joined = engines.workers_joined(role, now);
    const std::int64_t heard = engines.workers_heard(role, now, Service::engines_missing_after);
    Silence& silence = silence_[role];
    if (heard >= joined || !bus_.connected || !bus_.scrape_targets.empty()) {
        silence = Silence{};
        return;
    }
    if (!silence.since) silence.since = now;
    if (now - *silence.since < Service::engines_missing_after || std::exchange(silence.told, true)) return;
    lines.push_back({true, fmt::format("{}no FPMs from {} of {} discovered workers; check that they "
                                       "publish forward-pass metrics to the bus this planner subscribes to",
                                       name_of(role).prefix(), joined - heard, joined)});
}

void News::look_at_models(Role role, std::vector<NewsLine>& lines) {
    const std::int64_t off = service_.planner().policy().model_summary(role).engines_untrusted;
    if ((off > 0) == models_off_[role]) return;
    models_off_[role] = off > 0;
    if (off > 0) {
        lines.push_back(
            {true, fmt::format("{}measured pass times deviate from the engine models; estimates now follow "
                               "the measurements (see dynaplan_engine_pass_time_ratio for the engines)",
                               name_of(role).prefix())});
    } else {
        lines.push_back({false, fmt::format("{}all engine models match measured pass times again",
                                            name_of(role).prefix())});
    }
}

}  // namespace dynaplan::runtime
