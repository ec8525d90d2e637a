// The journal of `serve`, and the state that the last life left in it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "app/config/config_load.hpp"
#include "core/result.hpp"
#include "observe/journal/journal_folder.hpp"
#include "plan/planner.hpp"
#include "runtime/service.hpp"

namespace dynaplan::app {

struct RestoredPlanner {
    plan::Planner planner;
    TimePoint at{};                    // the last time that it has seen
    std::vector<std::string> remarks;  // for the log
    bool goes_on = false;              // state and settings are unchanged, so it needs no warm-up
};

// The state as the journal leaves it: the newest checkpoint and every event after it. Without a journal, or
// with one that cannot be used, a new planner. Under other settings, what was learned is carried over. The
// remarks say what happened.
RestoredPlanner restore_planner(const AppConfig&);

// Opens `options.folder`. Replicas on Kubernetes can share a volume: if another process writes to the folder,
// this one uses the first free subfolder `replica-N`.
Result<std::unique_ptr<observe::JournalFolder>> open_journal_folder(const AppConfig&,
                                                                    observe::JournalFolderOptions options);

// Null where the configuration wants none. `service` must live as long as the journal; `post` runs a task on
// the loop.
Result<std::unique_ptr<observe::JournalFolder>> open_journal(const LoadedConfig&, runtime::Service& service,
                                                             std::function<void(std::function<void()>)> post);

}  // namespace dynaplan::app
