// Decisions over a planner's HTTP API (proto/decisions-api.yaml).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "app/cli/decisions/command_decisions_source.hpp"
#include "core/result.hpp"

namespace dynaplan::app {

struct HttpPlace {
    std::string url;
    std::function<std::string()> token;  // asked before each call: it may be replaced; empty: none is sent
};

// The place of one deployment of the process there.
HttpPlace deployment_place(HttpPlace process, const std::string& name);
// The name in the URL of such a place; empty for any other.
std::string deployment_in(const std::string& url);

class PlannerSource : public DecisionSource {
public:
    // Those that run. A planner without `deployments` has one, whose name is empty.
    virtual void deployments(Done<std::vector<std::string>>) = 0;
};

// Fails for a URL that cannot be used.
Result<std::unique_ptr<PlannerSource>> open_http_source(boost::asio::io_context&, const HttpPlace&);

}  // namespace dynaplan::app
