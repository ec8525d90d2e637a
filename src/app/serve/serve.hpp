// The wiring of `dynaplan serve`: one deployment (served_deployment.hpp) or several, HTTP and signals, on one
// loop.
#pragma once

#include "app/config/config_deployments.hpp"
#include "app/models/desired_models.hpp"

namespace dynaplan::app {

struct ServeOptions {
    bool watch_config = false;             // also a file without `deployments`
    std::optional<std::string> last_good;  // where a copy of the file in force is kept
    std::string start_problem;             // why `loaded` comes from that copy
    bool may_fall_back = false;            // to that copy, if this start fails
};

// Runs until SIGTERM or SIGINT. Exit code: 0 after a clean stop, 1 where something that is needed cannot be
// had, 2 where the configuration asks for something that cannot be. `request` is how the configuration was
// asked for: SIGHUP asks again.
int serve(const LoadedDeployments& loaded, const ConfigRequest& request, const Refusals& refused,
          const ServeOptions&);

}  // namespace dynaplan::app
