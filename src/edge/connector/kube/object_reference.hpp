// Names one Kubernetes object, as an Event does.
#pragma once

#include <string>
#include <string_view>

namespace dynaplan::connector {

// `kubectl describe` selects Events by kind, namespace, name and UID.
struct ObjectReference {
    std::string api_version;
    std::string kind;
    std::string name_space;
    std::string name;
    std::string uid;
    bool operator==(const ObjectReference&) const = default;
};

// Members that the JSON text lacks stay empty.
[[nodiscard]] ObjectReference reference_to(std::string_view object);

}  // namespace dynaplan::connector
