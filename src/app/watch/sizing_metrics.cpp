#include "app/watch/sizing_metrics.hpp"

#include <string_view>

namespace dynaplan::app {

void add_sizing_metrics(observe::Exposition& out, const std::optional<DiagnosticsReport>& report) {
    // Begins a family, and calls `add_samples` with the name and the stages of each role that has stages.
    const auto family = [&](std::string_view name, std::string_view help, const auto& add_samples) {
        out.gauge(name, help);
        if (!report) return;
        for (const Role role : all_roles) {
            const std::optional<RoleWhy>& why = report->why.role[role];
            if (why && why->stages) add_samples(to_string(role), *why->stages);
        }
    };
    const auto sample_if_set = [&out](std::string_view role, const std::optional<double>& value) {
        if (value) out.sample(*value, {{"role", role}});
    };
    family("dynaplan_forecast_margin_replicas", "The forecast margin, as load.",
           [&](std::string_view role, const Stages& s) {
               if (s.demand.margin) out.sample(*s.demand.margin, {{"role", role}, {"part", "error"}});
           });
    family("dynaplan_forecast_error_ratio",
           "Mean relative distance of the load from the forecast of one startup time earlier.",
           [&](std::string_view role, const Stages& s) { sample_if_set(role, s.demand.forecast_error); });
    family("dynaplan_burst_floor_replicas", "The minimum that the backtest has chosen.",
           [&](std::string_view role, const Stages& s) { sample_if_set(role, s.demand.burst_floor); });
    family("dynaplan_error_budget_gain", "The margin over the forecast error.",
           [&](std::string_view role, const Stages& s) { sample_if_set(role, s.capacity.gain); });
    family("dynaplan_learned_limit_ratio",
           "Share of its modelled capacity that a replica serves, as a trial has shown.",
           [&](std::string_view role, const Stages& s) { sample_if_set(role, s.capacity.learned_limit); });
    family("dynaplan_trial_replicas", "Replicas above the need, while a trial is open.",
           [&](std::string_view role, const Stages& s) {
               if (!s.trial) return;
               out.sample(static_cast<double>(s.trial->replicas.count()),
                          {{"role", role}, {"symptom", to_string(s.trial->symptom)}});
           });
    family("dynaplan_symptom_baseline", "Level of each present symptom that more replicas did not cure.",
           [&](std::string_view role, const Stages& s) {
               for (const BaselineResult& baseline : s.baselines)
                   out.sample(baseline.level, {{"role", role}, {"symptom", to_string(baseline.symptom)}});
           });
    family("dynaplan_safety_limit", "1 while the safety limit changes the decision.",
           [&](std::string_view role, const Stages& s) {
               for (int i = 0; i < safety_limit_count; ++i) {
                   const auto limit = static_cast<SafetyLimit>(i);
                   out.sample(s.safety && s.safety->limit == limit ? 1 : 0,
                              {{"role", role}, {"limit", to_string(limit)}});
               }
           });
}

}  // namespace dynaplan::app
