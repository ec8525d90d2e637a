// Writes the tables of docs/reference/configuration.md from the rows of the configuration.
#pragma once

#include <string>

namespace dynaplan::app {

// Markdown tables, one per section. Ends with a newline.
std::string config_reference();

}  // namespace dynaplan::app
