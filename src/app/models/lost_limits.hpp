// A file that was cut short can be valid. Where it then lacks a limit, a lower one takes its place: the
// default, that of the top level, or that of "*". Such a limit removes replicas at once, also busy ones.
#pragma once

#include <string>

#include "app/config/config_deployments.hpp"

namespace dynaplan::app {

// One deployment of a file, or its defaults for labelled models.
struct StatedConfig {
    const SplitDocument& file;
    const LoadedConfig& loaded;
};

// The limit that `after` no longer states and that falls for this reason, as in "max_gpu_budget, which would
// fall from 32 to 8". Empty if there is none. Two deployments of different names share only their budgets.
[[nodiscard]] std::string lost_limit(const StatedConfig& before, const StatedConfig& after);

}  // namespace dynaplan::app
