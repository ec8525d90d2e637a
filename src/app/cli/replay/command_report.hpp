// `dynaplan report`: a recorded run as a page to look at, and as tables and lines for other programs.
#pragma once

namespace CLI {
class App;
}

namespace dynaplan::app {

void add_report_command(CLI::App&, int& exit_code);

}  // namespace dynaplan::app
