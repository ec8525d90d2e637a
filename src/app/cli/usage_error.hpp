// Messages for an invalid command line, with suggestions for mistyped names.
#pragma once

#include <string>

namespace CLI {
class App;
class Error;
}  // namespace CLI

namespace dynaplan::app {

// For example "dynaplan decisions watch".
std::string command_path(const CLI::App& command);

std::string unknown_command_message(const CLI::App& parent, const std::string& name);

// For CLI::App::failure_message. Returns the list of commands if none was given.
std::string usage_error_message(const CLI::App* program, const CLI::Error& error);

}  // namespace dynaplan::app
