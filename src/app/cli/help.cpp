#include "app/cli/help.hpp"

#include <sys/auxv.h>
#include <CLI/CLI.hpp>

#include <bit>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <sstream>
#include <vector>

#include "app/cli/commands.hpp"
#include "app/cli/usage_error.hpp"

namespace dynaplan::app {

namespace {

// Relative to the executable, so an installation can be moved.
std::string manual_location() {
    std::error_code error;
    const auto* executable = std::bit_cast<const char*>(::getauxval(AT_EXECFN));  // works without /proc
    const std::filesystem::path bin =
        std::filesystem::canonical(executable != nullptr ? executable : "", error).parent_path();
    const auto is_manual = [&error](const std::filesystem::path& docs) {
        return std::filesystem::exists(docs / "reference/cli.md", error);
    };
    const std::filesystem::path installed = bin.parent_path() / "share/doc/dynaplan/docs";
    if (is_manual(installed)) return installed.string();
    for (std::filesystem::path dir = bin; dir.has_relative_path(); dir = dir.parent_path()) {
        if (is_manual(dir / "docs")) return (dir / "docs").string();
    }
    return "not installed; see docs/ in the source tree";
}

// A name and its description, wrapped in a second column.
std::string help_entry(const std::string& name, const std::string& description) {
    constexpr std::size_t text_column = 28;
    constexpr std::size_t line_width = 100;
    std::string out;
    std::string line = "  " + name + " ";
    bool first = true;
    std::istringstream words{description};
    for (std::string word; words >> word; first = false) {
        if (first ? line.size() >= text_column : line.size() + word.size() > line_width) {
            line.back() = '\n';
            out += line;
            line.clear();
        }
        if (line.size() < text_column) line.resize(text_column, ' ');
        line += word + ' ';
    }
    line.back() = '\n';
    return out + line;
}

// CLI11 appends each validator to the type name: "FLOAT:FLOAT in [0 - 1]", "TEXT:{a,b}". Only a list of
// choices is kept. The type name itself may contain colons.
std::string help_placeholder(const CLI::Option& option) {
    std::string name = option.get_type_name();
    if (const auto choices = name.find(":{"); choices != std::string::npos) return name.substr(choices + 1);
    if (const auto range = name.find(" in ["); range != std::string::npos)
        name = name.substr(0, name.rfind(':', range));
    for (const char* sign : {":NONNEGATIVE", ":POSITIVE"}) name = name.substr(0, name.find(sign));
    if (name == "INT" || name == "UINT") return "N";
    return name == "FLOAT" ? "NUMBER" : name;
}

class HelpFormatter : public CLI::Formatter {
public:
    std::string make_help(const CLI::App* command, std::string name, CLI::AppFormatMode mode) const override {
        std::string out = make_description(command) + make_usage(command, name) + make_positionals(command);
        for (const std::string& title : command->get_groups()) {
            if (!title.empty() && title != help_group_advanced && title != help_group_legacy)
                out += section(*command, title);
        }
        if (mode == CLI::AppFormatMode::All)
            out += section(*command, help_group_advanced) + section(*command, help_group_legacy);
        out += make_subcommands(command, CLI::AppFormatMode::Normal);
        if (!command->get_footer().empty()) out += '\n' + command->get_footer() + '\n';
        if (command->get_parent() == nullptr) out += "Manual: " + manual_location() + '\n';
        return out;
    }

    std::string make_subcommand(const CLI::App* command) const override {
        return help_entry(command->get_name(), command->get_description());
    }

    std::string make_option(const CLI::Option* option, bool positional) const override {
        std::string name = make_option_name(option, positional);
        std::string text = option->get_description();
        if (!positional && option->get_items_expected_max() > 0) {
            name += ' ' + help_placeholder(*option);
            if (option->get_required()) text += " (required)";
            if (!option->get_default_str().empty()) text += " (default: " + option->get_default_str() + ')';
        }
        if (!option->get_envname().empty()) text += " (env: " + option->get_envname() + ')';
        for (const CLI::Option* other : option->get_needs()) text += " (requires " + other->get_name() + ')';
        return help_entry(name, text);
    }

private:
    [[nodiscard]] std::string section(const CLI::App& command, const std::string& title) const {
        const auto options = command.get_options(
            [&title](const CLI::Option* o) { return o->nonpositional() && o->get_group() == title; });
        return options.empty() ? std::string{} : make_group(title, false, options);
    }
};

int print_command_help(const CLI::App& program, const std::vector<std::string>& names) {
    const CLI::App* command = &program;
    for (const std::string& name : names) {
        const auto found =
            command->get_subcommands([&name](const CLI::App* c) { return c->check_name(name); });
        if (found.empty()) {
            std::fputs(unknown_command_message(*command, name).c_str(), stderr);
            return exit_code::usage;
        }
        command = found.front();
    }
    // App::help() would describe the parsed command, which is `help`.
    const std::string text =
        HelpFormatter{}.make_help(command, command_path(*command), CLI::AppFormatMode::Normal);
    std::fputs(text.c_str(), stdout);
    return 0;
}

}  // namespace

void set_up_help(CLI::App& program) {
    program.formatter(std::make_shared<HelpFormatter>());
    program.set_help_flag("-h,--help", "Show the common options");
    program.set_help_all_flag("--help-all", "Show all options, including advanced and legacy ones");
}

void group_new_commands(CLI::App& program, const char* title) {
    // A new command has the group of its parent.
    const auto is_new = [&program](CLI::App* command) { return command->get_group() == program.get_group(); };
    for (CLI::App* command : program.get_subcommands(is_new)) command->group(title);
}

void add_help_command(CLI::App& program, int& exit_code) {
    CLI::App* help = program.add_subcommand("help", "Show help for a command");
    const auto names = std::make_shared<std::vector<std::string>>();
    help->add_option("COMMAND", *names, "Command, optionally followed by a subcommand");
    help->footer("Examples:\n  dynaplan help serve\n  dynaplan help decisions watch");
    help->callback([&program, names, &exit_code] { exit_code = print_command_help(program, *names); });
}

}  // namespace dynaplan::app
