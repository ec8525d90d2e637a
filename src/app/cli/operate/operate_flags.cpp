// The command lines of control, decisions list, estimate, forget, pause, resume, status and usage.
#include <cstdint>
#include <memory>
#include <string>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/command_control.hpp"
#include "app/cli/operate/command_decisions_list.hpp"
#include "app/cli/operate/command_estimate.hpp"
#include "app/cli/operate/command_forget.hpp"
#include "app/cli/operate/command_pause.hpp"
#include "app/cli/operate/command_status.hpp"
#include "app/cli/operate/command_usage.hpp"
#include "app/cli/period_flags.hpp"

namespace dynaplan::app {

namespace {

// CLI11's own range lets "nan" pass.
CLI::Validator within(double least, double most, const std::string& unit) {
    return {[=](const std::string& text) {
                double value = 0.0;
                const bool valid = CLI::detail::lexical_cast(text, value) && value >= least && value <= most;
                return valid ? std::string{}
                             : fmt::format("must be a number from {} to {}{}", least, most, unit);
            },
            ""};
}

}  // namespace

void ModelOptions::add_to(CLI::App& app) {
    place.add_planner_to(app);
    app.add_option("MODEL", model, "Deployment or model name (default: all)")->excludes("--deployment");
}

void WhatIfFlags::add_to(CLI::App& command) {
    command
        .add_option("--if-slo-attainment", slo_attainments,
                    "Add a column for this slo_attainment; can be repeated")
        ->type_name("PERCENT")
        ->allow_extra_args(false);
    command
        .add_option("--if-startup-time", startups_s, "Add a column for this startup time; can be repeated")
        ->type_name("SECONDS")
        ->allow_extra_args(false);
}

void add_control_command(CLI::App& app, int& exit_code) {
    CLI::App* control = app.add_subcommand("control", "Show or change the settings of a running planner");
    const auto options = std::make_shared<ControlOptions>();
    options->place.add_planner_to(*control);
    control->add_option("CHANGE", options->changes, "FIELD=VALUE; all changes are applied atomically");
    control->add_flag("--explain", options->explain, "Explain the latest scaling decision or hold")
        ->excludes("CHANGE");
    control->add_flag("--stages", options->stages, "Show each stage of the policy")->needs("--explain");
    control
        ->add_flag("--schedules", options->list_schedules, "List schedules with their current or next range")
        ->excludes("CHANGE", "--explain");
    control
        ->add_option("--add-schedule", options->add_schedule,
                     "Add or replace a one-off event; each CHANGE is one of its fields")
        ->type_name("NAME")
        ->excludes("--explain", "--schedules");
    control->add_option("--remove-schedule", options->remove_schedule, "Remove a one-off event")
        ->type_name("NAME")
        ->excludes("CHANGE", "--explain", "--schedules", "--add-schedule");
    control->footer(
        "Without arguments, prints the settings that can change at run time. Changes are journaled.\n"
        "A restart or SIGHUP reverts them. To keep a change, also put it in the configuration file.\n"
        "One-off events survive a restart. See docs/guides/schedules.md.\n"
        "Exit codes: 0 done, 1 rejected or unreachable, 2 invalid usage.\n"
        "Examples:\n"
        "  dynaplan control                          current settings\n"
        "  dynaplan control ttft=400 min_endpoint=2  set a target and a minimum\n"
        "  dynaplan control pools.spot.price=1.5     set a pool's price\n"
        "  dynaplan control advisory=true            dry run\n"
        "  dynaplan control --add-schedule demo duration_s=3600 min_endpoint=4\n"
        "  dynaplan control --explain --stages");
    control->callback([options, &exit_code] { exit_code = run_control(*options); });
}

void add_decisions_list_command(CLI::App& decisions, int& exit_code) {
    CLI::App* command =
        decisions.add_subcommand("list", "List a model's decisions in a period, with their reasons");
    const auto options = std::make_shared<DecisionListOptions>();
    options->target.add_to(*command);
    command->get_option("MODEL")->description("Deployment or model name, if there are several");
    add_period_flags(*command, options->period, "Length of the period");
    command
        ->add_option("--journal", options->journal,
                     "Read the history of this journal.dir instead of asking a planner")
        ->type_name("DIR")
        ->excludes("--url", "--config", "--token-file");
    command->add_flag("--json", options->json, "Print the answer of /v1/history");
    command->footer(
        "The history covers 32 days. It includes the advice of advisory mode.\n"
        "Examples:\n"
        "  dynaplan decisions list chat\n"
        "  dynaplan decisions list chat --from 2026-03-08T22:00 --to 2026-03-09T06:00\n"
        "  dynaplan decisions list --last 14d --journal journal --json");
    command->callback([options, &exit_code] { exit_code = run_decision_list(*options); });
}

void add_estimate_command(CLI::App& app, int& exit_code) {
    constexpr double hour_ms = 3.6e6;
    CLI::App* command =
        app.add_subcommand("estimate", "Estimate what Dynaplan would save, from the history in Prometheus");
    const auto options = std::make_shared<EstimateOptions>();
    const auto add = [command](const char* name, auto& value, const char* type, const char* help) {
        return command->add_option(name, value, help)->type_name(type);
    };
    add("url", options->url, "URL", "Base URL of Prometheus")->required();
    add("--period", options->period, "PERIOD", "History to read: 7d, 7d/END or START/END")
        ->capture_default_str();
    add("--selector", options->selector, "MATCHERS", "Label matchers, such as namespace=prod");
    add("--ttft", options->ttft_ms, "MS", "TTFT target (default: what each model delivers)")
        ->check(within(1.0, hour_ms, " ms"));
    add("--itl", options->itl_ms, "MS", "ITL target (default: what each model delivers)")
        ->check(within(1.0, hour_ms, " ms"));
    add("--slo-attainment", options->settings.slo_attainment, "PERCENT",
        "Requests that must meet the targets")
        ->check(within(50.0, 99.999, " percent"))
        ->capture_default_str();
    add("--min-replicas", options->min_replicas, "N", "Replicas that each role keeps")
        ->check(within(1.0, 10'000.0, ""))
        ->capture_default_str();
    add("--startup-time", options->settings.startup_s, "SECONDS",
        "Startup time (default: measured, or else 120)")
        ->check(within(0.0, 3600.0, " s"));
    add("--gpus-per-replica", options->settings.replica_gpus, "N",
        "GPUs of a replica (default: measured, or else 1)")
        ->check(within(0.01, 1024.0, ""));
    add("--replica-label", options->replica_label, "LABEL",
        "Label whose values are the replicas (default: found in the series)");
    options->what_ifs.add_to(*command);
    add("--row-seconds", options->step_s, "SECONDS", "Step of the queries")
        ->check(within(5.0, 600.0, " s"))
        ->capture_default_str();
    add("--config", options->config, "FILE", "Configuration to take Prometheus credentials from");
    add("--html", options->html, "FILE", "Write a page with the load and the replicas of both fleets");
    command->add_flag("--json", options->json, "Print JSON");
    command->footer(
        "It only reads from Prometheus, and prints one row for each vLLM, SGLang or Dynamo model.\n"
        "Exit codes: 0 done, 1 unreachable or no readable model, 2 invalid usage, 130 interrupted.\n"
        "Examples:\n"
        "  dynaplan estimate http://prometheus:9090\n"
        "  dynaplan estimate http://prometheus:9090 --ttft 500 --itl 50 --html estimate.html\n"
        "  dynaplan estimate http://prometheus:9090 --if-startup-time 10");
    command->callback([options, &exit_code] { exit_code = run_estimate(*options); });
}

void add_forget_command(CLI::App& app, int& exit_code) {
    CLI::App* command =
        app.add_subcommand("forget", "Leave a period out of what a model learns, or reset its tuning");
    const auto options = std::make_shared<ForgetOptions>();
    options->target.add_to(*command);
    command->get_option("MODEL")->description("Deployment or model name, if the planner runs several");
    command->add_option("--next", options->period["next"], "Leave out this time from now on, such as 2h")
        ->type_name("DURATION");
    command->add_option("--last", options->period["last"], "Leave out this time up to now")
        ->type_name("DURATION");
    command
        ->add_option("--from", options->period["from"],
                     "Start of the period: 2026-03-08T22:00 in UTC, or 12h for 12 hours ago")
        ->type_name("TIME");
    command->add_option("--to", options->period["to"], "End of the period (default: now)")->type_name("TIME");
    command->footer(
        "Without a period, the model forgets its margin, window and minimum, and tunes them anew.\n"
        "Dynaplan still scales for the load of a period while it lasts. A period is at most 7 days long.\n"
        "Exit codes: 0 done, 1 rejected or unreachable, 2 invalid usage or unknown model.\n"
        "Examples:\n"
        "  dynaplan forget chat --next 2h            before a load test\n"
        "  dynaplan forget chat --from 5h --to 3h    after one\n"
        "  dynaplan forget chat                      after the traffic has changed for good");
    command->callback([options, &exit_code] { exit_code = run_forget(*options); });
}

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
    resume->callback([target, &exit_code] { exit_code = run_resume(*target); });
}

void add_status_command(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand("status", "Show what a running planner does for each model");
    const auto options = std::make_shared<StatusOptions>();
    options->target.add_to(*command);
    command->add_flag("--json", options->json, "Print the answer of /v1/status or /v1/engines as one line");
    command->add_flag("--watch", options->watch, "Print it again every 2 s");
    command->add_flag("--targets", options->targets,
                      "Show latency percentiles, and the replicas that other targets need");
    command
        ->add_flag("--engines", options->engines, "Show each engine's pass times, speed and capacity instead")
        ->excludes("--targets");
    command->footer(
        "READY is ready/desired replicas, and LOAD the replicas that the work fills, as prefill + decode.\n"
        "A ~ marks an estimated attainment.\n"
        "Exit codes: 0 done, 1 unreachable, 2 invalid usage or unknown model, 130 interrupted.\n"
        "Examples:\n"
        "  dynaplan status\n"
        "  dynaplan status chat --json");
    command->callback([options, &exit_code] { exit_code = run_status(*options); });
}

void add_usage_command(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand("usage", "Show what each model cost and saved in a period");
    const auto options = std::make_shared<UsageOptions>();
    options->target.add_to(*command);
    add_period_flags(*command, options->period, "Length of the period, up to 400d");
    command
        ->add_option("--journal", options->journal,
                     "Read the ledgers of this journal.dir instead of asking a planner")
        ->type_name("DIR")
        ->excludes("--url", "--config", "--token-file");
    command->add_flag("--json", options->json, "Print the answer of /v1/usage");
    options->what_ifs.add_to(*command);
    command->add_flag("--csv", options->csv, "Print CSV")
        ->excludes("--json", "--if-slo-attainment", "--if-startup-time");
    command->add_flag("--hourly", options->hourly, "With --csv or --json, list each hour");
    command->footer(
        "HOURS is the time with data. Costs need the setting price; (part): only some hours had one.\n"
        "USEFUL is the share of the GPU time that the work would fill within the targets.\n"
        "The second table compares the hours that Dynaplan scaled with a baseline. *: see the notes.\n"
        "Exit codes: 0 done, 1 unreachable or no ledger, 2 invalid usage or unknown model.\n"
        "Examples:\n"
        "  dynaplan usage --last 7d\n"
        "  dynaplan usage --from 2026-03-01 --to 2026-04-01    the period grows to whole hours\n"
        "  dynaplan usage chat --last 30d --hourly --csv\n"
        "  dynaplan usage --if-slo-attainment 95 --if-startup-time 10\n"
        "  dynaplan usage --journal journal");
    command->callback([options, &exit_code] { exit_code = run_usage(*options); });
}

}  // namespace dynaplan::app
