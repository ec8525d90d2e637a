// Writes the request that sets or clears the deletion cost of a pod.
#pragma once

#include <optional>
#include <string>

#include "wire/kube/kube_api.hpp"

namespace dynaplan::wire {

KubeCall deletion_cost_patch(const std::string& name_space, const std::string& pod,
                             const std::optional<std::string>& cost);

}  // namespace dynaplan::wire
