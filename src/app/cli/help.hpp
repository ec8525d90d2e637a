// Help for every command: --help, --help-all and `dynaplan help`.
#pragma once

namespace CLI {
class App;
}

namespace dynaplan::app {

// Option groups that only --help-all shows.
inline constexpr const char* help_group_advanced = "Advanced options";
inline constexpr const char* help_group_legacy = "Legacy flags";

// Call before adding commands, which inherit the help flags and the layout.
void set_up_help(CLI::App& program);

void add_help_command(CLI::App& program, int& exit_code);

}  // namespace dynaplan::app
