// Reads the pause annotations of an object.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "wire/kube/pause_marks.hpp"

namespace dynaplan::wire {

// Those of the names that resemble the annotation's. A typing error must not leave an operator believing that
// scaling has stopped.
std::vector<std::string> misspelt_pause_names(std::vector<std::string> names);

// Whether a field manager of this name is that of `kubectl rollout undo`.
bool is_rollback_manager(std::string_view name);

// `text` is the JSON of a whole workload or graph, with its metadata.managedFields.
PauseMarks read_pause_marks(std::string_view text);

}  // namespace dynaplan::wire
