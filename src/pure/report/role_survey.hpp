// A copy of what a planner knows about the engines of a role, so that another thread can compare them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "plan/engine_survey.hpp"
#include "plan/planner.hpp"

namespace dynaplan::report {

struct SurveyedEngine : plan::EngineSurvey {
    EngineKey key;
    std::optional<std::string> pool_name;
    bool silent = false;
    PerRole<std::int64_t> largest_batch{};  // in prompt tokens and in decode requests
};

struct RoleSurvey {
    Role role{};
    bool aggregated = false;
    std::vector<SurveyedEngine> engines;
    std::string note;  // why figures are missing
};

[[nodiscard]] RoleSurvey survey_role(const plan::Planner&, Role, TimePoint now);

}  // namespace dynaplan::report
