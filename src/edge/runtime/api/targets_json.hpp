// The latency percentiles and the table of targets, as /v1/status and /v1/events give them.
#pragma once

#include "runtime/service.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::runtime {

// Writes the member `targets`.
void write_target_survey(wire::JsonWriter&, const Service&);

}  // namespace dynaplan::runtime
