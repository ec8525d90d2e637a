// `dynaplan config check|show|schema`. Each returns the exit code: 0 done, 2 the configuration is wrong.
#pragma once

#include <string>

#include "app/config/config_load.hpp"
#include "app/serve/config_preflight.hpp"

namespace CLI {
class App;
}

namespace dynaplan::app {

// What a command printed; main writes them to stdout and stderr.
struct Printed {
    std::string out;
    std::string err;
};

// Passed in so that the configuration library does not link the network code. Null checks the fields only.
using PreflightFunction = decltype(&preflight);

int run_config_check(const ConfigRequest&, Printed&, PreflightFunction = nullptr,
                     PreflightMode = PreflightMode::check);
int run_config_show(const ConfigRequest&, bool json, Printed&);

// Registers the command; its callback prints and sets the exit code.
void add_config_command(CLI::App&, int& exit_code, PreflightFunction);

}  // namespace dynaplan::app
