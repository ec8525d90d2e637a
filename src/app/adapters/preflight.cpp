#include "app/adapters/preflight.hpp"

#include <algorithm>

#include <boost/asio/io_context.hpp>

#include "app/adapters/endpoint_files.hpp"
#include "app/adapters/engine_pools.hpp"
#include "app/adapters/etcd_access.hpp"
#include "app/adapters/live_global_store.hpp"
#include "app/adapters/live_scale_requests.hpp"
#include "app/adapters/live_traffic.hpp"
#include "app/adapters/scrape_parts.hpp"
#include "app/adapters/source_parts.hpp"
#include "app/config/config_dynamo.hpp"
#include "app/config/config_policy.hpp"
#include "net/etcd/etcd_client.hpp"

namespace dynaplan::app {

namespace {

// Does discovery find workers, with their roles and addresses? A list only says what stands in it.
bool finds_workers(const AppConfig& c) { return is_dynamo_discovery(c.discovery.backend); }

void check_role(std::optional<Role> role, Mode mode, const std::string& where,
                std::vector<std::string>& problems) {
    if (const std::string problem = role_problem(role, mode); !problem.empty())
        problems.push_back(where + ": " + problem);
}

void check_endpoints(const AppConfig& c, std::vector<std::string>& problems) {
    for (const BusEndpoint& endpoint : c.bus.endpoints) {
        if (endpoint.file && !endpoint.role) continue;  // its lines may have roles
        check_role(endpoint.role, c.planner.mode, "bus.endpoints: " + endpoint.file.value_or(endpoint.url),
                   problems);
    }
}

void check_static(const AppConfig& c, std::vector<std::string>& problems) {
    const bool listed = !c.discovery.workers.empty();
    const std::string list = listed ? "discovery.workers: " : "bus.endpoints: ";
    if (!listed && has_endpoint_files(c)) {
        problems.push_back(list +
                           "with a file, discovery.backend static needs discovery.workers; list them, or "
                           "remove discovery.backend");
    } else if (const auto checked = discovery::StaticList::check(static_workers(c)); !checked) {
        problems.push_back(list + checked.error().message);
    }
    if (!listed) return;
    for (const ListedWorker& worker : c.discovery.workers)
        check_role(worker.role, c.planner.mode, list + worker.worker_id, problems);
    for (const BusEndpoint& endpoint : c.bus.endpoints) {
        if (endpoint.worker_id &&
            std::ranges::count(c.discovery.workers, *endpoint.worker_id, &ListedWorker::worker_id) == 0)
            problems.push_back("bus.endpoints: " + endpoint.url + ": worker_id " + *endpoint.worker_id +
                               " is not in discovery.workers; add it there");
    }
}

void check_bus(const AppConfig& c, std::vector<std::string>& problems) {
    const bool found = finds_workers(c);
    switch (bus_kind(c)) {
        case BusKind::engine_hop:
            // A planner may be there for the requests of others alone.
            if (c.bus.endpoints.empty() && !c.scale_requests.enabled) {
                problems.emplace_back(
                    "bus.endpoints: plane engine needs the engines' addresses, for example [{url: "
                    "\"tcp://127.0.0.1:20380\", role: decode}]; for engines without FPMs, set "
                    "scrape.targets; for Dynamo's workers, set environment: virtual or ETCD_ENDPOINTS");
            }
            break;
        case BusKind::event_direct:
            if (c.bus.endpoints.empty() && !found) {
                problems.emplace_back(
                    "bus.endpoints: plane event needs the publishers' addresses unless discovery.backend is "
                    "file, etcd or kubernetes");
            }
            break;
        case BusKind::event_broker:
            if (const auto urls = broker_urls(c); !urls) {
                problems.push_back(urls.error().message);
            } else if (urls->empty() && !found) {
                problems.emplace_back(
                    "bus.broker: list the brokers (xsub=URL,xpub=URL), or set discovery.backend to file, "
                    "etcd or kubernetes");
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

std::vector<std::string> source_problems(const AppConfig& c) {
    std::vector<std::string> problems;
    if (c.scrape.targets.empty()) {
        check_bus(c, problems);
    } else {
        problems = scrape_problems(c);
    }
    for (const Problem& problem : policy_problems(c, UnderClassic::not_served))
        problems.push_back(problem.field + ": " + problem.message);
    if (c.discovery.backend == DiscoveryBackend::etcd || c.decisions.store == StoreKind::etcd)
        check_etcd(c, problems);
    const BusKind kind = bus_kind(c);
    const bool listens_to_addresses = kind == BusKind::engine_hop || kind == BusKind::event_direct;
    if (listens_to_addresses && !discovery_tells_roles(c)) check_endpoints(c, problems);
    if (!listens_to_addresses && !c.bus.endpoints.empty()) {
        problems.push_back("bus.endpoints: is not used with " + std::string{to_string(kind)} +
                           "; remove it, or set bus.transport: zmq");
    }
    if (c.discovery.backend == DiscoveryBackend::static_list) check_static(c, problems);
    if (const auto scope = discovery_scope(c); !scope) problems.push_back(scope.error().message);
    const std::vector<std::string> of_traffic = traffic_problems(c);
    problems.insert(problems.end(), of_traffic.begin(), of_traffic.end());
    for (const auto& more : {engine_pool_problems(c), global_planner_problems(c), scale_request_problems(c)})
        problems.insert(problems.end(), more.begin(), more.end());
    return problems;
}

}  // namespace dynaplan::app
