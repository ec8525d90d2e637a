// Reads any Kubernetes object that has a `scale` subresource as a pool of replicas.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "wire/kube/accelerators.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::wire {

struct ApiResource {
    std::string group_version;  // "apps/v1", or "v1" for the core group
    std::string plural;
    std::string kind;
    bool namespaced = true;
    bool scalable = false;
};

// The discovery paths that can serve `type`, in order of priority, given the response of /apis.
// A type is written as for kubectl: RESOURCE, RESOURCE.GROUP or RESOURCE.VERSION.GROUP, in any case.
std::vector<std::string> discovery_paths(std::string_view group_list, std::string_view type);
// Finds the type in the response of one such path by its plural, singular, kind or short name.
std::optional<ApiResource> find_api_resource(std::string_view resource_list, std::string_view type);

struct WorkloadAddress {
    ApiResource resource;
    std::string name_space;
    std::string name;

    [[nodiscard]] std::string path() const;
    [[nodiscard]] std::string display_name() const;  // "deployment/vllm"
};

struct Workload {
    GraphPool pool;
    bool status_current = true;    // the controller has seen the newest spec
    bool starts_in_order = false;  // each pod waits until the one before it is ready
    bool fixed_by_queue = false;   // a StatefulSet under Kueue
};

// The desired count comes from the Scale object, because a custom resource can keep it at any path.
Result<Workload> parse_workload(const WorkloadAddress&, std::string_view object, std::string_view scale,
                                const AcceleratorNames& = {});

// The names of the HorizontalPodAutoscalers in a list that target the workload.
std::vector<std::string> autoscalers_of(const WorkloadAddress&, std::string_view autoscaler_list);

}  // namespace dynaplan::wire
