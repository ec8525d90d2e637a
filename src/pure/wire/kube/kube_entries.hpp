// A DynamoWorkerMetadata object as the keys and values that the same worker would have written into a store,
// and which workers are ready (event-plane specification 7.8): what a reader of Kubernetes' discovery needs
// to go by the same rules as the other backends. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::wire {

struct KubeEntry {
    std::string key;    // discovery_key.hpp: made from the record, since the maps' keys need not be any
    std::string value;  // the record's JSON
    bool operator==(const KubeEntry&) const = default;
};
struct KubeEntries {
    std::vector<KubeEntry> entries;  // model cards and event channels
    std::uint64_t skipped = 0;       // records that cannot be read, or do not say where they belong
};
// Fails when it is no such object.
Result<KubeEntries> parse_kube_entries(std::string_view object);

// Dynamo's labels on what is discovered: one that says otherwise, or none at all, is somebody else's.
// Of an EndpointSlice: its ready pods, after which the metadata objects are named.
std::vector<std::string> ready_pods(std::string_view endpoint_slice);
// Of a pod: its ready containers, as metadata objects are named where each container is a worker: the pod for
// the container `main`, else `{pod}-{container}`.
std::vector<std::string> ready_containers(std::string_view pod);

}  // namespace dynaplan::wire
