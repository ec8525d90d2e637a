// What /metrics tells of single engines: queues under Dynamo's names, and how well the planner knows them.
//
// A thousand engines make thousands of series. The loop only copies plain numbers; the series are made of
// them beside it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/role.hpp"
#include "observe/exposition.hpp"
#include "plan/planner.hpp"

namespace dynaplan::app {

struct EngineValues {
    Role role{};
    std::string worker_id;
    std::int64_t dp_rank = 0;
    std::int64_t queued_prefill_tokens = 0;
    std::int64_t queued_kv_tokens = 0;
    std::int64_t running_kv_tokens = 0;
    std::int64_t samples = 0;                // of its own model
    std::optional<double> pass_time_factor;  // what its passes took over what that expects
    bool trusted = true;
};

// Beyond so many of a role the planner's own API tells of them.
inline constexpr std::size_t engines_shown = 2000;

std::vector<EngineValues> engine_values(const plan::Planner&);
void add_engine_metrics(observe::Exposition&, const std::vector<EngineValues>&);

}  // namespace dynaplan::app
