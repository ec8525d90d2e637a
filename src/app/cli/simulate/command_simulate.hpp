// `dynaplan simulate [WORKLOAD]`: policies against a simulated fleet that serves your own traffic.
#pragma once

namespace CLI {
class App;
}

namespace dynaplan::app {

void add_simulate_command(CLI::App&, int& exit_code);

}  // namespace dynaplan::app
