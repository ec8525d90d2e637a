// Reads the ledgers that belong to a journal's directory, without a running planner.
#pragma once

#include <optional>
#include <string>

#include "core/result.hpp"
#include "usage/summary_json.hpp"

namespace dynaplan::app {

// The answer of /v1/usage. `journal_dir` is that of one deployment, or holds those of several, which then
// include the removed ones. Fails if it has no ledger, or none of `deployment`.
[[nodiscard]] Result<std::string> stored_usage(const std::string& journal_dir,
                                               const std::optional<std::string>& deployment,
                                               const usage::Period&);

}  // namespace dynaplan::app
