// Lets the flags that take a duration take it with a unit too.
#pragma once

#include "app/cli/commands.hpp"

namespace dynaplan::app {

// Call after all commands have been added.
void accept_duration_units(CLI::App&);

}  // namespace dynaplan::app
