// Reads the objects that decide whether a pod is admitted, and whose place it may take.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "wire/kube/accelerators.hpp"

namespace dynaplan::wire {

// Whether a ResourceQuota limits GPUs.
[[nodiscard]] bool limits_gpus(std::string_view quota, const AcceleratorNames& = {});

// The value of a PriorityClass whose pods preempt others. The classes of the system, and the highest one that
// users can define, are left out: they are for agents that need no GPU.
[[nodiscard]] std::optional<std::int64_t> preempting_priority(std::string_view priority_class);

}  // namespace dynaplan::wire
