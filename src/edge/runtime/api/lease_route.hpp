// POST /v1/batch/lease: a dispatcher reports its batch work, and learns how much it may have in flight.
//
// The loop's thread.
#pragma once

#include <string>

#include "net/http/router.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

[[nodiscard]] net::HttpResponse answer_lease(Service&, const std::string& body);

}  // namespace dynaplan::runtime
