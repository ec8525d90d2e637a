// The command lines of replay, report and step.
#include <algorithm>
#include <array>
#include <memory>
#include <new>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/period_flags.hpp"
#include "app/cli/replay/command_replay.hpp"
#include "app/cli/replay/report_files.hpp"

namespace dynaplan::app {

void add_replay_command(CLI::App& app, int& exit_code) {
    CLI::App* replay =
        app.add_subcommand("replay", "Replay FPM traces, journals, step-protocol files or scenarios");
    const auto options = std::make_shared<ReplayOptions>();
    replay->add_option("FILE", options->files, "Files, quoted globs or a journal directory")->required();
    options->flags.add_to(*replay, true);
    replay->get_option("--ttft")->group("Options")->type_name("MS")->description("TTFT target; sets ttft");
    replay->get_option("--itl")->group("Options")->type_name("MS")->description("ITL target; sets itl");
    replay
        ->add_option("--max-replicas", options->max_replicas,
                     "Fail unless the targets hold on N replicas in all, or of one role (repeatable)")
        ->type_name("[ROLE=]N")
        ->allow_extra_args(false);
    replay
        ->add_option("--role", options->roles,
                     "Role of a component's engines: prefill, decode or agg (repeatable)")
        ->type_name("COMPONENT=ROLE")
        ->allow_extra_args(false);
    replay
        ->add_option("--assume", options->assume,
                     "Acknowledge decisions immediately (default for traces) or never")
        ->check(CLI::IsMember({"acknowledged", "never"}));
    replay->add_option("--effects", options->effects, "Write proposals as JSON Lines")->type_name("FILE");
    replay->add_option("--journal", options->journal, "Write the run as a journal segment")
        ->type_name("FILE");
    replay->add_option("--report", options->report, "Write an HTML report")->type_name("FILE");
    replay
        ->add_option("--explain", options->explain,
                     "Explain the decision at TIME (recording seconds, or UTC date and time)")
        ->type_name("TIME");
    replay->add_flag("--json", options->json, "Print JSON");
    replay->footer(
        "Exit codes: 0 done, 1 read error, 2 invalid usage, 3 diverged, 5 failed check, 130 interrupted.\n"
        "With --ttft, --itl or --max-replicas, the check fails unless the targets are known to hold.\n"
        "Examples:\n"
        "  dynaplan replay 'fpm.*.jsonl.gz'                       show what the planner would decide\n"
        "  dynaplan replay trace.jsonl --ttft 2000 --itl 20       size a fleet for these targets\n"
        "  dynaplan replay journal --itl 20 --max-replicas 4      check that 4 replicas are enough\n"
        "  dynaplan replay trace.jsonl --config planner.yaml --set itl=40\n"
        "  dynaplan replay trace.jsonl --journal run.journal      save the run\n"
        "  dynaplan replay trace.jsonl --report run.html          view the run in a browser\n"
        "  dynaplan replay journal                                verify a journal, byte for byte\n"
        "  dynaplan replay journal --explain 2026-05-04T03:12:00  explain a past decision\n"
        "  dynaplan replay journal --set policy.trigger=tick      try another policy");
    replay->callback([replay, options, &exit_code] {
        for (const CLI::Option* option : replay->get_options()) {
            const std::string name = option->get_single_name();
            constexpr std::array ours{"FILE",   "role",    "assume", "effects", "journal",
                                      "report", "explain", "json",   "help",    "max-replicas"};
            if (option->count() > 0 && std::find(ours.begin(), ours.end(), name) == ours.end())
                options->with_policy = true;
        }
        const auto given = [replay](const char* name) { return replay->count(name) > 0; };
        options->with_changes = given("--set") || given("--preset");
        options->asks_for_sizing = given("--ttft") || given("--itl") || given("--max-replicas");
        try {
            exit_code = run_replay(*options);
        } catch (const std::bad_alloc&) {
            exit_code = tell_failure(
                "replay",
                "out of memory; raise the memory limit, or replay fewer workers or a shorter period");
        }
    });
}

void add_report_command(CLI::App& app, int& exit_code) {
    CLI::App* report = app.add_subcommand("report", "Create an HTML report from a journal");
    const auto a = std::make_shared<ReportRequest>();
    report->add_option("JOURNAL", a->journals, "Journal directory, segment files or quoted globs")
        ->required();
    report->add_option("--out", a->out, "HTML file (default: report.html, unless --csv or --jsonl is set)")
        ->type_name("FILE");
    report->add_option("--csv", a->csv, "Write the time series as CSV files to this directory")
        ->type_name("DIR");
    report->add_option("--jsonl", a->jsonl, "Write the time series as JSON Lines")->type_name("FILE");
    add_period_flags(*report, a->period, "Period of the table of costs, which comes from the ledger");
    const auto deployment = std::make_shared<std::optional<std::string>>();
    report->add_option("--deployment", *deployment, "Deployment name (default: the costs of all deployments)")
        ->type_name("NAME");
    report->footer(
        "With --from or --to, the whole report covers that period, and includes the stored history.\n"
        "Exit codes: 0 done, 1 read or write error, 2 invalid usage, 130 interrupted.\n"
        "Examples:\n"
        "  dynaplan report run.journal --out report.html\n"
        "  dynaplan report journal                      read the journal directory of serve\n"
        "  dynaplan report journal --csv tables         export for a spreadsheet\n"
        "  dynaplan report run.journal --jsonl run.jsonl");
    report->callback([a, deployment, &exit_code] {
        for (std::string& journal : a->journals) journal += *deployment ? "/" + **deployment : "";
        if (!a->out && !a->csv && !a->jsonl) a->out = "report.html";
        exit_code = write_report(*a);
    });
}

void add_step_command(CLI::App& app, int& exit_code) {
    CLI::App* step =
        app.add_subcommand("step", "Run the planner as a filter: events on stdin, effects on stdout");
    const auto flags = std::make_shared<ConfigFlags>();
    flags->add_to(*step, true);
    step->footer(
        "Reads and writes JSON Lines. Each event produces its effects, then "
        "{\"t\":...,\"effect\":\"done\"}.\n"
        "Examples:\n"
        "  dynaplan step --config planner.yaml < events.jsonl > effects.jsonl\n"
        "  echo '{\"t\":0,\"event\":\"tick\"}' | dynaplan step --set mode=decode");
    step->callback([flags, &exit_code] { exit_code = run_step(*flags); });
}

}  // namespace dynaplan::app
