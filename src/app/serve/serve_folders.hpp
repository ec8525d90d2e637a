// Lets `serve` start in a working folder that it cannot write, as in a pod without a volume.
#pragma once

#include <string>

#include "app/config/config_load.hpp"

namespace dynaplan::app {

// Turns off the decisions file, the journal and the reports if their default folders cannot be written, and
// logs the remedy. Changes nothing for a configured folder, or if a scheduler depends on the ids in the file.
void drop_unwritable_defaults(LoadedConfig&);
// Whether that would keep a journal in this folder. It blocks.
[[nodiscard]] bool takes_journal(const std::string& folder);

}  // namespace dynaplan::app
