// A recording of `serve` as the source of a simulation: its journal's events, read once.
#pragma once

#include <string>

#include "core/result.hpp"
#include "trial/recording.hpp"

namespace dynaplan::app {

struct ReadRecording {
    std::string source;
    trial::Recording learnt;
    std::string config_json;         // that the run began with
    Mode mode = Mode::disagg;        // of that configuration
    std::optional<TimePoint> start;  // Unix time
};

// `source`: a journal's folder, a segment, or a glob. An error: something cannot be read, or damage in the
// middle.
Result<ReadRecording> read_recording(const std::string& source);

}  // namespace dynaplan::app
