// `dynaplan status`: a row for each model of a running planner.
#pragma once

#include "app/cli/operate/model_options.hpp"

namespace dynaplan::app {

struct StatusOptions {
    ModelOptions target;
    bool json = false;
    bool watch = false;
    bool targets = false;
    bool engines = false;
};

int run_status(const StatusOptions&);

}  // namespace dynaplan::app
