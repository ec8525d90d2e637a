// The limit on the engines of one planner. Whoever feeds it events from outside applies the limit. The
// planner itself does not, so that every journal replays as it was written.
#pragma once

#include <cstddef>
#include <string_view>
#include <variant>

#include "plan/planner.hpp"

namespace dynaplan::plan {

// Each engine has a model of its own, and each tick visits them all.
inline constexpr std::size_t max_engines = 16'384;
inline constexpr std::string_view engine_limit_cause = "too_many_engines";

// Whether the event would add an engine beyond the limit.
[[nodiscard]] inline bool exceeds_engine_limit(const Planner& planner, const Event& event) {
    const Tracker& engines = planner.engines();
    if (engines.known(Role::prefill) + engines.known(Role::decode) < max_engines) return false;
    const auto is_new = [&](Role role, const Fpm& fpm) {
        return has_role(planner.config().mode, role) && !engines.knows(role, fpm);
    };
    if (const auto* arrived = std::get_if<FpmArrived>(&event.body))
        return is_new(arrived->role, arrived->fpm);
    const auto* joined = std::get_if<EngineJoined>(&event.body);
    if (joined == nullptr) return false;
    Fpm named;
    named.worker_id = joined->engine.worker_id;
    named.dp_rank = joined->engine.dp_rank;
    return is_new(joined->role, named);
}

// The cause under which a refused event is counted.
[[nodiscard]] inline std::string_view refusal_cause(const Planner& planner, const Event& event,
                                                    std::string_view otherwise) {
    return exceeds_engine_limit(planner, event) ? engine_limit_cause : otherwise;
}

}  // namespace dynaplan::plan
