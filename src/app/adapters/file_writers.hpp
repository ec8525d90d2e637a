// Whether a program is in the middle of writing a file. Calls block, and may come from any thread.
#pragma once

#include <string>

namespace dynaplan::app {

// True from a write until the writer closes the file. Only writes on this machine are seen, and only those
// after the first call for the path. False if the kernel has no watch left.
[[nodiscard]] bool is_being_written(const std::string& path);

}  // namespace dynaplan::app
