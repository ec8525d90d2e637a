// `dynaplan forecast TRACE`: what each predictor would have been worth on the traffic of the past.
#pragma once

namespace CLI {
class App;
}

namespace dynaplan::app {

void add_forecast_command(CLI::App&, int& exit_code);

}  // namespace dynaplan::app
