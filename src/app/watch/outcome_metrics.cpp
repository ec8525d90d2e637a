#include "app/watch/outcome_metrics.hpp"

#include "explain/attainment.hpp"

namespace dynaplan::app {

namespace {

void add_measured_series(observe::Exposition& out, const MeasuredOutcomes& m) {
    out.gauge("dynaplan_measured_ttft_seconds", "Recent mean TTFT, measured at the frontend.");
    if (m.ttft) out.sample(Seconds{*m.ttft}.count());
    out.gauge("dynaplan_measured_itl_seconds", "Recent mean ITL, measured at the frontend.");
    if (m.itl) out.sample(Seconds{*m.itl}.count());
    out.gauge("dynaplan_measured_attainment_ratio",
              "Share of recent requests that met the targets, measured at the frontend.");
    if (m.attainment) out.sample(*m.attainment);
    out.gauge("dynaplan_measured_attainment_bound_ratio",
              "Range of the measured attainment that the TTFT histogram's buckets allow.");
    if (m.attainment_min) out.sample(*m.attainment_min, {{"bound", "low"}});
    if (m.attainment_max) out.sample(*m.attainment_max, {{"bound", "high"}});
    out.gauge("dynaplan_waiting_requests", "Requests that wait in front of the engines.");
    if (m.waiting) out.sample(*m.waiting);
    out.gauge("dynaplan_rejected_requests_per_second",
              "Recent rate of requests that the frontend rejected for lack of capacity.");
    if (m.rejected_rps) out.sample(*m.rejected_rps);
}

}  // namespace

void add_outcome_metrics(observe::Exposition& out, const std::optional<DiagnosticsReport>& report,
                         const PlannerConfig& config) {
    add_measured_series(out, report && report->measured ? *report->measured : MeasuredOutcomes{});
    out.gauge("dynaplan_target_attainment_ratio", "Configured slo_attainment, from 0 to 1.");
    out.sample(config.slo_attainment / 100.0);
    PerRole<std::optional<explain::RoleAttainment>> of;
    for (const Role role : all_roles)
        of[role] = report ? explain::attainment_of(*report, role) : std::nullopt;
    out.gauge(
        "dynaplan_estimated_attainment_ratio",
        "Share of recent requests that met the role's targets, estimated from FPMs and unserved demand.");
    for (const Role role : all_roles) {
        if (of[role] && of[role]->estimated) out.sample(*of[role]->estimated, {{"role", to_string(role)}});
    }
    out.gauge("dynaplan_attainment_source", "1 for the source of the attainment that the planner uses.");
    for (const Role role : all_roles) {
        if (of[role]) out.sample(1, {{"role", to_string(role)}, {"source", to_string(of[role]->source)}});
    }
}

}  // namespace dynaplan::app
