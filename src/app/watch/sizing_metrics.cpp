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
    family("dynaplan_forecast_margin_replicas", "Parts of the forecast margin, as load.",
           [&](std::string_view role, const Stages& s) {
               const std::optional<MarginParts>& parts = s.demand.margin_parts;
               if (!parts) return;
               out.sample(parts->drift, {{"role", role}, {"part", "drift"}});
               out.sample(parts->rises, {{"role", role}, {"part", "rises"}});
               out.sample(parts->losses, {{"role", role}, {"part", "losses"}});
           });
    family("dynaplan_burst_floor_replicas", "Load of recurring bursts, which the forecast does not go below.",
           [&](std::string_view role, const Stages& s) { sample_if_set(role, s.demand.burst_floor); });
    family("dynaplan_error_budget_gain", "Factor by which the spent error budget scales drift and headroom.",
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
}

}  // namespace dynaplan::app
