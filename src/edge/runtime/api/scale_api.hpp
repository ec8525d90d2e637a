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

// Null: not set up. `dynamo_namespace`: the planner's own, as health tells it.
void add_scale_routes(net::Router&, ScaleRequests* requests, const std::string& dynamo_namespace);

}  // namespace dynaplan::runtime
