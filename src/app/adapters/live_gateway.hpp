// Builds the reader of the `gateway` section, which sends `unserved` events to the service.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "app/config/config_app.hpp"
#include "runtime/service.hpp"
#include "traffic/gateway_figures.hpp"

namespace dynaplan::app {

// Problems that apply on every host, one line each.
std::vector<std::string> gateway_problems(const AppConfig&);

struct LiveGateway {
    std::shared_ptr<traffic::FrontendSource> source;        // null without a gateway
    std::function<void(const wire::GatewayFigures&)> push;  // empty without gateway.push
};
// `login` has the settings for Prometheus. The clock and the service must outlive the result.
Result<LiveGateway> open_gateway(boost::asio::io_context&, const AppConfig&, traffic::PrometheusOptions login,
                                 const port::Clock&, runtime::Service&);

}  // namespace dynaplan::app
