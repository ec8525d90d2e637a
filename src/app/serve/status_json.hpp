// One deployment's row in GET /v1/status. The loop's thread.
#pragma once

#include "app/serve/served_deployment.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

// Writes the members of an object that the caller has begun.
void write_status(wire::JsonWriter&, ServedDeployment&, bool with_history);
// The member `pause`, which is null without one.
void write_pause(wire::JsonWriter&, ServedDeployment&);

}  // namespace dynaplan::app
