// Reads the warm-up trace that an HTTP client names. The client is not trusted: the file must be inside
// runtime_warmup_trace_dir, its size is bounded, and errors reveal nothing about files elsewhere.
//
// Blocks on the disk, so call it off the loop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/config.hpp"
#include "core/result.hpp"
#include "core/traffic.hpp"

namespace dynaplan::app {

// `path` is absolute, or relative to `folder`. `config` is the configuration that the windows will warm.
Result<std::vector<Traffic>> read_runtime_trace(const std::optional<std::string>& folder,
                                                const std::string& path, const PlannerConfig& config);

}  // namespace dynaplan::app
