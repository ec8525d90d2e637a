// `dynaplan control`: what a running planner's operators may change, and why it does what it does.
#pragma once

namespace CLI {
class App;
}

namespace dynaplan::app {

// Registers the command; its callback sets the exit code: 0 done, 1 refused or unreachable, 2 wrong usage.
void add_control_command(CLI::App&, int& exit_code);

}  // namespace dynaplan::app
