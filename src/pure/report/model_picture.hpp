// The pass-time models of a planner for display: their samples with predictions, and a linear approximation
// for the role and for each engine.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/engine.hpp"
#include "core/role.hpp"
#include "model/regression.hpp"
#include "plan/planner.hpp"

namespace dynaplan::report {

struct ModelSample {
    std::array<std::int64_t, 2> x{};  // prompt tokens (decode engines: requests), and decode KV tokens
    double wall = 0.0;                // seconds
    std::optional<Seconds> predicted;
};

struct EngineFit {
    EngineKey engine;
    std::int64_t samples = 0;  // of its own
    model::Fit fit;
};

struct ModelPicture {
    Role role{};
    model::ModelKind kind{};  // says what the two features of samples and fits are
    std::vector<ModelSample> samples;
    model::Fit fleet;
    std::vector<EngineFit> engines;  // those whose own fit answers for them; engines_most at most
    std::int64_t engines_left_out = 0;

    static constexpr std::size_t engines_most = 64;
};

// One for each role of the mode that has samples.
std::vector<ModelPicture> picture_of(const plan::Planner&);

}  // namespace dynaplan::report
