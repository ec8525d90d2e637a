#include "app/cli/usage_error.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <array>
#include <optional>
#include <sstream>
#include <vector>

#include "core/edit_distance.hpp"

namespace dynaplan::app {

namespace {

// Keeps the closest candidate; the first one wins a tie.
class NameSuggestion {
public:
    explicit NameSuggestion(const std::string& typed)
        : typed_{CLI::detail::to_lower(typed.substr(0, length_max))} {}

    void consider(const std::string& name, const std::string& shown) {
        const std::size_t distance = edit_distance(typed_, name);
        const bool abbreviation = typed_.size() >= 3 && name.starts_with(typed_);
        const bool typo = distance <= std::clamp<std::size_t>(typed_.size() / 3, 1, 3);
        if ((!typo && !abbreviation) || distance >= distance_) return;
        distance_ = distance;
        text_ = "; did you mean '" + shown + "'?";
    }

    [[nodiscard]] const std::string& text() const { return text_; }

private:
    static constexpr std::size_t length_max = 100;
    std::string typed_;
    std::string text_;
    std::size_t distance_ = std::string::npos;
};

// Names that other tools use for a command.
struct CommandSynonym {
    std::string_view parent;
    const char* name;
    const char* command;
};
constexpr std::array<CommandSynonym, 7> command_synonyms{{
    {"dynaplan", "explain", "control --explain"},
    {"dynaplan", "validate", "config check"},
    {"config", "validate", "check"},
    {"decisions", "ack", "complete"},
    {"decisions", "acknowledge", "complete"},
    {"decisions", "status", "show"},
}};

bool is_config_file_name(const std::string& word) {
    return word.ends_with(".yaml") || word.ends_with(".yml") || word.ends_with(".json");
}

std::string with_usage_hint(const CLI::App& command, const std::string& problem) {
    return fmt::format("{0}: {1}\nRun '{0} --help' for usage.\n", command_path(command), problem);
}

std::string unknown_option_message(const CLI::App& command, const std::string& argument) {
    const std::string flag = argument.substr(0, argument.find('='));  // the value may be a secret
    NameSuggestion suggestion{flag.substr(std::min(flag.find_first_not_of('-'), flag.size()))};
    for (const CLI::App* owner = &command; owner != nullptr; owner = owner->get_parent()) {
        const std::string prefix = owner == &command ? "--" : command_path(*owner) + " --";
        for (const CLI::Option* option : owner->get_options()) {
            for (const std::string& name : option->get_lnames()) suggestion.consider(name, prefix + name);
        }
    }
    return with_usage_hint(command, "unknown option '" + flag + "'" + suggestion.text());
}

// Describes the first argument that the command did not recognize.
std::optional<std::string> leftover_message(const CLI::App& command) {
    bool options_ended = false;
    for (const std::string& word : command.remaining()) {
        if (word == "--") {
            options_ended = true;
            continue;
        }
        if (!options_ended && word.size() > 1 && word.front() == '-')
            return unknown_option_message(command, word);
        if (command.get_require_subcommand_min() > command.get_subcommands().size())
            return unknown_command_message(command, word);
        const bool config = is_config_file_name(word) && command.get_option_no_throw("--config") != nullptr;
        return with_usage_hint(command, "unexpected argument '" + word + "'" +
                                            (config ? "; did you mean '--config " + word + "'?" : ""));
    }
    return std::nullopt;
}

// CLI11 prints "--x: Value 0 not in range 1.000000 to 5.000000", with 309 digits for an open range.
// Newer versions print the range as "[1 - 5]". Other messages are returned unchanged.
std::string with_readable_range(const CLI::App& command, const std::string& message) {
    constexpr std::string_view before_value = ": Value ";
    constexpr std::string_view before_range = " not in range ";
    const auto name_end = message.find(before_value);
    const auto value_end = message.rfind(before_range);
    if (name_end == std::string::npos || value_end == std::string::npos) return message;
    const std::string name = message.substr(0, name_end);
    const CLI::Option* option = command.get_option_no_throw(name);
    std::istringstream range{message.substr(value_end + before_range.size())};
    if (range.peek() == '[') range.ignore();
    double low = 0.0;
    double high = 0.0;
    std::string to;
    if (option == nullptr || !(range >> low >> to >> high)) return message;
    const std::string type = option->get_type_name();
    std::string expected =
        fmt::format("{} from {} to {}",
                    type.find("INT in [") == std::string::npos ? "a number" : "an integer", low, high);
    if (type.ends_with(":POSITIVE")) expected = "a positive number";
    if (type.ends_with(":NONNEGATIVE")) expected = "a non-negative number";
    const auto value_begin = name_end + before_value.size();
    return fmt::format("{}: invalid value '{}': must be {}", name,
                       message.substr(value_begin, value_end - value_begin), expected);
}

}  // namespace

std::string command_path(const CLI::App& command) {
    std::string path = command.get_name();
    for (const CLI::App* parent = command.get_parent(); parent != nullptr; parent = parent->get_parent())
        path.insert(0, parent->get_name() + ' ');
    return path;
}

std::string unknown_command_message(const CLI::App& parent, const std::string& name) {
    NameSuggestion suggestion{name};
    const auto commands = parent.get_subcommands({});
    for (const CLI::App* command : commands) suggestion.consider(command->get_name(), command->get_name());
    for (const CLI::App* command : commands) {
        for (const CLI::App* nested : command->get_subcommands({}))
            suggestion.consider(nested->get_name(), command->get_name() + ' ' + nested->get_name());
    }
    for (const CommandSynonym& synonym : command_synonyms) {
        if (synonym.parent == parent.get_name()) suggestion.consider(synonym.name, synonym.command);
    }
    if (parent.get_parent() == nullptr && is_config_file_name(name))
        suggestion.consider(CLI::detail::to_lower(name), "serve --config " + name);
    if (parent.get_version_ptr() != nullptr) suggestion.consider("version", "--version");
    return with_usage_hint(parent, "unknown command '" + name + "'" + suggestion.text());
}

std::string usage_error_message(const CLI::App* program, const CLI::Error& error) {
    // A mistyped name comes first, because it often causes the error that CLI11 reports.
    const CLI::App* command = program;
    for (;; command = command->get_subcommands().front()) {
        if (const auto message = leftover_message(*command)) return *message;
        if (command->get_subcommands().empty()) break;
    }
    if (command->get_require_subcommand_min() > 0)
        return program->help() + '\n' + command_path(*command) + ": a subcommand is required\n";
    return with_usage_hint(*command, with_readable_range(*command, error.what()));
}

}  // namespace dynaplan::app
