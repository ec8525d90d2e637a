// `dynaplan pause` and `dynaplan resume`.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <thread>

#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/planner_client.hpp"
#include "app/cli/operate/text_table.hpp"
#include "core/printable.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::app {

namespace {

struct PauseOptions {
    ModelOptions target;
    std::optional<std::int64_t> replicas;
    std::optional<std::int64_t> prefill_replicas;
    std::optional<std::string> duration;
};

void print_pauses(const nlohmann::ordered_json& answer) {
    for (const auto& row : answer.at("deployments")) {
        const std::string name = row.value("name", "") + ": ";
        const auto pause = row.value("pause", nlohmann::ordered_json{});
        print_output(
            printable(name + (pause.is_object() ? pause.value("message", "") : "Scaling is not paused.")) +
            '\n');
        if (row.contains("warning")) tell_lines("warning: ", {printable(name + row.value("warning", ""))});
    }
    if (answer.contains("warning")) tell_lines("warning: ", {printable(answer.value("warning", ""))});
}

// The planner writes to its store in the background. An operator may kill it right after this command.
bool await_store(const ModelOptions& target, PlannerAnswer answer) {
    constexpr std::chrono::milliseconds step{200};
    constexpr int most_steps = 25;
    const auto stored = [](const nlohmann::ordered_json& row) { return row.value("pause_stored", true); };
    for (int steps = 0; answer && steps < most_steps; ++steps) {
        const auto& rows = answer->at("deployments");
        if (std::all_of(rows.begin(), rows.end(), stored)) return true;
        std::this_thread::sleep_for(step);
        answer = call_planner(target, "GET", "/v1/status");
    }
    return false;
}

int change_pause(const char* command, const ModelOptions& target, const std::string& method,
                 const std::string& path, const std::string& body) {
    const PlannerAnswer answer = call_planner(target, method, path, body);
    if (!answer) {
        if (answer.error().body.contains("deployments")) print_pauses(answer.error().body);
        return tell_failure(command, printable(answer.error().message), answer.error().exit_code);
    }
    print_pauses(*answer);
    if (!await_store(target, answer))
        tell_lines("warning: ",
                   {"the decision store has not kept this change, so a restart or failover may lose it"});
    return exit_code::done;
}

int run_pause(const PauseOptions& options) {
    nlohmann::ordered_json body = nlohmann::ordered_json::object();
    if (options.replicas) body["replicas"] = *options.replicas;
    if (options.prefill_replicas) body["prefill_replicas"] = *options.prefill_replicas;
    if (options.duration) {
        const double seconds = wire::parse_duration(*options.duration).value_or(0.0);
        if (seconds <= 0.0)
            return tell_failure(
                "pause",
                "--for: " + wire::in_quotes(*options.duration) + " is not a duration such as 30m or 2h",
                exit_code::usage);
        body["duration_s"] = seconds;
    }
    // A count without a name is meant for the model, if the planner has only one.
    const bool of_all = !options.target.name() && !options.replicas && !options.prefill_replicas;
    return change_pause("pause", options.target, "PUT", of_all ? "/v1/pause?keep_earlier=true" : "/v1/pause",
                        body.dump());
}

}  // namespace

void add_pause_commands(CLI::App& app, int& exit_code) {
    constexpr std::int64_t most_replicas = 1'000'000;
    const std::string exit_codes =
        "Exit codes: 0 done, 1 rejected or unreachable, 2 invalid usage or unknown model.\n";
    const auto options = std::make_shared<PauseOptions>();
    CLI::App* pause = app.add_subcommand("pause", "Stop scaling one model or all, or pin a replica count");
    options->target.add_to(*pause);
    pause->add_option("--replicas", options->replicas, "Scale to this count first; in mode disagg, of decode")
        ->check(CLI::Range(std::int64_t{0}, most_replicas));
    pause->add_option("--prefill-replicas", options->prefill_replicas, "The same for prefill")
        ->check(CLI::Range(std::int64_t{0}, most_replicas));
    pause->add_option("--for", options->duration, "Resume after this time, such as 30m or 2h")
        ->type_name("DURATION");
    pause->footer(
        "It outlasts restarts, upgrades and rollbacks. On Kubernetes it is the annotation dynaplan/pause.\n"
        "A pause of all models leaves earlier pauses and pins in place.\n" +
        exit_codes +
        "Examples:\n"
        "  dynaplan pause                             stop all scaling\n"
        "  dynaplan pause chat --replicas 6 --for 2h  pin one model");
    pause->callback([options, &exit_code] { exit_code = run_pause(*options); });

    const auto target = std::make_shared<ModelOptions>();
    CLI::App* resume = app.add_subcommand("resume", "End the pause of one model or all");
    target->add_to(*resume);
    resume->footer(exit_codes + "Examples:\n  dynaplan resume\n  dynaplan resume chat");
    resume->callback(
        [target, &exit_code] { exit_code = change_pause("resume", *target, "DELETE", "/v1/pause", ""); });
}

}  // namespace dynaplan::app
