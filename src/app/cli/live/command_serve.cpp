#include "app/cli/live/command_serve.hpp"

#include <spdlog/spdlog.h>
#include <CLI/CLI.hpp>

#include <cstdio>
#include <memory>
#include <string>

#include "app/cli/config_flags.hpp"
#include "app/serve/config_preflight.hpp"
#include "app/serve/serve.hpp"
#include "app/watch/live_log.hpp"

namespace dynaplan::app {

namespace {

int run_serve(const ConfigFlags& flags) {
    for (const std::string& warning : flags.warnings())
        std::fprintf(stderr, "warning: %s\n", warning.c_str());
    const ConfigRequest request = flags.request(process_environment(), false);
    constexpr int wrong_usage = 2;
    if (request.deployment) {
        std::fprintf(stderr,
                     "--deployment: not supported by serve, which runs all deployments; remove the flag\n");
        return wrong_usage;
    }
    const LoadedDeployments loaded = load_deployments(request);
    for (const std::string& warning : loaded.warnings) std::fprintf(stderr, "warning: %s\n", warning.c_str());
    for (const std::string& problem : loaded.problems) std::fprintf(stderr, "%s\n", problem.c_str());
    if (!loaded.ok()) return wrong_usage;
    log_to_stderr(loaded.list.front().config.log);
    const Preflight found = preflight(loaded, request.environment, PreflightMode::serve);
    for (const std::string& warning : found.warnings) spdlog::warn("{}", warning);
    for (const std::string& problem : found.problems) spdlog::error("{}", problem);
    return found.problems.empty() ? serve(loaded, request) : found.serve_exit_code;
}

}  // namespace

void add_serve_command(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand("serve", "Run the planner and publish scaling decisions");
    const auto flags = std::make_shared<ConfigFlags>();
    flags->add_to(*command, true);
    command->footer(
        "The HTTP API at http.listen serves decisions (/v1/decisions/next), acknowledgements\n"
        "(/v1/decisions/ID/complete) and the current state (/v1/state).\n"
        "SIGTERM and SIGINT shut down gracefully. SIGHUP reloads the configuration.\n"
        "Examples:\n"
        "  dynaplan serve --config planner.yaml\n"
        "  dynaplan serve --config planner.yaml --set http.listen=127.0.0.1:0 --set policy.trigger=tick");
    command->callback([flags, &exit_code] { exit_code = run_serve(*flags); });
}

}  // namespace dynaplan::app
