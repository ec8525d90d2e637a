// POST /v1/forget: one model forgets its tuning, or leaves a period out of what it learns.
//
// The loop's thread.
#pragma once

#include <string>
#include <vector>

#include "app/serve/served_deployment.hpp"
#include "net/http/router.hpp"

namespace dynaplan::app {

// Nothing changes unless `deployments` has exactly one.
[[nodiscard]] net::HttpResponse answer_forget(const std::vector<ServedDeployment*>& deployments,
                                              const std::string& body);

}  // namespace dynaplan::app
