#include "runtime/api/targets_json.hpp"

#include <algorithm>

#include "core/algorithm_choice.hpp"
#include "core/role_name.hpp"
#include "plan/pipeline/explain/target_survey.hpp"
#include "wire/base/json_units.hpp"

namespace dynaplan::runtime {

namespace {

void write_latency_summary(wire::JsonWriter& w, const plan::LatencySummary& latency,
                           std::optional<Millis> target, bool unreachable) {
    w.begin_object().member_or_null("target_ms", wire::count_of(target)).member("unreachable", unreachable);
    w.member_or_null("idle_ms", wire::count_of(latency.idle))
        .member_or_null("p50_ms", wire::count_of(latency.p50));
    w.member_or_null("p90_ms", wire::count_of(latency.p90))
        .member_or_null("p99_ms", wire::count_of(latency.p99));
    w.end_object();
}

void write_target_option(wire::JsonWriter& w, const plan::TargetOption& option, Mode mode) {
    w.begin_object();
    if (mode != Mode::decode) w.member("ttft_ms", option.ttft.count());
    if (mode != Mode::prefill) w.member("itl_ms", option.itl.count());
    w.key("replicas").begin_object();
    for (const Role role : roles_in(mode)) w.member(to_string(role), option.now[role].count());
    w.end_object().key("peak_replicas").begin_object();
    for (const Role role : roles_in(mode)) w.member(to_string(role), option.at_peak[role].count());
    w.end_object().end_object();
}

// Whether at least the option's replicas are ready, and still have a percentile above its targets.
bool is_contradicted(const plan::TargetOption& option, const plan::TargetSurvey& survey,
                     const Service& service) {
    const plan::Planner& planner = service.planner();
    const Mode mode = planner.config().mode;
    const bool missed = (mode != Mode::decode && survey.ttft.p99 > option.ttft) ||
                        (mode != Mode::prefill && survey.itl.p99 > option.itl);
    return missed && std::ranges::all_of(roles_in(mode), [&](Role role) {
               return option.now[role] <= planner.ready_at(role, service.now());
           });
}

// Says what is missing or doubtful, and which pool's replicas are counted.
std::string survey_note(const plan::TargetSurvey& survey, const Service& service) {
    const auto& report = service.diagnostics();
    if (survey.options.empty() || !report)
        return uses_pipeline(service.planner().config())
                   ? "Targets are proposed once the engines have served some requests."
                   : "The classic policy proposes no targets.";
    std::string note = "Replicas are estimates, before any minimum, maximum or budget.";
    if (std::ranges::any_of(survey.options,
                            [&](const auto& option) { return is_contradicted(option, survey, service); }))
        note += " Targets below the measured P99 may need more replicas than are ready now.";
    for (const Role role : all_roles) {
        const std::optional<RoleWhy>& why = report->why.role[role];
        if (why && why->stages && !why->stages->reference_pool.empty())
            note += " The " + RoleName{service.planner().config().mode, role}.with("replicas") +
                    " are those of pool " + why->stages->reference_pool + '.';
    }
    if (!survey.ttft.p50 && !survey.itl.p50)
        note += " Percentiles need recent requests, and the metrics of the engines, a frontend or a gateway.";
    return note;
}

}  // namespace

void write_target_survey(wire::JsonWriter& w, const Service& service) {
    const PlannerConfig& config = service.planner().config();
    const auto& report = service.diagnostics();
    plan::TargetSurvey survey;
    service.planner().policy().survey_targets(survey);
    const auto chosen = [&](Millis target) {
        return config.measure_only ? std::nullopt : std::optional{target};
    };
    w.key("targets").begin_object();
    if (config.mode != Mode::decode)
        write_latency_summary(w.key("ttft"), survey.ttft, chosen(config.ttft),
                              report && report->best_reachable_ttft);
    if (config.mode != Mode::prefill)
        write_latency_summary(w.key("itl"), survey.itl, chosen(config.itl),
                              report && report->best_reachable_itl);
    w.key("options").begin_array();
    for (const plan::TargetOption& option : survey.options) write_target_option(w, option, config.mode);
    w.end_array().member("note", survey_note(survey, service)).end_object();
}

}  // namespace dynaplan::runtime
