// Requests to the Kubernetes API, as far as Dynamo's objects need them (connectors specification 2.1, 2.7):
// paths and bodies as plain text. Nothing here sends anything. Any thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/units.hpp"

namespace dynaplan::wire {

// Which graph, and the version of the group `nvidia.com` to speak.
struct GraphAddress {
    std::string version;  // "v1alpha1", "v1beta1"
    std::string name_space;
    std::string name;
};

struct KubeCall {
    std::string method = "GET";
    std::string path;          // with its query
    std::string content_type;  // of the body
    std::string body;
    // What the API server must allow, for the message where it does not: the verb, and the resource as roles
    // name it.
    std::string verb = "get";
    std::string resource;
};

KubeCall read_graph(const GraphAddress&);
// The pool's scaling adapter, which passes the count on to the graph. There is one only where the pool
// enables it.
KubeCall scale_adapter(const GraphAddress&, std::string_view pool, Replicas);
// The graph itself. `place`: in the list of v1beta1; the patch fails if another pool has come to stand there.
KubeCall scale_graph(const GraphAddress&, std::string_view pool, std::optional<std::size_t> place, Replicas);

// "{graph}-{pool in lower case}": the name of the objects that the operator makes for a pool.
std::string object_of_pool(std::string_view graph, std::string_view pool);
// One segment of a path; names of objects need no escape.
std::string path_segment(std::string_view name);
// Whether the API server's message says that an admission webhook or policy refused a write, or is down.
bool is_admission_failure(std::string_view message);
// Empty if the object has no such label.
std::string label_of(std::string_view object_json, const char* key);

}  // namespace dynaplan::wire
