#include "app/cli/replay/command_report.hpp"

#include <CLI/CLI.hpp>

#include <memory>

#include "app/cli/replay/report_files.hpp"

namespace dynaplan::app {

void add_report_command(CLI::App& app, int& exit_code) {
    CLI::App* report = app.add_subcommand("report", "Show a recorded run as one HTML file");
    const auto a = std::make_shared<ReportRequest>();
    report
        ->add_option("JOURNAL", a->journals,
                     "A journal's folder, or segments of it; a quoted glob is taken too")
        ->required();
    report->add_option("--out", a->out, "The page; report.html when nothing else is asked for")
        ->type_name("FILE");
    report->add_option("--csv", a->csv, "Write the series as tables into this folder")->type_name("FOLDER");
    report->add_option("--jsonl", a->jsonl, "Write the series as lines of JSON")->type_name("FILE");
    report->footer(
        "Exit codes: 0 done, 1 something could not be read or written, 2 wrong usage, 130 interrupted.\n"
        "Examples:\n"
        "  dynaplan report run.journal --out report.html\n"
        "  dynaplan report journal                      the folder that serve writes to\n"
        "  dynaplan report journal --csv tables         for a spreadsheet\n"
        "  dynaplan report run.journal --jsonl run.jsonl");
    report->callback([a, &exit_code] {
        if (!a->out && !a->csv && !a->jsonl) a->out = "report.html";
        exit_code = write_report(*a);
    });
}

}  // namespace dynaplan::app
