#include "wire/kube/endpoint_slice.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/text.hpp"
#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

bool is_port_number(std::int64_t number) { return number > 0 && number <= 65'535; }

bool endpoint_condition(const nlohmann::json& endpoint, std::string_view name, bool fallback) {
    const nlohmann::json& value = value_at(endpoint, {"conditions", name});
    return value.is_boolean() ? value.get<bool>() : fallback;
}

std::optional<EndpointSlice::Endpoint> parse_slice_endpoint(const nlohmann::json& endpoint) {
    // With publishNotReadyAddresses, `ready` is always true and only `serving` follows the pod.
    const bool serving = endpoint_condition(endpoint, "serving", endpoint_condition(endpoint, "ready", true));
    const bool terminating = endpoint_condition(endpoint, "terminating", false);
    const auto addresses = items_at(endpoint, {"addresses"});
    if (addresses.empty() || !addresses.front().is_string()) return std::nullopt;
    return EndpointSlice::Endpoint{addresses.front().get<std::string>(),
                                   text_at(endpoint, {"targetRef", "name"}), terminating, serving};
}

std::optional<std::int64_t> select_port(const EndpointSlice& slice, const std::optional<std::string>& port) {
    if (port) {
        if (slice.ports.contains(*port)) return slice.ports.at(*port);
        const auto number = parse_exact<std::int64_t>(*port);
        return is_port_number(number.value_or(0)) ? number : std::nullopt;
    }
    if (slice.ports.size() == 1) return slice.ports.begin()->second;
    for (const char* name : {"metrics", "http"}) {
        if (slice.ports.contains(name)) return slice.ports.at(name);
    }
    return std::nullopt;
}

std::string port_problem(const EndpointSlice& slice, const std::optional<std::string>& port) {
    std::string choices;
    for (const auto& [name, number] : slice.ports) {
        choices += choices.empty() ? "" : ", ";
        choices += name.empty() ? std::to_string(number) : name + " (" + std::to_string(number) + ')';
    }
    return (port ? "no TCP port is named '" + *port + "'" : "cannot tell which port serves /metrics") +
           "; set port to " + (choices.empty() ? "the port number on the pods" : "one of: " + choices);
}

}  // namespace

EndpointSlice parse_endpoint_slice(std::string_view text) {
    const nlohmann::json object = json_of(text);
    EndpointSlice slice;
    for (const nlohmann::json& port : value_at(object, {"ports"})) {
        const std::int64_t number = count_at(port, {"port"}).value_or(0);
        if (is_port_number(number) && text_at(port, {"protocol"}).value_or("TCP") == "TCP")
            slice.ports[text_at(port, {"name"}).value_or("")] = number;
    }
    for (const nlohmann::json& item : value_at(object, {"endpoints"})) {
        if (auto endpoint = parse_slice_endpoint(item)) slice.endpoints.push_back(std::move(*endpoint));
    }
    return slice;
}

Result<std::vector<std::int64_t>> port_range(std::string_view port) {
    const std::size_t dash = port.find('-');
    std::vector<std::int64_t> numbers;
    // The name of a port has a letter.
    if (dash == std::string_view::npos || port.find_first_not_of("0123456789- ") != std::string_view::npos)
        return numbers;
    const std::int64_t first = parse_exact<std::int64_t>(port.substr(0, dash)).value_or(0);
    const std::int64_t last = parse_exact<std::int64_t>(port.substr(dash + 1)).value_or(0);
    if (!is_port_number(first) || !is_port_number(last) || last < first || last - first >= max_ports_in_range)
        return failure("port must be a rising range of at most 64 ports, such as 8000-8007");
    for (std::int64_t number = first; number <= last; ++number) numbers.push_back(number);
    return numbers;
}

std::vector<ServiceEndpoint> join_groups(std::vector<ServiceEndpoint> pods, std::int64_t size) {
    if (size <= 1) return pods;
    std::map<std::string, std::pair<ServiceEndpoint, std::int64_t>> groups;  // with the number of pods
    for (ServiceEndpoint& pod : pods) {  // a leader sorts before its workers
        const auto leader = groups.find(pod.name.substr(0, pod.name.rfind('-')));
        if (leader == groups.end()) {
            groups[pod.name] = {pod, 1};
            continue;
        }
        auto& [group, count] = leader->second;
        ++count;
        group.terminating = group.terminating || pod.terminating;
        group.serving = group.serving && pod.serving;
        group.more_authorities.push_back(std::move(pod.authority));
        std::ranges::move(pod.more_authorities, std::back_inserter(group.more_authorities));
    }
    std::vector<ServiceEndpoint> endpoints;
    for (auto& [name, entry] : groups) {
        entry.first.lacks_pods = entry.second < size;
        entry.first.serving = entry.first.serving && !entry.first.lacks_pods;
        endpoints.push_back(std::move(entry.first));
    }
    return endpoints;
}

Result<std::vector<ServiceEndpoint>> service_endpoints(const std::map<std::string, EndpointSlice>& slices,
                                                       const std::optional<std::string>& port) {
    std::map<std::string, ServiceEndpoint> by_name;
    const EndpointSlice* without_port = nullptr;
    const auto range = port_range(port.value_or(""));
    if (!range) return tl::unexpected{range.error()};
    for (const auto& [slice_name, slice] : slices) {
        const auto number = range->empty() ? select_port(slice, port) : range->front();
        if (!number) {
            if (!slice.endpoints.empty()) without_port = &slice;
            continue;
        }
        for (const EndpointSlice::Endpoint& endpoint : slice.endpoints) {
            const bool ipv6 = endpoint.address.find(':') != std::string::npos;
            const std::string authority =
                (ipv6 ? '[' + endpoint.address + ']' : endpoint.address) + ':' + std::to_string(*number);
            const std::string name = endpoint.pod.value_or(authority);
            ServiceEndpoint& merged =
                by_name.try_emplace(name, ServiceEndpoint{name, authority}).first->second;
            if (!ipv6 && merged.authority.starts_with('[')) merged.authority = authority;
            merged.terminating = merged.terminating || endpoint.terminating;
            merged.serving = merged.serving || endpoint.serving;
        }
    }
    // Pods that lack a named target port are in a slice of their own.
    if (by_name.empty() && without_port != nullptr) return failure(port_problem(*without_port, port));
    std::vector<ServiceEndpoint> endpoints;
    endpoints.reserve(by_name.size());
    for (auto& [name, endpoint] : by_name) {
        const std::string host = endpoint.authority.substr(0, endpoint.authority.rfind(':') + 1);
        for (std::size_t i = 1; i < range->size(); ++i)
            endpoint.more_authorities.push_back(host + std::to_string((*range)[i]));
        endpoints.push_back(std::move(endpoint));
    }
    return endpoints;
}

}  // namespace dynaplan::wire
