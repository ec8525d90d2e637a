// The command line of decisions, and the flags that name a planner.
#include <cstdint>
#include <limits>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/decisions/command_decisions.hpp"

namespace dynaplan::app {

namespace {

constexpr double time_max = 1e7;  // s, some four months

CLI::App* add_decision_subcommand(CLI::App& parent, const std::shared_ptr<DecisionOptions>& options,
                                  const char* name, const char* help) {
    CLI::App* command = parent.add_subcommand(name, help);
    options->place.add_to(*command);
    command->add_flag("--json", options->json, "Print JSON even on a terminal");
    return command;
}

void add_after(CLI::App& command, DecisionOptions& options) {
    command
        .add_option("--after", options.after,
                    "Start after this decision; -1 starts at the oldest retained one (default: the latest "
                    "decision if it is open, otherwise the next)")
        ->check(CLI::Range(std::int64_t{-1}, std::numeric_limits<DecisionId>::max()))
        ->type_name("ID");
}

void add_timeout(CLI::App& command, DecisionOptions& options, const char* help) {
    command.add_option("--timeout", options.timeout_s, help)
        ->check(CLI::Range(0.0, time_max))
        ->type_name("SECONDS");
}

void add_watch(CLI::App& parent, int& exit_code) {
    const auto options = std::make_shared<DecisionOptions>();
    CLI::App* command = add_decision_subcommand(parent, options, "watch",
                                                "Follow decisions; with --exec, apply and acknowledge them");
    add_after(*command, *options);
    command->add_flag("--all", options->all, "Follow every deployment of the planner, also those added later")
        ->excludes("--deployment", "--etcd", "--namespace", "--after");
    auto* exec = command
                     ->add_option("--exec", options->exec,
                                  "Run with /bin/sh; exit status 0 completes the decision, others fail it")
                     ->type_name("CMD");
    command
        ->add_option("--exec-timeout", options->exec_timeout_s,
                     "Stop the command and fail the decision after this time")
        ->check(CLI::Range(0.001, time_max))
        ->needs(exec)
        ->type_name("SECONDS");
    command->add_option("--count", options->count, "Exit after N decisions, with code 1 if a command failed")
        ->check(CLI::Range(std::int64_t{1}, std::numeric_limits<std::int64_t>::max()))
        ->type_name("N");
    add_timeout(*command, *options, "Exit with code 4 after this time");
    command->footer(
        "The command receives DYNAPLAN_DECISION_ID, DYNAPLAN_PREFILL, DYNAPLAN_DECODE (empty if not set),\n"
        "DYNAPLAN_POOLS (a JSON object with the count of each pool; empty without pools),\n"
        "DYNAPLAN_REMOVE_PREFILL_WORKERS, DYNAPLAN_REMOVE_DECODE_WORKERS (worker IDs; empty with --etcd),\n"
        "DYNAPLAN_URL (of the deployment's API; empty with --etcd), DYNAPLAN_DEPLOYMENT (its name, if any),\n"
        "DYNAPLAN_REASON and DYNAPLAN_DECISION (JSON) in its environment, and no standard input. It must be\n"
        "idempotent: a decision can repeat after a restart. Only the latest open decision is applied.\n"
        "With --all, the commands of different deployments run at the same time.\n"
        "SIGINT (exit code 130), SIGTERM and SIGHUP are forwarded to the command; its decision stays open.\n"
        "Examples:\n"
        "  dynaplan decisions watch\n"
        "  dynaplan decisions watch --exec 'kubectl scale deploy/decode --replicas=$DYNAPLAN_DECODE'\n"
        "  dynaplan decisions watch --exec ./scale.sh --url http://planner:9086 --token-file token\n"
        "  dynaplan decisions watch --exec ./scale.sh --etcd http://127.0.0.1:2379 --namespace dynamo");
    command->callback([options, &exit_code] { exit_code = run_follow(*options, false); });
}

void add_wait(CLI::App& parent, int& exit_code) {
    const auto options = std::make_shared<DecisionOptions>();
    CLI::App* command =
        add_decision_subcommand(parent, options, "wait", "Wait for one decision and print it");
    add_after(*command, *options);
    add_timeout(*command, *options, "Exit with code 4 if no decision arrives in time (default: no timeout)");
    command->footer(
        "Examples:\n"
        "  dynaplan decisions wait --timeout 60\n"
        "  dynaplan decisions wait --after 7 | jq .decode");
    command->callback([options, &exit_code] { exit_code = run_follow(*options, true); });
}

void add_show(CLI::App& parent, int& exit_code) {
    const auto options = std::make_shared<DecisionOptions>();
    CLI::App* command =
        add_decision_subcommand(parent, options, "show", "Print the latest decision, a given one, or all");
    auto* id = command->add_option("ID", options->id, "Decision ID")->check(CLI::NonNegativeNumber);
    command->add_flag("--all", options->all, "Print all retained decisions, oldest first")->excludes(id);
    command->footer(
        "Examples:\n"
        "  dynaplan decisions show\n"
        "  dynaplan decisions show 7 --json\n"
        "  dynaplan decisions show --all --config planner.yaml");
    command->callback([options, &exit_code] { exit_code = run_show(*options); });
}

void add_settle(CLI::App& parent, int& exit_code, bool completed) {
    const auto options = std::make_shared<DecisionOptions>();
    CLI::App* command =
        add_decision_subcommand(parent, options, completed ? "complete" : "fail",
                                completed ? "Mark a decision as completed" : "Mark a decision as failed");
    command->add_option("ID", options->id, "Decision ID")->required()->check(CLI::NonNegativeNumber);
    if (!completed) {
        SchedulerFailure& failure = options->failure;
        command->add_option("--reason", failure.reason, "Why it failed; dynaplan status shows this");
        command->add_option("--decode", failure.decode, "Replicas that you have set instead")
            ->check(CLI::NonNegativeNumber);
        command->add_option("--prefill", failure.prefill, "Prefill replicas that you have set instead")
            ->check(CLI::NonNegativeNumber);
    }
    add_timeout(*command, *options,
                "Retry this long while the planner is on standby, then exit with code 4 (default: 30)");
    command->footer(
        std::string{"Prints the updated decision. A decision that is already closed does not change.\n"
                    "Examples:\n"
                    "  dynaplan decisions "} +
        (completed ? "complete" : "fail") + " 7");
    command->callback([options, &exit_code, completed] { exit_code = run_settle(*options, completed); });
}

}  // namespace

void PlaceOptions::add_planner_to(CLI::App& app) {
    app.add_option("--url", url, "Planner URL (default: from --config, or http://127.0.0.1:9086)")
        ->type_name("URL");
    app.add_option("--token-file", token_file,
                   "File with the API token (default: http.token_file in --config)")
        ->type_name("FILE");
    app.add_option("--config", config, "Planner configuration to read the address and token from")
        ->type_name("FILE");
    app.add_option("--deployment", deployment, "Deployment name, if the planner runs several")
        ->type_name("NAME");
}

void PlaceOptions::add_to(CLI::App& app) {
    add_planner_to(app);
    app.add_option(
           "--etcd", etcd,
           "Use etcd instead of the HTTP API, with credentials from etcd.* in --config or from ETCD_AUTH_*")
        ->type_name("URL,...")
        ->excludes("--url");
    app.add_option("--namespace", name_space,
                   "Namespace in etcd (default: from --config, DYN_NAMESPACE, or dynamo)")
        ->type_name("NAME");
}

void add_decisions_command(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand("decisions", "Watch, apply and acknowledge scaling decisions");
    command->require_subcommand(1);
    add_watch(*command, exit_code);
    add_wait(*command, exit_code);
    add_show(*command, exit_code);
    add_decisions_list_command(*command, exit_code);
    add_settle(*command, exit_code, true);
    add_settle(*command, exit_code, false);
    command->footer(
        "Prints one line per decision: text on a terminal, otherwise JSON. list prints a table.\n"
        "Exit codes: 0 done, 1 failed, 2 invalid usage, 4 timed out, 130 interrupted.\n"
        "Examples:\n"
        "  dynaplan decisions watch --exec ./scale.sh\n"
        "  dynaplan decisions complete 7");
}

}  // namespace dynaplan::app
