#include "app/watch/dynamo_metrics.hpp"

#include <array>
#include <span>
#include <string>

#include "runtime/engine_findings.hpp"

namespace dynaplan::app {

namespace {

using observe::Exposition;

// In Dynamo's order, August's after April's.
constexpr std::array<std::string_view, 18> load_states{"unset",
                                                       "disabled",
                                                       "no_fpm_data",
                                                       "scaling_in_progress",
                                                       "worker_count_mismatch",
                                                       "insufficient_data",
                                                       "no_change",
                                                       "scale_up",
                                                       "scale_down",
                                                       "scale_down_capped_by_throughput",
                                                       "scale_down_refused_consolidation",
                                                       "override_by_user_plugin",
                                                       "reconcile_clamped_to_floor",
                                                       "reconcile_clamped_to_ceiling",
                                                       "held_over",
                                                       "rejected_by_plugin",
                                                       "gpu_budget_guard_hold",
                                                       "gpu_budget_reconcile"};
constexpr std::array<std::string_view, 11> throughput_states{"unset",
                                                             "disabled",
                                                             "no_traffic_data",
                                                             "predict_failed",
                                                             "model_not_ready",
                                                             "set_lower_bound",
                                                             "scale",
                                                             "override_by_user_plugin",
                                                             "held_over",
                                                             "circuit_open",
                                                             "rejected_by_plugin"};

// One series per state, whose label is named like the metric; the active one is 1.
void states(Exposition& out, std::string_view name, std::string_view help,
            std::span<const std::string_view> all, std::string_view active) {
    out.gauge(name, help);
    for (const std::string_view state : all) out.sample(state == active ? 1 : 0, {{name, state}});
}

void gauge(Exposition& out, std::string_view name, std::string_view help,
           const std::optional<double>& value) {
    out.gauge(name, help);
    if (value) out.sample(*value);
}

std::optional<double> number(const std::optional<Millis>& ms) {
    return ms ? std::optional{ms->count()} : std::nullopt;
}
std::optional<double> number(const std::optional<Replicas>& n) {
    return n ? std::optional{static_cast<double>(n->count())} : std::nullopt;
}
std::optional<double> divided(const std::optional<double>& value, double by) {
    return value ? std::optional{*value / by} : std::nullopt;
}

void add_observed(Exposition& out, const runtime::Service& service) {
    std::optional<Traffic> t;
    if (const auto& last = service.traffic().last; last && last->answer.traffic.is_known())
        t = last->answer.traffic.value();
    const auto of = [&t](auto value) { return t ? std::optional<double>{value(*t)} : std::nullopt; };
    gauge(out, "dynamo_planner_observed_ttft_ms", "Mean TTFT in the last traffic window.",
          t ? number(t->ttft) : std::nullopt);
    gauge(out, "dynamo_planner_observed_itl_ms", "Mean ITL in the last traffic window.",
          t ? number(t->itl) : std::nullopt);
    gauge(out, "dynamo_planner_observed_requests_per_second", "Request rate in the last traffic window.",
          of([](const Traffic& x) { return x.num_req / x.duration.count(); }));
    gauge(out, "dynamo_planner_observed_request_duration_seconds",
          "Mean time from arrival to the last token.",
          t && t->request_duration ? std::optional{t->request_duration->count()} : std::nullopt);
    runtime::EngineLengths lengths;
    if (service.traffic_source() == nullptr) lengths = runtime::engine_lengths(service.diagnostics());
    if (t) lengths = {t->isl, t->osl};
    gauge(out, "dynamo_planner_observed_input_sequence_tokens", "Mean input length.", lengths.isl);
    gauge(out, "dynamo_planner_observed_output_sequence_tokens", "Mean output length.", lengths.osl);
}

void add_found(Exposition& out, const runtime::TickValues& found, const PlannerConfig& config) {
    gauge(out, "dynamo_planner_predicted_requests_per_second", "Forecast of requests per second.",
          divided(found.predicted_num_req, config.throughput_adjustment_interval.count()));
    gauge(out, "dynamo_planner_predicted_input_sequence_tokens", "Forecast of the mean input length.",
          found.predicted_isl);
    gauge(out, "dynamo_planner_predicted_output_sequence_tokens", "Forecast of the mean output length.",
          found.predicted_osl);
    gauge(out, "dynamo_planner_predicted_num_prefill_replicas", "Prefill replicas of the last decision.",
          number(found.target.prefill));
    gauge(out, "dynamo_planner_predicted_num_decode_replicas", "Decode replicas of the last decision.",
          number(found.target.decode));
    gauge(out, "dynamo_planner_gpu_hours", "GPU-hours used by ready replicas since the process started.",
          found.gpu_hours);
    gauge(out, "dynamo_planner_estimated_ttft_ms", "Highest estimated TTFT across engines.",
          number(found.estimated_ttft));
    gauge(out, "dynamo_planner_estimated_itl_ms", "Highest estimated ITL across engines.",
          number(found.estimated_itl));
    gauge(out, "dynamo_planner_engine_prefill_capacity_requests_per_second",
          "Request rate that one prefill engine can serve within the target.", found.engine_rps.prefill);
    gauge(out, "dynamo_planner_engine_decode_capacity_requests_per_second",
          "Request rate that one decode engine can serve within the target.", found.engine_rps.decode);
    // Of the classic planner; the one of April has neither profile nor factors.
    gauge(out, "planner:p_correction_factor", "Ratio of observed to profiled TTFT.",
          found.correction.prefill);
    gauge(out, "planner:d_correction_factor", "Ratio of observed to profiled ITL.", found.correction.decode);
    gauge(out, "dynamo_planner_sla_target_ttft_ms", "Current TTFT target.", config.ttft.count());
    gauge(out, "dynamo_planner_sla_target_itl_ms", "Current ITL target.", config.itl.count());
}

void add_power(Exposition& out, const plan::Planner& planner) {
    const PlannerConfig& config = planner.config();
    std::optional<double> limit;
    std::optional<double> projected;
    if (config.enable_power_awareness && config.total_gpu_power_limit) {
        limit = static_cast<double>(*config.total_gpu_power_limit);
        projected = 0.0;
    }
    for (const Role role : all_roles) {
        if (!projected || !has_role(config.mode, role)) continue;
        const plan::RoleFleet& fleet = planner.fleet(role);
        const auto replicas = static_cast<double>(fleet.desired().value_or(fleet.ready()).count());
        projected = fleet.watts() ? std::optional{*projected + replicas * static_cast<double>(*fleet.watts())}
                                  : std::nullopt;
    }
    gauge(out, "dynamo_planner_power_budget_total_watts", "Configured total_gpu_power_limit.", limit);
    gauge(out, "dynamo_planner_power_projected_watts", "Sum of the power caps of all desired replicas.",
          projected);
    gauge(out, "dynamo_planner_power_budget_utilization", "Ratio of projected power to the power budget.",
          divided(projected, limit.value_or(1.0)));
}

}  // namespace

std::string_view nearest_load_state(Reason reason) {
    switch (reason) {
        case Reason::standby:
        case Reason::paused: return "disabled";
        case Reason::decision_pending:
        case Reason::store_unavailable: return "scaling_in_progress";
        case Reason::engines_missing: return "worker_count_mismatch";
        case Reason::partner_not_ready:
        case Reason::model_not_ready:
        case Reason::input_not_finite: return "insufficient_data";
        case Reason::minimum_applied:
        case Reason::schedule_applied:
        case Reason::floor_applied: return "reconcile_clamped_to_floor";
        case Reason::step_capped:
        case Reason::power_budget_clamped:
        case Reason::power_budget_scale_up_suppressed:
        case Reason::power_rebalance_staged:
        case Reason::maximum_applied:
        case Reason::budget_capped: return "reconcile_clamped_to_ceiling";
        case Reason::scale_from_zero: return "scale_up";
        default: break;
    }
    const std::string_view own = to_string(reason);
    return std::ranges::find(load_states, own) == load_states.end() ? "no_change" : own;
}

std::string_view nearest_throughput_state(Reason reason) {
    switch (reason) {
        case Reason::standby:
        case Reason::paused: return "disabled";
        case Reason::traffic_unknown: return "no_traffic_data";
        case Reason::partner_not_ready:
        case Reason::insufficient_data: return "model_not_ready";
        case Reason::input_not_finite: return "predict_failed";
        default: break;
    }
    const std::string_view own = to_string(reason);
    return std::ranges::find(throughput_states, own) == throughput_states.end() ? "held_over" : own;
}

void add_dynamo_metrics(Exposition& out, const runtime::Service& service) {
    const plan::Planner& planner = service.planner();
    const Mode mode = planner.config().mode;
    const runtime::TickValues& found = service.found();
    const auto ready = [&](Role role) {
        return has_role(mode, role) ? static_cast<double>(planner.ready_at(role, service.now()).count())
                                    : 0.0;
    };
    gauge(out, "dynamo_planner_num_prefill_replicas", "Ready prefill replicas.", ready(Role::prefill));
    gauge(out, "dynamo_planner_num_decode_replicas", "Ready decode replicas.", ready(Role::decode));
    add_observed(out, service);
    add_power(out, planner);
    add_found(out, found, planner.config());
    states(out, "dynamo_planner_load_scaling_decision",
           "1 for the result of the last load tick, 0 for other states.", load_states,
           found.load_reason ? nearest_load_state(*found.load_reason) : "unset");
    states(out, "dynamo_planner_throughput_scaling_decision",
           "1 for the result of the last throughput tick, 0 for other states.", throughput_states,
           found.throughput_reason ? nearest_throughput_state(*found.throughput_reason) : "unset");
}

}  // namespace dynaplan::app
