#include "app/adapters/source_parts.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "app/adapters/engine_pools.hpp"
#include "app/config/config_dynamo.hpp"
#include "wire/plane/broker_url.hpp"

namespace dynaplan::app {

namespace {

std::vector<bus::WantedEndpoint> wanted(const discovery::Scope& scope) {
    std::vector<bus::WantedEndpoint> endpoints;
    for (const Role role : all_roles) {
        for (const discovery::WorkerEndpoint& e : scope.endpoints[role])
            endpoints.push_back({{scope.name_space, e.component, e.endpoint}, role});
    }
    return endpoints;
}

}  // namespace

std::optional<Role> role_of(std::optional<Role> written, Mode mode) {
    if (written) return written;
    if (mode == Mode::disagg) return std::nullopt;
    return mode == Mode::prefill ? Role::prefill : Role::decode;
}

bool discovery_tells_roles(const AppConfig& c) {
    return is_dynamo_discovery(c.discovery.backend) ||
           (c.discovery.backend == DiscoveryBackend::static_list && !c.discovery.workers.empty());
}

std::string role_problem(std::optional<Role> written, Mode mode) {
    const std::optional<Role> role = role_of(written, mode);
    if (!role) return "mode disagg needs role: prefill or decode";
    if (has_role(mode, *role)) return {};
    return "mode " + std::string{to_string(mode)} + " has no role " + std::string{to_string(*role)};
}

BusKind bus_kind(const AppConfig& c) {
    if (c.bus.transport == Transport::nats) return BusKind::nats;
    if (c.bus.plane == Plane::engine) return BusKind::engine_hop;
    return c.bus.broker || c.bus.broker_enabled ? BusKind::event_broker : BusKind::event_direct;
}

std::string_view to_string(BusKind kind) {
    constexpr std::array words{"zmq engine", "zmq event", "zmq broker", "nats"};
    return words.at(static_cast<std::size_t>(kind));
}

std::vector<bus::HopEndpoint> hop_endpoints(const AppConfig& c) {
    std::vector<bus::HopEndpoint> endpoints;
    for (const BusEndpoint& endpoint : c.bus.endpoints) {
        if (endpoint.file) continue;
        endpoints.push_back(
            {endpoint.url, role_of(endpoint.role, c.planner.mode), endpoint.worker_id.value_or("")});
    }
    return endpoints;
}

std::vector<bus::EventEndpoint> event_endpoints(const AppConfig& c) {
    std::vector<bus::EventEndpoint> endpoints;
    for (const bus::HopEndpoint& endpoint : hop_endpoints(c))
        endpoints.push_back({endpoint.url, endpoint.role});
    return endpoints;
}

Result<std::vector<std::string>> broker_urls(const AppConfig& c) {
    if (!c.bus.broker) return std::vector<std::string>{};
    auto urls = wire::parse_broker_url(*c.bus.broker);
    if (!urls) return failure("bus.broker: " + urls.error().message);
    return std::move(urls->xpub);
}

Result<bus::BrokerOptions> broker_options(const AppConfig& c, const std::vector<std::string>& xpub_urls) {
    auto scope = discovery_scope(c);
    if (!scope) return tl::unexpected{scope.error()};
    bus::BrokerOptions options;
    options.xpub_urls = xpub_urls;
    options.drop_repeats = c.bus.broker_drop_repeats;
    options.endpoints = wanted(*scope);
    return options;
}

Result<bus::NatsPlane> nats_plane(const AppConfig& c) {
    auto scope = discovery_scope(c);
    if (!scope) return tl::unexpected{scope.error()};
    bus::NatsPlane plane;
    plane.connection.server = c.bus.server;
    plane.connection.login = {c.bus.username, c.bus.password, c.bus.token, c.bus.nkey,
                              c.bus.credentials_file};
    plane.connection.tls_ca_path = c.bus.tls_ca;
    plane.connection.tls_client_cert_path = c.bus.tls_client_cert;
    plane.connection.tls_client_key_path = c.bus.tls_client_key;
    plane.connection.tls_insecure = c.bus.tls_insecure;
    plane.endpoints = wanted(*scope);
    return plane;
}

Result<discovery::Scope> discovery_scope(const AppConfig& c) {
    const DeploymentConfig& d = c.deployment;
    auto scope = discovery::default_scope(d.worker_namespace.value_or(d.dynamo_namespace),
                                          enum_word(d.backend), c.planner.mode);
    if (!scope) return failure("namespace: " + scope.error().message);
    for (const Role role : all_roles) {
        const auto& written = c.discovery.components[role];
        if (!written) continue;
        auto place = discovery::parse_worker_endpoint(*written);
        if (!place) {
            return failure("discovery.components." + std::string{to_string(role)} + ": " +
                           place.error().message);
        }
        if (has_role(c.planner.mode, role)) scope->endpoints[role] = {std::move(*place)};
    }
    for (std::size_t i = 0; pools_register_apart(c) && i < c.pools.size(); ++i) {
        if (!c.pools[i].component) continue;
        auto place = discovery::parse_worker_endpoint(*c.pools[i].component);
        if (!place) return failure("pools." + c.pools[i].name + ".component: " + place.error().message);
        auto& endpoints = scope->endpoints[c.planner.pools[i].role];
        if (std::ranges::count(endpoints, *place) == 0) endpoints.push_back(std::move(*place));
    }
    return scope;
}

std::string discovery_root(const AppConfig& c) {
    std::error_code error;
    std::string temporary = std::filesystem::temp_directory_path(error).string();
    if (error) temporary = "/tmp";
    return discovery::file_store_root(c.discovery.path, temporary);
}

std::vector<discovery::StaticWorker> static_workers(const AppConfig& c) {
    std::vector<discovery::StaticWorker> workers;
    for (const ListedWorker& listed : c.discovery.workers) {
        discovery::StaticWorker worker;
        worker.role = role_of(listed.role, c.planner.mode).value_or(Role::decode);
        worker.worker_id = listed.worker_id;
        worker.rank_first = listed.rank_first;
        worker.rank_count = listed.ranks;
        worker.capabilities = listed.capabilities;
        worker.pool = listed.pool.value_or("");
        workers.push_back(std::move(worker));
    }
    if (!workers.empty()) return workers;
    for (const BusEndpoint& endpoint : c.bus.endpoints) {
        discovery::StaticWorker worker;
        worker.role = role_of(endpoint.role, c.planner.mode).value_or(Role::decode);
        worker.worker_id = endpoint.worker_id;
        worker.url = endpoint.url;
        worker.pool = endpoint.pool.value_or("");
        workers.push_back(std::move(worker));
    }
    return workers;
}

}  // namespace dynaplan::app
