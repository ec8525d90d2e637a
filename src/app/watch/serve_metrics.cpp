#include "app/watch/serve_metrics.hpp"

#include <array>

#include "app/version.hpp"
#include "app/watch/dynamo_metrics.hpp"
#include "observe/exposition.hpp"
#include "plan/demand/forecast_span.hpp"

namespace dynaplan::app {

namespace {

using observe::Exposition;

double number(auto value) { return static_cast<double>(value); }

void add_bus(Exposition& out, const runtime::Service& service, const port::BusCounts& bus) {
    out.counter("dynaplan_fpm_received_total", "Messages that came over the bus, of any kind.");
    out.sample(number(bus.received));
    out.counter("dynaplan_fpm_decoded_total", "Reports that were read and admitted.");
    out.sample(number(bus.decoded));
    out.counter("dynaplan_fpm_observed_total", "Reports that entered the models, by role.");
    for (const Role role : all_roles) {
        if (has_role(service.planner().config().mode, role))
            out.sample(number(service.planner().observed(role)), {{"role", to_string(role)}});
    }
    out.counter("dynaplan_fpm_refused_total", "Frames and payloads that were not used, by cause.");
    for (const auto& [cause, n] : bus.refused) out.sample(number(n), {{"reason", cause}});
    out.counter("dynaplan_fpm_gap_total", "Reports that never came, by the engines' counters.");
    out.sample(number(bus.gaps));
    out.histogram("dynaplan_fpm_lag_seconds",
                  "From publication to arrival, by the wall clocks of both machines; event plane only.",
                  port::BusCounts::lag_bounds_s, bus.lag_counts, bus.lag_sum_s);
    out.counter("dynaplan_fpm_identity_mismatch_total",
                "Messages taken although frames and envelope disagree on who sent them.");
    out.sample(number(bus.identity_mismatch));
    out.gauge("dynaplan_bus_connected", "1 while a report can arrive.");
    out.sample(bus.connected ? 1 : 0);
    out.counter("dynaplan_bus_links_up_total", "Connections of the bus that came about, also again.");
    out.sample(number(bus.links_up));
    out.counter("dynaplan_bus_links_down_total", "Connections of the bus that were lost.");
    out.sample(number(bus.links_down));
    out.counter("dynaplan_bus_errors_total", "Attempts to connect that failed, by cause.");
    for (const auto& [cause, n] : bus.errors) out.sample(number(n), {{"reason", cause}});
}

void add_discovery(Exposition& out, const runtime::Service& service, const runtime::DiscoveryView& view) {
    out.gauge("dynaplan_discovery_stale", "1 while discovery cannot read its store; what it knew stays.");
    out.sample(view.stale ? 1 : 0, {{"backend", view.backend}});
    out.gauge("dynaplan_discovery_workers", "Workers that discovery knows, by role.");
    for (const Role role : all_roles) {
        if (has_role(service.planner().config().mode, role))
            out.sample(number(view.workers[role]), {{"role", to_string(role)}});
    }
    out.counter("dynaplan_discovery_refused_total", "Records that were not used, by cause.");
    for (const auto& [cause, n] : view.refused) out.sample(number(n), {{"reason", cause}});
}

void add_traffic(Exposition& out, const runtime::Service& service) {
    const runtime::TrafficReadings& readings = service.traffic();
    const port::TrafficCounts none;
    const port::TrafficSource* source = service.traffic_source();
    const port::TrafficCounts& asked = source != nullptr ? source->counts() : none;
    const Knowledge now = readings.last ? readings.last->answer.traffic.knowledge() : Knowledge::unknown;
    constexpr std::array all{Knowledge::unknown, Knowledge::idle, Knowledge::known};
    out.gauge("dynaplan_traffic_reading", "1 for what the last reading of the traffic was.");
    for (const Knowledge k : all) out.sample(k == now ? 1 : 0, {{"state", to_string(k)}});
    out.counter("dynaplan_traffic_readings_total", "Readings of the traffic, by what they were.");
    for (const Knowledge k : all)
        out.sample(number(readings.count[static_cast<std::size_t>(k)]), {{"state", to_string(k)}});
    out.gauge("dynaplan_traffic_age_seconds", "Time since the last reading that was not unknown.");
    if (readings.read_at) out.sample((service.now() - *readings.read_at).count());
    out.counter("dynaplan_traffic_requests_total", "Queries and pages asked for, by result.");
    for (const auto& [result, n] : asked.requests) out.sample(number(n), {{"result", result}});
    out.histogram("dynaplan_traffic_reading_seconds", "Time that a reading took.",
                  port::TrafficCounts::time_bounds_s, asked.time_counts, asked.time_sum_s);
    out.gauge("dynaplan_traffic_never_matched",
              "1 for a field of the configuration that was to select series and has matched none.");
    for (const std::string& field : asked.never_matched) out.sample(1, {{"field", field}});
}

void add_decisions(Exposition& out, const runtime::Service& service, std::size_t waiting) {
    out.counter("dynaplan_decisions_total", "Decisions by the state that they reached.");
    for (const auto& [state, n] : service.counts().decisions) out.sample(number(n), {{"state", state}});
    out.counter("dynaplan_proposals_total", "Proposals of the core.");
    out.sample(number(service.counts().proposals));
    out.counter("dynaplan_proposals_refused_total", "Proposals that became no decision, by cause.");
    for (const auto& [reason, n] : service.counts().refused) out.sample(number(n), {{"reason", reason}});
    out.counter("dynaplan_load_ticks_total", "Load ticks that ran.");
    out.sample(number(service.counts().load_ticks));
    out.counter("dynaplan_throughput_ticks_total", "Throughput ticks that ran.");
    out.sample(number(service.counts().throughput_ticks));
    out.gauge("dynaplan_waiters", "Clients that wait for the next decision.");
    out.sample(number(waiting));
}

// Between planners that share GPUs.
void add_scale_requests(Exposition& out, const MetricSources& from) {
    out.counter("dynaplan_global_planner_answers_total",
                "Answers of the global planner, by what they meant.");
    for (const auto& [verdict, n] : from.consents) out.sample(number(n), {{"verdict", verdict}});
    out.counter("dynaplan_scale_requests_total", "Scale requests of other planners, by what became of them.");
    if (from.scale_requests == nullptr) return;
    for (const auto& [result, n] : from.scale_requests->counts()) out.sample(number(n), {{"result", result}});
}

void add_ticks(Exposition& out, const runtime::Service& service) {
    const runtime::TickValues& found = service.found();
    const auto by_reason = [&out](const PerRole<runtime::TickValues::Counts>& counts, std::string_view kind) {
        for (const Role role : all_roles) {
            for (std::size_t i = 0; i < counts[role].size(); ++i) {
                if (counts[role][i] == 0) continue;
                out.sample(number(counts[role][i]), {{"kind", kind},
                                                     {"role", to_string(role)},
                                                     {"reason", to_string(static_cast<Reason>(i))}});
            }
        }
    };
    out.counter("dynaplan_ticks_total", "Ticks by kind, role and the reason that they gave.");
    by_reason(found.load_ticks, "load");
    by_reason(found.throughput_ticks, "throughput");
    const auto by_role = [&out](const auto& values, auto as_number) {
        for (const Role role : all_roles) {
            if (values[role]) out.sample(as_number(*values[role]), {{"role", to_string(role)}});
        }
    };
    out.gauge("dynaplan_floor_replicas", "Replicas that throughput scaling keeps at least.");
    by_role(found.floor, [](Replicas n) { return number(n.count()); });
    out.gauge("dynaplan_profile_correction", "Factor between a profile's latencies and the fleet's.");
    by_role(found.correction, [](double factor) { return factor; });
    out.gauge("dynaplan_shrink_after_seconds",
              "For how long everything has to speak for less before the fleet shrinks.");
    if (found.shrink_after) out.sample(found.shrink_after->count());
}

// What the planner makes of the future, and how far its models can be trusted.
void add_knowledge(Exposition& out, const runtime::Service& service) {
    const runtime::TickValues& found = service.found();
    const double window = service.planner().config().throughput_adjustment_interval.count();
    out.gauge("dynaplan_forecast_requests_per_second",
              "Last forecast, and between what eight of ten windows lie.");
    const auto bound = [&](std::string_view name, const std::optional<double>& requests) {
        if (requests) out.sample(*requests / window, {{"bound", name}});
    };
    bound("low", found.num_req_low);
    bound("expected", found.predicted_num_req);
    bound("high", found.num_req_high);
    out.gauge("dynaplan_latency_over_estimate",
              "What the frontends measured over what was estimated in the same window.");
    if (found.ttft_over_estimate) out.sample(*found.ttft_over_estimate, {{"latency", "ttft"}});
    if (found.itl_over_estimate) out.sample(*found.itl_over_estimate, {{"latency", "itl"}});
    const auto by_role = [&](std::string_view name, std::string_view help, auto value) {
        out.gauge(name, help);
        for (const Role role : all_roles) {
            if (!has_role(service.planner().config().mode, role)) continue;
            const std::optional<double> known = value(service.planner().policy().model_summary(role));
            if (known) out.sample(*known, {{"role", to_string(role)}});
        }
    };
    by_role("dynaplan_model_samples", "Passes that the fleet's model of a role stands on.",
            [](const plan::ModelSummary& m) { return std::optional{number(m.samples)}; });
    by_role("dynaplan_model_ready", "1 while the fleet's model of a role answers.",
            [](const plan::ModelSummary& m) { return std::optional{m.ready ? 1.0 : 0.0}; });
    by_role("dynaplan_model_residual_ratio",
            "Mean difference between the samples of a role's model and its line, as a share of the samples.",
            [](const plan::ModelSummary& m) { return m.residual; });
    by_role("dynaplan_model_untrusted_engines",
            "Engines whose own model is off by more than model_error_max.",
            [](const plan::ModelSummary& m) { return std::optional{number(m.engines_untrusted)}; });
}

void add_watch(Exposition& out, const MetricSources& from) {
    const runtime::ServiceCounts& counts = from.service.counts();
    out.histogram("dynaplan_step_seconds", "Time that the core took for an event, ticks left out.",
                  runtime::StepTimes::bounds_s, counts.steps.counts, counts.steps.sum_s);
    out.histogram("dynaplan_tick_seconds", "Time that the core took for an event with a tick.",
                  runtime::StepTimes::bounds_s, counts.ticks.counts, counts.ticks.sum_s);
    out.histogram("dynaplan_scrape_loop_seconds",
                  "What scrapes take from the loop: once for the values, once for the answer.",
                  runtime::StepTimes::bounds_s, from.scrapes.counts, from.scrapes.sum_s);
    out.counter("dynaplan_reports_total", "Report files, by whether they could be written.");
    out.sample(number(from.watch.reports_written()), {{"result", "written"}});
    out.sample(number(from.watch.reports_failed()), {{"result", "failed"}});
    out.counter("dynaplan_dashboard_ticks_left_out_total", "Ticks that dashboard and reports do not show.");
    out.sample(number(from.watch.ticks_left_out()));
    out.gauge("dynaplan_listeners", "Clients that listen to /v1/events.");
    out.sample(number(from.listening));
    out.counter("dynaplan_listeners_too_slow_total", "Clients that did not read what they listened to.");
    out.sample(number(from.too_slow));
}

void add_roles(Exposition& out, const runtime::Service& service) {
    const plan::Planner& planner = service.planner();
    out.gauge("dynaplan_replicas", "Replicas of a role: ready, and expected once what is under way is done.");
    for (const Role role : all_roles) {
        if (!has_role(planner.config().mode, role)) continue;
        out.sample(number(planner.ready_at(role, service.now()).count()),
                   {{"role", to_string(role)}, {"state", "ready"}});
        if (const auto expected = planner.expected(role))
            out.sample(number(expected->count()), {{"role", to_string(role)}, {"state", "expected"}});
    }
    out.gauge("dynaplan_unready_replicas", "Desired replicas that are not ready, by cause.");
    for (const Role role : all_roles) {
        if (!has_role(planner.config().mode, role)) continue;
        const plan::RoleFleet& fleet = planner.fleet(role);
        for (const auto& [state, n] : {std::pair{"starting", fleet.starting(service.now())},
                                       {"overdue", fleet.overdue(service.now())},
                                       {"lost", fleet.lost()}})
            out.sample(number(n.count()), {{"role", to_string(role)}, {"state", state}});
    }
    out.gauge("dynaplan_engines", "Engines that report, by role.");
    for (const Role role : all_roles) {
        if (has_role(planner.config().mode, role))
            out.sample(number(planner.engines().reported(role).size()), {{"role", to_string(role)}});
    }
    out.gauge("dynaplan_startup_seconds",
              "Measured time from a published decision to the engine's first report.");
    for (const Role role : all_roles) {
        if (const auto startup = planner.startup(role))
            out.sample(startup->count(), {{"role", to_string(role)}});
    }
    out.gauge("dynaplan_forecast_span_seconds",
              "For how long throughput scaling sizes the fleet, by the measured start-up time.");
    if (planner.config().enable_throughput_scaling) {
        const auto startup = std::max(planner.startup(Role::prefill), planner.startup(Role::decode));
        out.sample(plan::forecast_span(planner.config(), startup).count());
    }
    const std::vector<Hold> holds = service.holds();
    out.gauge("dynaplan_hold", "1 for what keeps a role from acting, by reason.");
    for (const Hold& hold : holds)
        out.sample(1, {{"role", to_string(hold.role)}, {"reason", to_string(hold.reason)}});
    out.gauge("dynaplan_hold_deadline_timestamp_seconds",
              "When a hold ends at the latest, where that is a time.");
    for (const Hold& hold : holds) {
        if (hold.deadline)
            out.sample(seconds_of(*hold.deadline),
                       {{"role", to_string(hold.role)}, {"reason", to_string(hold.reason)}});
    }
}

// Without Kubernetes the families have no samples.
void add_kubernetes(Exposition& out, const LiveKubernetes* kubernetes) {
    out.counter("dynaplan_kubernetes_decisions_total",
                "Decisions carried out on Kubernetes, by how that ended.");
    if (kubernetes != nullptr) {
        for (const auto& [result, n] : kubernetes->fleet().outcomes())
            out.sample(number(n), {{"result", result}});
    }
    out.counter("dynaplan_kubernetes_requests_total", "Requests to the API server, by result.");
    if (kubernetes != nullptr) {
        const net::KubeCounts& counts = kubernetes->requests();
        out.sample(number(counts.answered), {{"result", "answered"}});
        out.sample(number(counts.refused), {{"result", "refused"}});
        out.sample(number(counts.unanswered), {{"result", "unanswered"}});
    }
    out.gauge("dynaplan_kubernetes_available", "1 while the graph can be read.");
    if (kubernetes != nullptr) out.sample(kubernetes->fleet().trouble().empty() ? 1 : 0);
}

}  // namespace

void Metrics::add(const std::string& deployment, const MetricSources& from) {
    engines_.push_back({deployment, engine_values(from.service.planner())});
    out_.label_all("deployment", deployment);
    const runtime::Service& service = from.service;
    const port::Journal& journal = from.journal;
    Exposition& out = out_;
    out.gauge("dynaplan_build_info", "The program's version.");
    out.sample(1, {{"version", program_version}});
    add_bus(out, service, from.bus);
    add_discovery(out, service, from.discovery);
    add_traffic(out, service);
    add_decisions(out, service, from.waiting);
    out.counter("dynaplan_acknowledged_ahead_total",
                "Acknowledgements in etcd of decisions that had not been published.");
    out.sample(number(from.acknowledged_ahead));
    add_kubernetes(out, from.kubernetes);
    add_scale_requests(out, from);
    add_roles(out, service);
    add_ticks(out, service);
    add_knowledge(out, service);
    add_dynamo_metrics(out, service);
    out.gauge("dynaplan_leader", "1 while this planner is the one that decides.");
    out.sample(service.leading() ? 1 : 0);
    out.gauge("dynaplan_ready", "1 while nothing is missing (readyz).");
    out.sample(service.missing().empty() ? 1 : 0);
    out.gauge("dynaplan_store_available", "1 while the store has been read and can be written.");
    out.sample(service.coordinator().restored() ? 1 : 0);
    out.gauge("dynaplan_journal_degraded", "1 while the journal cannot keep everything.");
    out.sample(journal.state().degraded ? 1 : 0);
    out.counter("dynaplan_journal_dropped_total", "Records that the journal could not keep.");
    out.sample(number(journal.dropped()));
    out.counter(
        "dynaplan_stalls_total",
        "Times that the process stood still for longer than half of engine_silent_s, or five seconds.");
    out.sample(number(service.counts().stalls));
    add_watch(out, from);
}

void Metrics::add_budget(const std::string& deployment, const BudgetPart& part) {
    out_.label_all("deployment", deployment);
    out_.gauge("dynaplan_deployment_gpus",
               "GPUs of a deployment: its limit, what it holds, and what it would have without a budget.");
    if (part.limit) out_.sample(number(part.limit->count()), {{"what", "limit"}});
    out_.sample(number(part.held.count()), {{"what", "held"}});
    if (part.wanted) out_.sample(number(part.wanted->count()), {{"what", "wanted"}});
}

void Metrics::add_arbiter(const runtime::SharedBudget& budget) {
    out_.label_all("deployment", "");
    out_.counter("dynaplan_shared_budget_refused_total",
                 "Proposals that the shared budget refused, by cause.");
    for (const auto& [reason, n] : budget.refused()) out_.sample(number(n), {{"reason", reason}});
    out_.histogram("dynaplan_shared_budget_seconds", "Time that the arbiter took for a call.",
                   runtime::StepTimes::bounds_s, budget.calls().counts, budget.calls().sum_s);
}

std::string Metrics::text() {
    for (const Engines& engines : engines_) {
        out_.label_all("deployment", engines.deployment);
        add_engine_metrics(out_, engines.values);
    }
    engines_.clear();
    return out_.text();
}

}  // namespace dynaplan::app
