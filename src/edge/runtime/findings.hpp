// Problems that an operator can act on, as sentences. The log, /v1/explain and the dashboard share them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runtime/api/state_json.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

// Set if even an idle replica missed the TTFT target (prefill) or the ITL target (decode) at the last tick.
[[nodiscard]] std::optional<std::string> unreachable_target(const Service&, Role phase);
// A role's unreachable targets, its hot and slow engines, and the symptoms that scaling does not cure.
[[nodiscard]] std::vector<std::string> findings_of(const Service&, Role);
// Current errors of scrapes or discovery, the traffic source and the decision store.
[[nodiscard]] std::vector<std::string> warnings_of(const Service&, const Surroundings&);

}  // namespace dynaplan::runtime
