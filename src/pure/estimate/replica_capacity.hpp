// What one replica carries within the targets, from the history of a fleet that others have scaled.
//
// The steps are ordered by the work of a replica, and the capacity is where its requests begin to be late. If
// they never were, it is the most that a replica has carried. Only targets that are looser than the delivered
// latencies lead beyond that.
#pragma once

#include <optional>
#include <span>

#include "wire/metrics/engine_history.hpp"

namespace dynaplan::estimate {

struct ReplicaCapacity {
    double per_prompt_token = 0.0;  // replica-seconds
    double per_output_token = 0.0;
    double usual_late = 0.0;  // the share of the requests that are late below the capacity
    double over_seen = 1.0;   // the capacity over the most that a replica has carried, if that is more
    bool speed_changed = false;

    // In replicas.
    [[nodiscard]] double load_of(const wire::EngineStep& step) const {
        return per_prompt_token * step.prompt_tokens + per_output_token * step.output_tokens;
    }
};

// Its engines had a queue, so the step does not show how many requests arrived.
[[nodiscard]] bool is_overloaded(const wire::EngineStep&);

// The latencies may grow by the factor `slack`. Empty if the engines did no work, or were late at any load.
[[nodiscard]] std::optional<ReplicaCapacity> capacity_of(std::span<const wire::EngineStep>,
                                                         double error_budget, double slack);

}  // namespace dynaplan::estimate
