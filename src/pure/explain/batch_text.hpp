// Batch work and its dispatchers, in words.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/stages.hpp"

namespace dynaplan::explain {

// What is wrong with it, and whether it will miss its deadline. Each sentence names it.
[[nodiscard]] std::vector<std::string> dispatcher_warnings(const DispatcherResult&);
// Those of the first few dispatchers that have any.
[[nodiscard]] std::vector<std::string> batch_warnings(const BatchResult&);
// What runs, and what is spare. Empty without a dispatcher.
[[nodiscard]] std::optional<std::string> batch_note(const BatchResult&);
// Whether the measured requests include some of a dispatcher.
[[nodiscard]] bool has_batch_requests(const BatchResult&);

}  // namespace dynaplan::explain
