// The result of a comparison for people.
#pragma once

#include <string>

namespace dynaplan::app {

// `summary` is the result of summary_json().
std::string summary_text(const std::string& summary);

}  // namespace dynaplan::app
