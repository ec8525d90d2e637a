// Reads FPM traces and learns the pass times of simulated engines from them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "sim/recorded_passes.hpp"

namespace dynaplan::app {

struct RecordedEngine {
    std::shared_ptr<const sim::RecordedPasses> passes;
    std::string name;                   // the sources
    std::vector<std::string> notes;     // what the recording covers
    std::vector<std::string> warnings;  // damage and skipped lines
};

// Each source is a file, a folder or a glob. Fails if one cannot be read or has no FPM, or if together they
// lack a kind of pass that the mode needs.
Result<RecordedEngine> read_recorded_engine(const std::vector<std::string>& sources, Mode mode);

}  // namespace dynaplan::app
