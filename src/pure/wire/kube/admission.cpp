#include "wire/kube/admission.hpp"

#include <algorithm>

#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

bool limits_gpus(std::string_view quota, const AcceleratorNames& accelerators) {
    constexpr std::string_view prefix = "requests.";  // Kubernetes has no other form for extended resources
    return std::ranges::any_of(keys_at(json_of(quota), {"spec", "hard"}), [&](std::string_view key) {
        return key.starts_with(prefix) && is_gpu_resource(key.substr(prefix.size()), accelerators);
    });
}

std::optional<std::int64_t> preempting_priority(std::string_view priority_class) {
    constexpr std::int64_t of_agents = 1'000'000'000;
    const nlohmann::json object = json_of(priority_class);
    const nlohmann::json& value = value_at(object, {"value"});
    if (!value.is_number_integer() || text_at(object, {"preemptionPolicy"}) == "Never") return std::nullopt;
    if (value.get<double>() >= static_cast<double>(of_agents)) return std::nullopt;
    return value.get<std::int64_t>();
}

}  // namespace dynaplan::wire
