// Scale requests of other planners over HTTP, with the bodies of Dynamo's GlobalPlanner (connectors
// specification 3.1):
//
//     POST /v1/scale-requests          {"caller_namespace": ..., "target_replicas": [...], ...}
//                                      -> {"status": "success", "message": "...", "current_replicas":
//                                      {"decode": 3}}
//     GET  /v1/scale-requests/health   -> {"status": "healthy", "component": "GlobalPlanner", ...}
//
// A request that could be read is answered 200, whatever was decided: its status stands in the body. A
// planner that is not set up for them answers 404.
//
// The loop's thread. The server has judged the token already (net/http/access).
#pragma once

#include <string>

#include "net/http/router.hpp"
#include "runtime/scale_requests.hpp"

namespace dynaplan::runtime {

class ScaleApi {
public:
    // Null: not set up. `dynamo_namespace`: the planner's own, as health tells it.
    ScaleApi(ScaleRequests* requests, std::string dynamo_namespace)
        : requests_{requests}, dynamo_namespace_{std::move(dynamo_namespace)} {}

    void add_to(net::Router&);

private:
    void take(const std::string& body, net::Reply);
    [[nodiscard]] net::HttpResponse health() const;

    ScaleRequests* requests_;
    std::string dynamo_namespace_;
};

}  // namespace dynaplan::runtime
