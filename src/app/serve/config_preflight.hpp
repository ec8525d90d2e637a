// Everything that stops `serve` and can be found without connecting, listening or writing. `serve` and
// `config check` both run it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "app/config/config_deployments.hpp"

namespace dynaplan::app {

enum class PreflightMode : std::uint8_t {
    serve,   // skips the profile and the warm-up trace: `serve` reads them next, unless its journal has them
    check,   // if the configuration is meant to run elsewhere, what only this host lacks is deferred
    strict,  // nothing is skipped or deferred
};

struct Preflight {
    std::vector<std::string> problems;
    std::vector<std::string> deferred;  // problems that a pod's variables, arguments or volumes can resolve
    std::vector<std::string> warnings;
    int serve_exit_code = 0;
};

// `loaded` must have no problems.
[[nodiscard]] Preflight preflight(const LoadedDeployments& loaded, const Environment& environment,
                                  PreflightMode mode);

}  // namespace dynaplan::app
