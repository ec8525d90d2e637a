// Scale requests and their answers as JSON, with the members of Dynamo's GlobalPlanner (connectors
// specification 3.1). What can be left out, and null, mean the same.
#pragma once

#include <string>
#include <string_view>

#include "core/result.hpp"
#include "core/scale_request.hpp"

namespace dynaplan::wire {

// Members that nobody knows are ignored, since callers are of several eras. Counts may be negative here.
Result<ScaleRequest> parse_scale_request(std::string_view json);
std::string scale_request_json(const ScaleRequest&);

// Fails also for a status that nobody knows.
Result<ScaleAnswer> parse_scale_answer(std::string_view json);
std::string scale_answer_json(const ScaleAnswer&);

}  // namespace dynaplan::wire
