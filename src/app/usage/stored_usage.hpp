// Reads the ledgers that belong to a journal's directory, without a running planner.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "app/usage/history_json.hpp"
#include "core/result.hpp"
#include "estimate/summary_json.hpp"

namespace dynaplan::app {

// The answer of /v1/usage. `journal_dir` is that of one deployment, or holds those of several, which then
// include the removed ones. Fails if it has no ledger, or none of `deployment`.
[[nodiscard]] Result<std::string> stored_usage(const std::string& journal_dir,
                                               const std::optional<std::string>& deployment,
                                               const estimate::Period&);
// Adds the deployments that are not `running`, if `journal_dir` has data of theirs in the period.
void add_stopped_deployments(estimate::UsageJson&, const std::string& journal_dir,
                             const std::set<std::string>& running, const estimate::Period&);
// The answer of /v1/history. Also fails if there are several deployments, and none is named.
[[nodiscard]] Result<std::string> stored_history(const std::string& journal_dir,
                                                 const std::optional<std::string>& deployment,
                                                 const HistoryQuery&);

}  // namespace dynaplan::app
