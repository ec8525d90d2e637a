// What the last tick learned from the engines' work, for the log and the API.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/effect.hpp"
#include "core/role_name.hpp"
#include "explain/model_conditions.hpp"
#include "plan/planner.hpp"
#include "runtime/news_line.hpp"

namespace dynaplan::runtime {

// Mean tokens of a request. They stand in for those of a traffic source.
struct EngineLengths {
    std::optional<double> isl;
    std::optional<double> osl;
};
[[nodiscard]] EngineLengths engine_lengths(const std::optional<DiagnosticsReport>&);

// The engines of a role that still report, but run no pass for their waiting requests.
[[nodiscard]] std::vector<explain::StuckEngine> stuck_engines(const plan::Planner&, Role, TimePoint now);

// Warns once of each batch limit that the engines contradict.
class WrongLimitLog {
public:
    void update(RoleName, const CapacityResult&, std::vector<NewsLine>& lines);

private:
    std::set<std::string> logged_;  // settings with their values
};

}  // namespace dynaplan::runtime
