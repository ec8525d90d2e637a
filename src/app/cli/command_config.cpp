#include "app/cli/command_config.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>

#include "app/cli/commands.hpp"
#include "app/cli/config_flags.hpp"
#include "app/config/config_deployments.hpp"
#include "app/config/config_describe.hpp"

namespace dynaplan::app {
namespace {

void print_lines(const std::vector<std::string>& lines, std::string_view kind, std::string& to) {
    for (const std::string& line : lines) to += std::string{kind} + line + "\n";
}

// Problems stand bare, one a line, so that editors find file and line at its beginning.
template <class Loaded>
bool refused(const Loaded& loaded, Printed& printed) {
    print_lines(loaded.warnings, "warning: ", printed.err);
    print_lines(loaded.problems, "", printed.err);
    return !loaded.ok();
}

// What CLI11 fills; shared with the callbacks, which outlive this function.
struct Arguments {
    ConfigFlags flags;
    std::optional<std::string> file;
    bool json = false;
    bool strict = false;
};

ConfigRequest request_of(const Arguments& a) {
    ConfigRequest request = a.flags.request(process_environment(), false);
    if (a.file) request.config = a.file;
    return request;
}

void add_file(CLI::App& app, Arguments& a) {
    app.add_option("FILE", a.file, "Configuration: a YAML or JSON file, or inline JSON");
    a.flags.add_to(app, true);
}

}  // namespace

int run_config_check(const ConfigRequest& request, Printed& printed, PreflightFunction run_preflight,
                     PreflightMode mode) {
    const LoadedDeployments loaded = load_deployments(request);
    if (refused(loaded, printed)) return exit_code::usage;
    const Preflight found =
        run_preflight != nullptr ? run_preflight(loaded, request.environment, mode) : Preflight{};
    print_lines(found.warnings, "warning: ", printed.err);
    print_lines(found.deferred, "warning: serve would not start here: ", printed.err);
    print_lines(found.problems, "", printed.err);
    if (!found.problems.empty()) return exit_code::usage;
    const bool is_inline = request.config && request.config->find_first_of("{[") == 0;
    printed.out += (request.config && !is_inline ? *request.config : "configuration") + ": valid\n";
    return exit_code::done;
}

int run_config_show(const ConfigRequest& request, bool json, Printed& printed) {
    const LoadedConfig loaded = load_config(request);
    if (refused(loaded, printed)) return exit_code::usage;
    printed.out += json ? show_config_json(loaded) : show_config(loaded);
    return exit_code::done;
}

void add_config_command(CLI::App& app, int& exit_code, PreflightFunction run_preflight) {
    CLI::App* config = app.add_subcommand("config", "Validate or print the configuration");
    config->require_subcommand(1);
    config->footer(
        "Examples:\n"
        "  dynaplan config check planner.yaml\n"
        "  dynaplan config show planner.yaml --set policy.trigger=tick\n"
        "  dynaplan config schema > planner.schema.json");

    const auto run = [&exit_code](const Arguments& a, auto command) {
        Printed printed;
        print_lines(a.flags.warnings(), "warning: ", printed.err);
        exit_code = command(printed);
        std::fwrite(printed.out.data(), 1, printed.out.size(), stdout);
        std::fwrite(printed.err.data(), 1, printed.err.size(), stderr);
    };

    CLI::App* check = config->add_subcommand("check", "Validate a configuration and list all errors");
    const auto check_arguments = std::make_shared<Arguments>();
    add_file(*check, *check_arguments);
    check->add_flag("--strict", check_arguments->strict,
                    "Also fail if this host lacks variables, credentials or files that serve requires");
    check->callback([=] {
        if (!check_arguments->file && !check_arguments->flags.has_config()) throw CLI::RequiredError("FILE");
        run(*check_arguments, [&](Printed& p) {
            return run_config_check(request_of(*check_arguments), p, run_preflight,
                                    check_arguments->strict ? PreflightMode::strict : PreflightMode::check);
        });
    });

    CLI::App* show =
        config->add_subcommand("show", "Print the effective configuration and the source of each value");
    const auto show_arguments = std::make_shared<Arguments>();
    add_file(*show, *show_arguments);
    show->add_flag("--json", show_arguments->json, "Print JSON");
    show->callback([=] {
        run(*show_arguments, [&](Printed& p) {
            return run_config_show(request_of(*show_arguments), show_arguments->json, p);
        });
    });

    CLI::App* schema = config->add_subcommand("schema", "Print the JSON Schema of the configuration");
    schema->callback([] { print_output(config_schema()); });
}

}  // namespace dynaplan::app
