// `dynaplan report`: a journal as a page, or as tables.
#include <CLI/CLI.hpp>

#include <memory>

#include "app/cli/commands.hpp"
#include "app/cli/period_flags.hpp"
#include "app/cli/replay/report_files.hpp"

namespace dynaplan::app {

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

}  // namespace dynaplan::app
