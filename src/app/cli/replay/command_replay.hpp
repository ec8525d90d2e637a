// What the command line gives to `dynaplan replay` and `dynaplan step`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/cli/config_flags.hpp"

namespace dynaplan::app {

struct ReplayOptions {
    std::vector<std::string> files;
    ConfigFlags flags;
    bool with_policy = false;      // --config, --preset, --set or an older flag was given
    bool with_changes = false;     // --set or --preset was given
    bool asks_for_sizing = false;  // by --ttft, --itl or --max-replicas: the verdict sets the exit code
    std::vector<std::string> max_replicas;  // N or ROLE=N
    std::vector<std::string> roles;         // COMPONENT=ROLE
    std::optional<std::string> assume;      // acknowledged, never; default by the kind of input
    std::optional<std::string> effects;
    std::optional<std::string> journal;
    std::optional<std::string> report;   // a page
    std::optional<std::string> explain;  // a time: why the planner stood as it did
    bool json = false;
};

int run_replay(ReplayOptions);
int run_step(const ConfigFlags&);

}  // namespace dynaplan::app
