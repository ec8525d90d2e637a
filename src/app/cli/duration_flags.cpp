#include "app/cli/duration_flags.hpp"

#include <array>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "core/duration.hpp"

namespace dynaplan::app {

namespace {

struct DurationFlag {
    const char* name;
    std::string_view unit;  // of a bare number
};
constexpr auto duration_flags = std::to_array<DurationFlag>({
    {"--deadline", "s"},
    {"--exec-timeout", "s"},
    {"--if-startup-time", "s"},
    {"--interval", "s"},
    {"--itl", "ms"},
    {"--minutes", "m"},
    {"--progress-interval", "s"},
    {"--row-seconds", "s"},
    {"--scrape-interval", "s"},
    {"--seconds", "s"},
    {"--startup", "s"},
    {"--startup-time", "s"},
    {"--timeout", "s"},
    {"--ttft", "ms"},
    {"--ttft-overhead", "ms"},
    {"--wait", "s"},
});

CLI::Validator converter_to(std::string_view unit) {
    const auto convert = [unit](std::string& text) {
        const auto value = in_field_unit({.type = FieldType::number, .unit = unit}, text);
        if (!value) return value.error().message;
        if (const auto* number = std::get_if<double>(&*value)) text = fmt::format("{}", *number);
        return std::string{};
    };
    return {convert, ""};
}

}  // namespace

void accept_duration_units(CLI::App& app) {
    for (std::vector<CLI::App*> commands{&app}; !commands.empty();) {
        CLI::App* command = commands.back();
        commands.pop_back();
        for (CLI::App* inner : command->get_subcommands([](CLI::App*) { return true; }))
            commands.push_back(inner);
        const bool loads_config = command->get_option_no_throw("--set") != nullptr;
        for (const DurationFlag& flag : duration_flags) {
            // The loader converts its own fields, and needs to see whether they had a unit.
            if (loads_config && find_field(std::string_view{flag.name}.substr(2)) != nullptr) continue;
            if (CLI::Option* option = command->get_option_no_throw(flag.name))
                option->transform(converter_to(flag.unit));
        }
    }
}

}  // namespace dynaplan::app
