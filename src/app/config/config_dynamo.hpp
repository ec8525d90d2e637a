// Makes a configuration that was written for Dynamo's planner mean the same here: settings that Dynamo's
// fields and environment variables imply, and the rules for the fields that only Dynamo has.
#pragma once

#include <string>
#include <vector>

#include "app/config/config_gather.hpp"
#include "app/config/config_load.hpp"

namespace dynaplan::app {

// Call after all written settings are in `loaded`. Never overrides one. Problems and warnings go to
// `gathered`.
void apply_dynamo_rules(const Environment& environment, Gathered& gathered, LoadedConfig& loaded);

// Whether unknown fields only warn: on request, and in the planner pod of Dynamo's operator. There, an
// upgrade of Dynamo adds fields to the generated configuration, which must not stop the planner.
[[nodiscard]] bool allows_unknown(const ConfigRequest& request);

// True if a file, a flag or an environment variable set the field.
[[nodiscard]] bool is_given(const LoadedConfig& loaded, const std::string& path);

// True for the backends in which Dynamo's workers register.
[[nodiscard]] bool is_dynamo_discovery(DiscoveryBackend backend);

// One line for each default in effect that differs from Dynamo's. Empty outside a Dynamo deployment.
[[nodiscard]] std::vector<std::string> differing_defaults(const LoadedConfig& loaded);

}  // namespace dynaplan::app
