// The source of traffic that a configuration asks for: Prometheus, or the metrics pages of the frontends.
// What it reads, and what it cannot, goes to the log when it changes.
//
// The loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "app/adapters/live_async.hpp"
#include "app/adapters/live_sources.hpp"
#include "app/config/config_load.hpp"
#include "core/result.hpp"
#include "port/clock.hpp"
#include "port/traffic_source.hpp"
#include "runtime/api/state_json.hpp"
#include "wire/metrics/gateway_table.hpp"

namespace dynaplan::app {

// What the configuration asks for and no source of traffic can tell, one line each.
std::vector<std::string> traffic_problems(const AppConfig&);
// Credentials that go to an unverified server, or that are withheld from one.
std::vector<std::string> traffic_warnings(const LoadedConfig&);
// Loads the CA bundles and the gateway's token as open_traffic() would, without connecting.
Result<void> check_traffic_certificates(const LoadedConfig&);

struct TrafficParts {
    const port::Clock& clock;
    runtime::Service& service;
    const discovery::Roster* roster = nullptr;
    std::optional<std::string> frontend_service;  // of the graph on Kubernetes
};
struct LiveTraffic {
    std::unique_ptr<port::TrafficSource> source;  // null if the configuration names none and needs none
    // Owns the reader that sends `latency` and `unserved` events to the service. Empty if there is none.
    std::function<runtime::FrontendView()> frontend;
    std::function<runtime::FrontendView()> gateway;         // likewise
    std::function<void(const wire::GatewayFigures&)> push;  // empty without gateway.push
    std::unique_ptr<LiveAsync> async;                       // null without llm_d_async.url
};
// The parts must outlive the result.
Result<LiveTraffic> open_traffic(boost::asio::io_context&, const LoadedConfig&, const TrafficParts&);
// One line for the log, of any of them.
void say_source(const port::TrafficSource*);

}  // namespace dynaplan::app
