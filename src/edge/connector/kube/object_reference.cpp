#include "connector/kube/object_reference.hpp"

#include "connector/decision_record_json.hpp"

namespace dynaplan::connector {

ObjectReference reference_to(std::string_view object) {
    const nlohmann::json parsed = nlohmann::json::parse(object, nullptr, false);
    Members root{parsed};
    const nlohmann::json* found = root.find("metadata");
    if (found == nullptr) return {};
    Members metadata{*found};
    return {root.text("apiVersion"), root.text("kind"), metadata.text("namespace"), metadata.text("name"),
            metadata.text("uid")};
}

}  // namespace dynaplan::connector
