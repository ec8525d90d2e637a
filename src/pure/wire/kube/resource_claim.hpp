// Reads the GPUs of a ResourceClaim of dynamic resource allocation (resource.k8s.io/v1).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/units.hpp"
#include "wire/kube/accelerators.hpp"

namespace dynaplan::wire {

struct ResourceClaim {
    Gpus gpus{};  // that are allocated, or else that it asks for
    bool allocated = false;
    std::string gpu_type{};  // as in wire/kube/gpu_type.hpp
};
using ResourceClaims = std::map<std::string, ResourceClaim, std::less<>>;  // by name

ResourceClaim parse_resource_claim(std::string_view text, const AcceleratorNames& = {});

}  // namespace dynaplan::wire
