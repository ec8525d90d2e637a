#include "report/role_survey.hpp"

#include <algorithm>

#include "core/algorithm_choice.hpp"

namespace dynaplan::report {

namespace {

std::string survey_note(const RoleSurvey& survey, const PlannerConfig& config) {
    if (survey.engines.empty()) return "No engine has reported yet.";
    if (!uses_pipeline(config)) return "The classic policy has no models of single engines.";
    if (config.measure_only) return "A capacity needs latency targets, and this model is only measured.";
    const auto serves_none = [](const SurveyedEngine& engine) {
        return engine.capacity && engine.capacity->rps <= 0.0;
    };
    if (std::ranges::any_of(survey.engines, serves_none))
        return "An engine with a capacity of 0 misses a target even when it is idle.";
    return "";
}

}  // namespace

RoleSurvey survey_role(const plan::Planner& planner, Role role, TimePoint now) {
    const PlannerConfig& config = planner.config();
    const auto reported = planner.engines().reported(role);
    RoleSurvey survey{role, config.mode == Mode::agg, std::vector<SurveyedEngine>(reported.size()), ""};
    for (std::size_t i = 0; i < reported.size(); ++i) {
        SurveyedEngine& engine = survey.engines[i];
        planner.policy().survey_engine(role, reported[i].engine, engine);
        engine.key = planner.engines().key_of(role, i);
        if (engine.pool) engine.pool_name = config.pools[*engine.pool].name;
        engine.silent = now - reported[i].heard_at >= config.policy.engine_silent;
        engine.largest_batch = planner.engines().largest_batch(role, reported[i].engine);
        if (engine.silent || config.measure_only) engine.capacity.reset();
    }
    survey.note = survey_note(survey, config);
    return survey;
}

}  // namespace dynaplan::report
