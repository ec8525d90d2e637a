// Turns the counters of a history into the passes that the planner's model learns from.
#pragma once

#include <optional>
#include <vector>

#include "engines/engine_history.hpp"
#include "plan/pipeline/measure/cost.hpp"

namespace dynaplan::estimate {

// What a role did in one second of a step, as sums over its engines.
struct StepWork {
    double engines = 0.0;
    plan::pipeline::Work work{};  // without the passes and their time
    model::PassSample pass{};     // that a request met on average; of 0 seconds if that is unknown
    double waiting = 0.0;
    double kv_share = 0.0;
    bool is_steady = false;  // no queue, and the same replicas before and after it

    [[nodiscard]] double weight() const { return work.decodes > 0.0 ? work.decodes : work.requests; }
    // Roughly proportional to its load, without any model.
    [[nodiscard]] double tokens() const;
};

[[nodiscard]] std::vector<StepWork> work_of(const engines::RoleHistory&, plan::EngineKind);

struct FittedPasses {
    model::PassModel model;
    // Under a steady load, or on a floor of the pass time, the fixed cost cannot be told from the work.
    bool shows_growth = false;
};

// Fitted to steps of about the same load and mix. Single steps would bend the fit, because the noise of their
// pass time is in their batch size too.
[[nodiscard]] FittedPasses fit_passes(const std::vector<StepWork>&, std::optional<double> usual_ttft_s);

// The limits that the history shows, and usual values for the others.
[[nodiscard]] plan::pipeline::EngineLimits limits_of(const std::vector<StepWork>&);

}  // namespace dynaplan::estimate
