// The engines of a role side by side: how long their passes take, and how much they can serve.
//
// It knows a pass-time model only by its answers, and checks those against the passes that the engine ran.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "report/role_survey.hpp"

namespace dynaplan::report {

struct Figure {
    double value = 0.0;
    bool measured = false;  // false: an estimate that no passes of this size confirm
};

struct PassPoint {
    double batch = 0.0;
    double seconds = 0.0;
};

// The passes that all engines are compared at. A batch counts decode requests, or prompt tokens.
struct PassScale {
    Role phase{};
    std::vector<double> batches;  // ascending; empty until an engine has run such passes
    double usual_batch = 0.0;     // one of them
    model::PassShape per_unit;    // what each request or token adds to a pass,
    model::PassShape beside;      // and what runs with any batch

    [[nodiscard]] model::PassShape shape(double batch) const;
};

// Of one engine on one scale.
struct PassTimes {
    std::optional<std::int64_t> largest_batch;
    std::vector<std::optional<Figure>> seconds;  // at each batch of the scale
    std::vector<PassPoint> passes;               // for a chart, like the next
    std::vector<PassPoint> curve;
    std::vector<PassPoint> fastest;  // the range around the curve of decode passes
    std::vector<PassPoint> slowest;
};

struct ComparedEngine {
    EngineKey key;
    std::optional<std::string> pool;
    bool silent = false;
    std::vector<PassTimes> times;  // for each scale
    std::optional<Figure> speed;   // the median engine's pass time over its own
    std::optional<Figure> capacity_rps;
    std::optional<std::array<double, 2>> capacity_range;  // its least and most
    std::optional<Bottleneck> bottleneck;
};

struct EngineComparison {
    bool averaged = false;                // passes are the means between two scrapes
    std::vector<PassScale> scales;        // aggregated engines have two; speeds are compared on the first
    std::vector<ComparedEngine> engines;  // the slowest first, and those of unknown speed last
};

inline constexpr std::size_t most_charted_engines = 8;

// With `charts`, some engines from the slowest to the fastest also get their passes and curves.
[[nodiscard]] EngineComparison compare_engines(const RoleSurvey&, bool charts);

}  // namespace dynaplan::report
