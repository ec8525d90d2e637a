// The own pods of each workload of a model, for whoever scrapes them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/role.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::port {

struct WorkloadPods {
    Role role{};
    std::string pool{};                            // empty without pools
    std::optional<std::vector<wire::Pod>> pods{};  // empty: they are unknown
    bool operator==(const WorkloadPods&) const = default;
};
using ModelPods = std::vector<WorkloadPods>;

}  // namespace dynaplan::port
