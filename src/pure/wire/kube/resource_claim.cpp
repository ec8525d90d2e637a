#include "wire/kube/resource_claim.hpp"

#include <algorithm>
#include <cstdint>
#include <set>

#include "wire/base/json_at_path.hpp"
#include "wire/kube/gpu_type.hpp"

namespace dynaplan::wire {

namespace {

// A monitor with admin access takes no GPU away.
bool takes_gpus(const nlohmann::json& device, std::string_view name_field, const AcceleratorNames& more) {
    return is_gpu_device(text_at(device, {name_field}).value_or(""), more) &&
           value_at(device, {"adminAccess"}) != nlohmann::json(true);
}

const nlohmann::json& first_choice(const nlohmann::json& request) {
    const auto choices = items_at(request, {"firstAvailable"});
    return choices.empty() ? value_at(request, {"exactly"}) : choices.front();
}

Gpus gpus_of_request(const nlohmann::json& request, const AcceleratorNames& more) {
    constexpr std::int64_t most = 1024;  // far more than a node has
    const nlohmann::json& choice = first_choice(request);
    if (!takes_gpus(choice, "deviceClassName", more)) return Gpus{0};
    return Gpus{std::min(most, count_at(choice, {"count"}).value_or(1))};
}

// A device names its driver and its request, but not its class.
Gpus allocated_gpus(const nlohmann::json& object, const AcceleratorNames& more) {
    std::set<std::string> of_added_class;
    for (const nlohmann::json& request : items_at(object, {"spec", "devices", "requests"})) {
        const std::string device_class = text_at(first_choice(request), {"deviceClassName"}).value_or("");
        if (std::ranges::count(more, device_class) > 0 && gpus_of_request(request, more) > Gpus{0})
            of_added_class.insert(text_at(request, {"name"}).value_or(""));
    }
    const auto is_gpu = [&](const nlohmann::json& device) {
        const std::string request = text_at(device, {"request"}).value_or("");
        return takes_gpus(device, "driver", more) ||
               of_added_class.contains(request.substr(0, request.find('/')));
    };
    return Gpus{
        std::ranges::count_if(items_at(object, {"status", "allocation", "devices", "results"}), is_gpu)};
}

// The class of a claim's only request may have any name.
std::string type_of_claim(const nlohmann::json& object, const AcceleratorNames& more) {
    const auto requests = items_at(object, {"spec", "devices", "requests"});
    for (const nlohmann::json& request : requests) {
        if (requests.size() == 1 || gpus_of_request(request, more) > Gpus{0})
            return claimed_gpu_type(request);
    }
    return "";
}

}  // namespace

ResourceClaim parse_resource_claim(std::string_view text, const AcceleratorNames& more) {
    const nlohmann::json object = json_of(text);
    if (at_path(object, {"status", "allocation"}) != nullptr)
        return {allocated_gpus(object, more), true, type_of_claim(object, more)};
    ResourceClaim claim{.gpu_type = type_of_claim(object, more)};
    for (const nlohmann::json& request : items_at(object, {"spec", "devices", "requests"}))
        claim.gpus = claim.gpus + gpus_of_request(request, more);
    return claim;
}

}  // namespace dynaplan::wire
