// `dynaplan profile show|query`: what a profiling sweep says.
#pragma once

namespace CLI {
class App;
}

namespace dynaplan::app {

void add_profile_command(CLI::App&, int& exit_code);

}  // namespace dynaplan::app
