#include "core/scale_request.hpp"

#include "core/text.hpp"

namespace dynaplan {

std::string to_string(const GraphId& id) { return id.k8s_namespace + '/' + id.name; }

std::string_view to_string(ScaleStatus status) {
    return enum_name(status, {"success", "scaling", "rejected", "error"});
}

std::optional<ScaleStatus> scale_status_from(std::string_view text) {
    for (const auto status :
         {ScaleStatus::success, ScaleStatus::scaling, ScaleStatus::rejected, ScaleStatus::error}) {
        if (to_string(status) == text) return status;
    }
    return std::nullopt;
}

}  // namespace dynaplan
