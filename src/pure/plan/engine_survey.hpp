// What a policy has learned about one engine. It is made on request, and no decision reads it.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include "core/stages.hpp"
#include "model/pass_curve.hpp"

namespace dynaplan::plan {

// What the engine serves within the targets, at the recent request lengths.
struct EngineCapacity {
    double rps = 0.0;  // 0 if it misses a target even when idle
    Bottleneck bottleneck = Bottleneck::compute;
    double batch = 0.0;  // decode requests at that rate
    double least = 1.0;  // the ends of its range, as factors on `rps`
    double most = 1.0;
};

struct EngineSurvey {
    std::vector<model::PassSample> passes;  // a sample of those that the engine ran
    bool averaged = false;                  // each is the mean pass between two scrapes
    // Asks a copy of the engine's own model. Empty if that knows no such passes.
    std::function<std::optional<Seconds>(const model::PassShape&)> pass_time = [](const model::PassShape&) {
        return std::nullopt;
    };
    // The same for passes with decodes, in seconds and with their range.
    std::function<std::optional<model::TimeRange<double>>(const model::PassShape&)> pass_range =
        [](const model::PassShape&) { return std::nullopt; };
    std::optional<std::size_t> pool;  // its position in the configuration
    std::optional<EngineCapacity> capacity;
};

}  // namespace dynaplan::plan
