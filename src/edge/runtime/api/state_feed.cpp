#include "runtime/api/state_feed.hpp"

#include <algorithm>
#include <utility>

#include "explain/explanation.hpp"
#include "explain/model_conditions.hpp"
#include "explain/reason_text.hpp"
#include "explain/summary_text.hpp"
#include "explain/trial_text.hpp"
#include "runtime/api/outcomes_json.hpp"
#include "runtime/api/targets_json.hpp"
#include "runtime/decision_json.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::runtime {

namespace {

// A browser that lost the connection asks again after this.
constexpr std::string_view greeting = "retry: 1000\n\n";

std::string message(const std::string& data) { return "event: state\ndata: " + data + "\n\n"; }

std::optional<std::string_view> last_tick_reason(const Service& service, Role role) {
    const auto& report = service.diagnostics();
    if (!report) return std::nullopt;
    const Diagnostics& d = report->diagnostics;
    const auto& why = report->why.role[role];
    for (const auto& reason :
         {why ? why->held : std::nullopt, d.load_decision_reason_of[role], d.load_decision_reason,
          d.throughput_decision_reason_of[role], d.throughput_decision_reason}) {
        if (reason && *reason != Reason::disabled) return to_string(*reason);
    }
    return std::nullopt;
}

void write_targets(wire::JsonWriter& w, const Service& service) {
    const PlannerConfig& config = service.planner().config();
    const TickValues& found = service.found();
    // Only load ticks estimate latency. If the last one had no estimate, an older value would mislead.
    const auto& report = service.diagnostics();
    const bool fresh = report && report->ran_load;
    w.member_or_null("estimated_ttft_ms",
                     wire::count_of(fresh ? report->diagnostics.estimated_ttft : found.estimated_ttft));
    w.member_or_null("estimated_itl_ms",
                     wire::count_of(fresh ? report->diagnostics.estimated_itl : found.estimated_itl));
    w.member("target_ttft_ms", config.ttft.count()).member("target_itl_ms", config.itl.count());
    w.member("slo_attainment", config.slo_attainment);
    w.key("measured").raw(measured_json(report)).key("attainment").raw(attainment_json(report));
    w.member_or_null("gpu_budget",
                     config.max_gpu_budget < 0 ? std::nullopt : std::optional{config.max_gpu_budget});
    w.member_or_null("scale_down_window_s", wire::count_of(found.shrink_after));
}

void write_texts(wire::JsonWriter& w, std::string_view key, const std::vector<std::string>& texts) {
    w.key(key).begin_array();
    for (const std::string& text : texts) w.value(std::string_view{text});
    w.end_array();
}

bool is_unapplied(const Service& service) {
    const auto refuses = [](const Hold& hold) {
        return hold.reason == Reason::fleet_not_ready || hold.reason == Reason::store_unavailable ||
               hold.reason == Reason::decision_refused;
    };
    const decision::DecisionRecord* newest = service.coordinator().current();
    return std::ranges::any_of(service.holds(), refuses) ||
           (newest != nullptr && newest->state == DecisionState::failed && !service.coordinator().busy());
}

explain::ExplanationContext context_of(const Service& service, const Surroundings& around) {
    FrontendView view = around.gateway ? around.gateway() : FrontendView{};
    if (view.wakes_on.empty() && around.frontend) view = around.frontend();
    explain::ExplanationContext context{service.planner().config().advisory, service.now(),
                                        std::move(view.wakes_on), view.quiet_for};
    if (service.pause_end)
        context.pause_left =
            *service.pause_end - TimePoint{} - Millis{static_cast<double>(service.wall_ms())};
    context.is_unapplied = is_unapplied(service);
    return context;
}

void write_problems(wire::JsonWriter& w, const Surroundings& around) {
    const explain::Conditions conditions = around.conditions();
    explain::write_conditions(w, conditions);
    write_texts(w, "warnings", explain::warning_texts(conditions));
}

// The conditions that the last tick of a role has found.
std::vector<std::string> findings_of(const Service& service, const DiagnosticsReport& report, Role role) {
    const std::optional<RoleWhy>& why = report.why.role[role];
    if (!why) return {};
    std::vector<std::string> findings =
        why->stages ? explain::stage_findings(*why->stages, service.now()) : std::vector<std::string>{};
    for (const Role phase : all_roles) {
        if (phase != role && service.planner().config().mode != Mode::agg) continue;
        if (const auto found = explain::unreachable_target(service.planner().config(), report, phase))
            findings.push_back(found->text());
    }
    return findings;
}

// The members of a role that /v1/events and /v1/explain share.
void write_role_status(wire::JsonWriter& w, const Service& service, const Surroundings& around, Role role) {
    const auto& report = service.diagnostics();
    if (!report) return;
    if (const auto& why = report->why.role[role]; why && why->stages && why->stages->scale_down_at)
        w.member("scale_down_at", seconds_of(*why->stages->scale_down_at));
    if (const auto& why = report->why.role[role]; why && why->stages && why->stages->trial)
        w.member("trial_text", explain::trial_sentence(*why->stages->trial));
    if (const auto& why = report->why.role[role]; why && why->stages) {
        w.key("reasons").begin_array();
        for (const Reason reason : explain::stated_reasons(role, *report)) w.value(to_string(reason));
        w.end_array();
    }
    w.member("conclusion", conclusion_of(service, around, role));
    const PlannerConfig& config = service.planner().config();
    const std::vector<std::string> none;
    write_texts(w, "summary",
                config.measure_only ? none : explain::summary_lines(role, *report, config.slo_attainment));
    write_texts(w, "findings", findings_of(service, *report, role));
    write_texts(w, "lines", config.measure_only ? none : explain::stage_lines(role, *report));
}

}  // namespace

bool StateFeed::add(net::Reply& reply) {
    if (listeners_.size() >= listeners_most) return false;
    net::HttpResponse head;
    head.content_type = "text/event-stream";
    head.headers.push_back({"Cache-Control", "no-store"});
    head.body = std::string{greeting} + message(summary_json(service_, around_));
    listeners_.push_back(reply.stream(std::move(head)));
    if (listeners_.size() == 1) sent_at_ = service_.now();
    return true;
}

StateFeed::Seen StateFeed::seen() const {
    Seen now{service_.diagnostics_at(), -1, {}, service_.leading()};
    if (const decision::DecisionRecord* current = service_.coordinator().current()) {
        now.decision = current->decision_id;
        now.state = current->state;
    }
    return now;
}

void StateFeed::changed() {
    if (listeners_.empty() || seen() == sent_) return;
    send();
}

void StateFeed::beat() {
    if (const auto next = next_beat(); next && *next <= service_.now()) send();
}

std::optional<TimePoint> StateFeed::next_beat() const {
    return listeners_.empty() ? std::nullopt : std::optional{sent_at_ + pulse};
}

void StateFeed::send() {
    sent_ = seen();
    sent_at_ = service_.now();
    const std::string text = message(summary_json(service_, around_));
    std::erase_if(listeners_, [&text](net::Stream& listener) { return !listener.send(text); });
}

std::string conclusion_of(const Service& service, const Surroundings& around, Role role) {
    if (service.planner().config().measure_only) {
        // A model that has targets is also only measured until it has an engine.
        const bool has_engine = std::ranges::any_of(all_roles, [&service](Role any) {
            return service.planner().engines().workers_heard(any, service.now(),
                                                             Service::engines_missing_after) > 0;
        });
        return has_engine ? "Only measuring, until latency targets are chosen."
                          : "Only measuring, and waiting for the metrics of an engine.";
    }
    const auto& report = service.diagnostics();
    return report ? explain::conclusion_of(role, *report, context_of(service, around)) : "";
}

std::string explanation_json(const Service& service, const Surroundings& around) {
    std::string out;
    explain::append_explanation_json(out, service.diagnostics_at(), *service.diagnostics(),
                                     [&](wire::JsonWriter& w, std::optional<Role> role) {
                                         if (role) return write_role_status(w, service, around, *role);
                                         w.member("mode", to_string(service.planner().config().mode));
                                         w.member("advisory", service.planner().config().advisory);
                                         w.member("measure_only", service.planner().config().measure_only);
                                         w.member_or_null("scale_down_window_s",
                                                          wire::count_of(service.found().shrink_after));
                                         write_problems(w, around);
                                     });
    return out;
}

std::string summary_json(const Service& service, const Surroundings& around) {
    const plan::Planner& planner = service.planner();
    const PlannerConfig& config = planner.config();
    const auto& report = service.diagnostics();
    std::string out;
    wire::JsonWriter w{out};
    w.begin_object().member("now", seconds_of(service.now()));
    w.member_or_null("tick_at", report ? std::optional{seconds_of(service.diagnostics_at())} : std::nullopt);
    w.member("tick_every_s", config.load_adjustment_interval.count());
    w.member("mode", to_string(config.mode)).member("advisory", config.advisory);
    w.member("measure_only", config.measure_only);
    write_targets(w, service);
    write_target_survey(w, service);
    write_problems(w, around);
    w.member("leader", service.leading()).key("missing").begin_array();
    for (const Missing m : service.missing()) w.value(to_string(m));
    w.end_array().key("holds");
    std::string holds;
    wire::append_holds_json(holds, service.holds());
    w.raw(holds).key("roles").begin_object();
    for (const Role role : all_roles) {
        if (!has_role(config.mode, role)) continue;
        w.key(to_string(role)).begin_object();
        const Replicas ready = planner.ready_at(role, service.now());
        w.member("ready", ready.count());
        w.member_or_null("expected", wire::count_of(planner.expected(role)));
        const plan::RoleFleet& fleet = planner.fleet(role);
        w.member("desired", fleet.desired().value_or(std::max(fleet.ready(), ready)).count());
        w.member_or_null("gpus_per_replica", wire::count_of(planner.policy().capabilities()[role].num_gpu));
        if (!config.pools.empty())
            w.member("pool_gpus", planner.gpus_of(role, planner.ready_pools()).count());
        w.member_or_null("reason", last_tick_reason(service, role));
        write_role_status(w, service, around, role);
        w.member("text", report ? explain::explanation_of(role, *report, service.now()) : std::string{})
            .end_object();
    }
    w.end_object().key("decision");
    const decision::DecisionRecord* current = service.coordinator().current();
    w.raw(current != nullptr ? decision_json(*current) : "null").end_object();
    return out;
}

}  // namespace dynaplan::runtime
