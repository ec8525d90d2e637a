// The answer of GET /v1/engines.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "report/role_survey.hpp"

namespace dynaplan::report {

struct DeploymentSurvey {
    std::string name;
    std::vector<RoleSurvey> roles;
};

// `charts` adds the passes and the curves of some engines.
[[nodiscard]] std::string engine_comparison_json(std::span<const DeploymentSurvey>, bool charts);

}  // namespace dynaplan::report
