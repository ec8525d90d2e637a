// Reads which type of GPU a pod asks for, as its author has written it, such as NVIDIA-H100-80GB-HBM3.
// Alternatives are joined by '|'. The text is empty if any type would do.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace dynaplan::wire {

// By the node selector of a pod's spec, or else by its required node affinity.
[[nodiscard]] std::string selected_gpu_type(const nlohmann::json& spec);
// The same from the JSON texts of these two members.
[[nodiscard]] std::string selected_gpu_type(std::string_view node_selector, std::string_view affinity);
// By the product names that a request of a ResourceClaim selects, or else by its device class.
[[nodiscard]] std::string claimed_gpu_type(const nlohmann::json& request);

}  // namespace dynaplan::wire
