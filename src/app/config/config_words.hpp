// Words of a configuration inside messages about it.
#pragma once

#include <string>
#include <string_view>

#include "core/printable.hpp"

namespace dynaplan::app {

// As much of a word from a configuration as a message shows.
inline std::string excerpt(std::string_view text) { return printable(text, 80); }

}  // namespace dynaplan::app
