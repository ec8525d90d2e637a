// `dynaplan serve`: loads and checks the configuration, then runs the planner.
#include <spdlog/spdlog.h>
#include <CLI/CLI.hpp>

#include <memory>
#include <string>

#include "app/cli/commands.hpp"
#include "app/cli/config_flags.hpp"
#include "app/serve/config_preflight.hpp"
#include "app/serve/deployment_review.hpp"
#include "app/serve/serve.hpp"
#include "app/watch/live_log.hpp"

namespace dynaplan::app {

namespace {

// Keeps the entries of `deployments` that can run, if there are any.
Refusals drop_invalid(LoadedDeployments& loaded, const ConfigRequest& request) {
    log_to_stderr(loaded.list.front().config.log);
    AcceptedDeployments accepted = review_deployments({request, {}, {}, {}, true}).accepted;
    if (accepted.list.empty()) return {};
    for (const auto& [name, cause] : accepted.refused)
        spdlog::error("configuration: refused {}: {}", name, cause);
    loaded.list = std::move(accepted.list);
    loaded.problems.clear();
    return accepted.refused;
}

int run_serve(const ConfigFlags& flags, bool skip_invalid) {
    tell_lines("warning: ", flags.warnings());
    const ConfigRequest request = flags.request(process_environment(), false);
    if (request.deployment)
        return tell_failure("--deployment",
                            "not supported by serve, which runs all deployments; remove the flag",
                            exit_code::usage);
    LoadedDeployments loaded = load_deployments(request);
    if (skip_invalid && loaded.ok() && !loaded.several())
        loaded.warnings.emplace_back(
            "--skip-invalid-deployments: has no effect without deployments in the configuration");
    const Refusals refused = skip_invalid && loaded.several() ? drop_invalid(loaded, request) : Refusals{};
    tell_lines("warning: ", loaded.warnings);
    tell_lines("", loaded.problems);
    if (!loaded.ok()) return exit_code::usage;
    log_to_stderr(loaded.list.front().config.log);
    const Preflight found = preflight(loaded, request.environment, PreflightMode::serve);
    for (const std::string& warning : found.warnings) spdlog::warn("{}", warning);
    for (const std::string& problem : found.problems) spdlog::error("{}", problem);
    return found.problems.empty() ? serve(loaded, request, refused) : found.serve_exit_code;
}

}  // namespace

void add_serve_command(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand("serve", "Run the planner and publish scaling decisions");
    const auto flags = std::make_shared<ConfigFlags>();
    flags->add_to(*command, true);
    const auto skip_invalid = std::make_shared<bool>(false);
    command->add_flag("--skip-invalid-deployments", *skip_invalid,
                      "Start the valid entries of deployments, and retry the others");
    command->footer(
        "The HTTP API at http.listen serves decisions (/v1/decisions/next), acknowledgements\n"
        "(/v1/decisions/ID/complete) and the current state (/v1/state).\n"
        "SIGTERM and SIGINT shut down gracefully. SIGHUP reloads the configuration.\n"
        "Examples:\n"
        "  dynaplan serve --config planner.yaml\n"
        "  dynaplan serve --config planner.yaml --set http.listen=127.0.0.1:0 --set policy.trigger=tick");
    command->callback([flags, skip_invalid, &exit_code] { exit_code = run_serve(*flags, *skip_invalid); });
}

}  // namespace dynaplan::app
