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

// Lists the commands that were added since the last call under a title. It must end in "commands", which
// tools/packaging/command_help.py looks for.
void group_new_commands(CLI::App& program, const char* title);

void add_help_command(CLI::App& program, int& exit_code);

}  // namespace dynaplan::app
