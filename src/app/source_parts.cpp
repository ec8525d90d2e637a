#include "app/source_parts.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <boost/asio/io_context.hpp>

#include "app/config_dynamo.hpp"
#include "app/etcd_access.hpp"
#include "app/live_global_store.hpp"
#include "app/live_scale_requests.hpp"
#include "app/live_traffic.hpp"
#include "net/etcd_client.hpp"
#include "wire/broker_url.hpp"

namespace dynaplan::app {

std::string_view backend_word(Backend backend) {
    switch (backend) {
        case Backend::vllm: return "vllm";
        case Backend::sglang: return "sglang";
        case Backend::trtllm: return "trtllm";
        case Backend::mocker: return "mocker";
    }
    return "";
}

namespace {

// A mode with one role gives it to whatever names none.
std::optional<Role> role_of(std::optional<Role> written, Mode mode) {
    if (written) return written;
    if (mode == Mode::disagg) return std::nullopt;
    return mode == Mode::prefill ? Role::prefill : Role::decode;
}

// Is every worker known with its role, so that addresses need not tell one?
bool knows_workers(const AppConfig& c) {
    return c.discovery.backend == DiscoveryBackend::static_list && !c.discovery.workers.empty();
}

// Does discovery find workers, with their roles and addresses? A list only says what stands in it.
bool finds_workers(const AppConfig& c) { return is_dynamo_discovery(c.discovery.backend); }

std::vector<bus::WantedEndpoint> wanted(const discovery::Scope& scope) {
    std::vector<bus::WantedEndpoint> endpoints;
    for (const Role role : all_roles) {
        for (const discovery::WorkerEndpoint& e : scope.endpoints[role])
            endpoints.push_back({{scope.name_space, e.component, e.endpoint}, role});
    }
    return endpoints;
}

void check_role(std::optional<Role> role, Mode mode, const std::string& where,
                std::vector<std::string>& problems) {
    if (!role) {
        problems.push_back(where + ": mode disagg needs role: prefill or decode");
    } else if (!has_role(mode, *role)) {
        problems.push_back(where + ": mode " + std::string{to_string(mode)} + " has no role " +
                           std::string{to_string(*role)});
    }
}

void check_endpoints(const AppConfig& c, std::vector<std::string>& problems) {
    for (const BusEndpoint& endpoint : c.bus.endpoints)
        check_role(role_of(endpoint.role, c.planner.mode), c.planner.mode, "bus.endpoints: " + endpoint.url,
                   problems);
}

void check_static(const AppConfig& c, std::vector<std::string>& problems) {
    const bool listed = !c.discovery.workers.empty();
    const std::string list = listed ? "discovery.workers: " : "bus.endpoints: ";
    if (const auto checked = discovery::StaticList::check(static_workers(c)); !checked)
        problems.push_back(list + checked.error().message);
    if (!listed) return;
    for (const ListedWorker& worker : c.discovery.workers)
        check_role(role_of(worker.role, c.planner.mode), c.planner.mode, list + worker.worker_id, problems);
    for (const BusEndpoint& endpoint : c.bus.endpoints) {
        if (endpoint.worker_id &&
            std::ranges::count(c.discovery.workers, *endpoint.worker_id, &ListedWorker::worker_id) == 0)
            problems.push_back("bus.endpoints: " + endpoint.url + ": worker_id " + *endpoint.worker_id +
                               " is not in discovery.workers; name the worker there");
    }
}

void check_bus(const AppConfig& c, std::vector<std::string>& problems) {
    const bool found = finds_workers(c);
    switch (bus_kind(c)) {
        case BusKind::engine_hop:
            // A planner may be there for the requests of others alone.
            if (c.bus.endpoints.empty() && !c.scale_requests.enabled) {
                problems.emplace_back(
                    "bus.endpoints: plane engine needs the engines' addresses, as [{url: "
                    "\"tcp://127.0.0.1:20380\", role: decode}]");
            }
            break;
        case BusKind::event_direct:
            if (c.bus.endpoints.empty() && !found) {
                problems.emplace_back(
                    "bus.endpoints: plane event needs the publishers' addresses where discovery (backend "
                    "file, etcd or kubernetes) does not find them");
            }
            break;
        case BusKind::event_broker:
            if (const auto urls = broker_urls(c); !urls) {
                problems.push_back(urls.error().message);
            } else if (urls->empty() && !found) {
                problems.emplace_back(
                    "bus.broker: name the brokers (xsub=URL,xpub=URL), or let discovery (backend file, "
                    "etcd or kubernetes) find them");
            }
            break;
        case BusKind::nats:
            if (const auto plane = nats_plane(c); !plane) {
                problems.push_back(plane.error().message);
            } else if (const auto checked = bus::check(plane->connection); !checked) {
                problems.push_back("bus: " + checked.error().message);
            }
            break;
    }
}

void check_etcd(const AppConfig& c, std::vector<std::string>& problems) {
    boost::asio::io_context unused;  // nothing is connected
    if (const auto client = net::EtcdClient::create(unused, etcd_options(c)); !client)
        problems.push_back("etcd: " + client.error().message);
}

}  // namespace

BusKind bus_kind(const AppConfig& c) {
    if (c.bus.transport == Transport::nats) return BusKind::nats;
    if (c.bus.plane == Plane::engine) return BusKind::engine_hop;
    return c.bus.broker || c.bus.broker_enabled ? BusKind::event_broker : BusKind::event_direct;
}

std::string_view to_string(BusKind kind) {
    switch (kind) {
        case BusKind::engine_hop: return "zmq engine";
        case BusKind::event_direct: return "zmq event";
        case BusKind::event_broker: return "zmq broker";
        case BusKind::nats: return "nats";
    }
    return "";
}

std::string_view discovery_word(DiscoveryBackend backend) {
    switch (backend) {
        case DiscoveryBackend::engines: return "engines";
        case DiscoveryBackend::static_list: return "static";
        case DiscoveryBackend::file: return "file";
        case DiscoveryBackend::etcd: return "etcd";
        case DiscoveryBackend::kubernetes: return "kubernetes";
    }
    return "";
}

std::vector<std::string> source_problems(const AppConfig& c) {
    std::vector<std::string> problems;
    check_bus(c, problems);
    if (c.discovery.backend == DiscoveryBackend::etcd || c.decisions.store == StoreKind::etcd)
        check_etcd(c, problems);
    const BusKind kind = bus_kind(c);
    const bool listens_to_addresses = kind == BusKind::engine_hop || kind == BusKind::event_direct;
    if (listens_to_addresses && !finds_workers(c) && !knows_workers(c)) check_endpoints(c, problems);
    if (!listens_to_addresses && !c.bus.endpoints.empty()) {
        problems.push_back("bus.endpoints: are not used with " + std::string{to_string(kind)} +
                           ": leave them out, or set bus.transport: zmq");
    }
    if (c.discovery.backend == DiscoveryBackend::static_list) check_static(c, problems);
    if (const auto scope = discovery_scope(c); !scope) problems.push_back(scope.error().message);
    const std::vector<std::string> of_traffic = traffic_problems(c);
    problems.insert(problems.end(), of_traffic.begin(), of_traffic.end());
    for (const auto& more : {global_planner_problems(c), scale_request_problems(c)})
        problems.insert(problems.end(), more.begin(), more.end());
    return problems;
}

std::vector<bus::HopEndpoint> hop_endpoints(const AppConfig& c) {
    std::vector<bus::HopEndpoint> endpoints;
    for (const BusEndpoint& endpoint : c.bus.endpoints)
        endpoints.push_back(
            {endpoint.url, role_of(endpoint.role, c.planner.mode), endpoint.worker_id.value_or("")});
    return endpoints;
}

std::vector<bus::EventEndpoint> event_endpoints(const AppConfig& c) {
    std::vector<bus::EventEndpoint> endpoints;
    for (const BusEndpoint& endpoint : c.bus.endpoints)
        endpoints.push_back({endpoint.url, role_of(endpoint.role, c.planner.mode)});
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
                                          backend_word(d.backend), c.planner.mode);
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
        workers.push_back(std::move(worker));
    }
    if (!workers.empty()) return workers;
    for (const BusEndpoint& endpoint : c.bus.endpoints) {
        discovery::StaticWorker worker;
        worker.role = role_of(endpoint.role, c.planner.mode).value_or(Role::decode);
        worker.worker_id = endpoint.worker_id;
        worker.url = endpoint.url;
        workers.push_back(std::move(worker));
    }
    return workers;
}

}  // namespace dynaplan::app
