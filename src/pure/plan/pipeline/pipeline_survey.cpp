// Keeps the measurements for a choice of targets. They are not stored, because no effect depends on them.
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

void Pipeline::observe_latency(const LatencyObserved& e, TimePoint now) {
    evidence_.take(e, now, config_);
    if (e.from_engines && evidence_.sees_first_tokens(now)) return;
    if (e.ttft) surveyed_.ttft_ms.add(*e.ttft);
    if (e.itl) surveyed_.itl_ms.add(*e.itl);
}

void Pipeline::update_survey(const PerRole<Facts>& facts) {
    const TimePoint now = facts[roles_.front()].tick.now;
    const Seconds elapsed = now - surveyed_.at.value_or(now);
    surveyed_.at = now;
    surveyed_.ttft_ms.age(elapsed.count());
    surveyed_.itl_ms.age(elapsed.count());
    for (const Role role : roles_)
        surveyed_.demand[role] =
            surveyed_demand(facts[role], state(role).meter.cost(), state(role).demand.highest_load());
}

void Pipeline::survey_engine(Role role, EngineIndex engine, EngineSurvey& survey) const {
    state(role).meter.survey(engine, survey);
    if (survey.capacity) survey.capacity->rps *= advice(role).request_scale;
}

void Pipeline::survey_targets(TargetSurvey& survey) const {
    survey.ttft = percentiles_of(surveyed_.ttft_ms);
    survey.itl = percentiles_of(surveyed_.itl_ms);
    survey.itl_guessed = has_decode(config_.mode) && state(Role::decode).meter.cost().guessed;
    std::vector<SurveyedRole> roles;
    for (const Role role : roles_) {
        const std::optional<SurveyedDemand>& demand = surveyed_.demand[role];
        if (!demand) return;
        roles.push_back({role, &state(role).meter, *demand});
    }
    const double correction = config_.no_correction ? 1.0 : traffic_.itl_correction();
    add_target_options(roles, traffic_.tokens_per_pass() / correction, config_, survey);
}

}  // namespace dynaplan::plan::pipeline
