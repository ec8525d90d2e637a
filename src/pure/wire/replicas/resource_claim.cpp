#include "wire/replicas/resource_claim.hpp"

#include <algorithm>
#include <cstdint>

#include "wire/base/json_at_path.hpp"
#include "wire/kube/gpu_type.hpp"

namespace dynaplan::wire {

namespace {

// Claims also give network cards and NVLink domains. Drivers and device classes for GPUs have names such as
// gpu.nvidia.com, gpu.amd.com and mig.nvidia.com. A monitor with admin access takes no GPU away.
bool takes_gpus(const nlohmann::json& device, std::string_view name_field) {
    const std::string name = text_at(device, {name_field}).value_or("");
    return (name.find("gpu") != std::string::npos || name.starts_with("mig.")) &&
           value_at(device, {"adminAccess"}) != nlohmann::json(true);
}

Gpus gpus_of_request(const nlohmann::json& request) {
    constexpr std::int64_t most = 1024;  // far more than a node has
    const auto choices = items_at(request, {"firstAvailable"});
    const nlohmann::json& choice = choices.empty() ? value_at(request, {"exactly"}) : choices.front();
    return Gpus{
        takes_gpus(choice, "deviceClassName") ? std::min(most, count_at(choice, {"count"}).value_or(1)) : 0};
}

// The class of a claim's only request may have any name.
std::string type_of_claim(const nlohmann::json& object) {
    const auto requests = items_at(object, {"spec", "devices", "requests"});
    for (const nlohmann::json& request : requests) {
        if (requests.size() == 1 || gpus_of_request(request) > Gpus{0}) return claimed_gpu_type(request);
    }
    return "";
}

}  // namespace

ResourceClaim parse_resource_claim(std::string_view text) {
    const nlohmann::json object = json_of(text);
    if (const nlohmann::json* allocation = at_path(object, {"status", "allocation"})) {
        const auto is_gpu = [](const nlohmann::json& result) { return takes_gpus(result, "driver"); };
        return {Gpus{std::ranges::count_if(items_at(*allocation, {"devices", "results"}), is_gpu)}, true,
                type_of_claim(object)};
    }
    ResourceClaim claim{.gpu_type = type_of_claim(object)};
    for (const nlohmann::json& request : items_at(object, {"spec", "devices", "requests"}))
        claim.gpus = claim.gpus + gpus_of_request(request);
    return claim;
}

}  // namespace dynaplan::wire
