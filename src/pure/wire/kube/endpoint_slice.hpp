// Reads the endpoints of a Service from its EndpointSlices.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::wire {

struct ServiceEndpoint {
    std::string name;       // the pod name, or HOST:PORT for an endpoint without a pod
    std::string authority;  // HOST:PORT, with brackets around an IPv6 address
    bool terminating = false;
    bool serving = false;
    std::vector<std::string> more_authorities{};  // of its other ports and pods
    bool lacks_pods = false;                      // of its group
};

struct EndpointSlice {
    struct Endpoint {
        std::string address;
        std::optional<std::string> pod;
        bool terminating = false;
        bool serving = true;
    };
    std::map<std::string, std::int64_t> ports;  // TCP only, by name
    std::vector<Endpoint> endpoints;
};

// Skips the ports and endpoints that cannot be used.
EndpointSlice parse_endpoint_slice(std::string_view text);

inline constexpr std::int64_t max_ports_in_range = 64;  // far more than the GPUs of a pod

// The numbers of a range such as 8000-8007. Empty for any other name or number of a port.
Result<std::vector<std::int64_t>> port_range(std::string_view port);

// Joins the pods of each group of a LeaderWorkerSet, which are named LEADER, LEADER-1, LEADER-2 and so on,
// into one endpoint with the leader's name. A group serves only if it has `size` pods that do.
std::vector<ServiceEndpoint> join_groups(std::vector<ServiceEndpoint> pods, std::int64_t size);

// One endpoint per pod, sorted by name. IPv4 is preferred. `port` is the name of a Service port or a port
// number or range on the pods. The default is the only port, or else the one named metrics or http.
Result<std::vector<ServiceEndpoint>> service_endpoints(const std::map<std::string, EndpointSlice>& slices,
                                                       const std::optional<std::string>& port);

}  // namespace dynaplan::wire
