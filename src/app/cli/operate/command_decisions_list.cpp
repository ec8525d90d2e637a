// `dynaplan decisions list`: a model's decisions in a period.
#include <memory>

#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/planner_client.hpp"
#include "app/cli/operate/text_table.hpp"
#include "app/cli/period_flags.hpp"
#include "app/usage/stored_usage.hpp"
#include "core/printable.hpp"

namespace dynaplan::app {

namespace {

struct DecisionListOptions {
    ModelOptions target;
    std::optional<std::string> journal;
    ledger::RangeRequest period{"24h"};
    bool json = false;
};

std::string cell_of(const nlohmann::ordered_json& value, const char* if_null) {
    if (value.is_null()) return if_null;
    return value.is_string() ? value.get<std::string>() : value.dump();
}

std::string without_fraction(const std::string& time) { return time.substr(0, time.find('.')) + 'Z'; }

// "2 -> 4", or "prefill 1, decode 2 -> 4"
std::string replica_changes(const nlohmann::ordered_json& decision) {
    std::string text;
    for (const char* role : {"prefill", "decode"}) {
        if (!decision.contains(role)) continue;
        const nlohmann::ordered_json& counts = decision.at(role);
        if (decision.contains("prefill")) text.append(text.empty() ? "" : ", ").append(role).append(" ");
        if (counts.at("from") != counts.at("to")) text += cell_of(counts.at("from"), "?") + " -> ";
        text += cell_of(counts.at("to"), "?");
    }
    return text;
}

std::string decision_table(const nlohmann::ordered_json& history) {
    std::vector<TextRow> rows{{"TIME", "ID", "REPLICAS", "STATE", "REASON", "DETAIL"}};
    for (const nlohmann::ordered_json& decision : history.at("deployments").at(0).at("decisions")) {
        rows.push_back({without_fraction(decision.value("time", "")),
                        cell_of(decision.at("decision_id"), "-"), replica_changes(decision),
                        decision.value("state", ""), cell_of(decision.at("reason"), "-"),
                        decision.value("detail", "")});
    }
    return (rows.size() > 1 ? table_text(rows) : "No decisions are recorded.\n") +
           printable("Period: " + without_fraction(history.value("from", "")) + " to " +
                     without_fraction(history.value("to", ""))) +
           ".\n";
}

PlannerAnswer read_decision_history(const DecisionListOptions& options) {
    const double now = present_unix_s();
    const auto range = ledger::range_of(options.period, now);
    if (!range) return tl::unexpected{CommandFailure{exit_code::usage, "--" + range.error().message}};
    if (!options.journal)
        return call_planner(options.target, "GET", "/v1/history?" + period_query(options.period, *range));
    const Result<std::string> text = stored_history(*options.journal, options.target.name(), {*range, now});
    if (!text) return tl::unexpected{CommandFailure{exit_code::failed, text.error().message}};
    return nlohmann::ordered_json::parse(*text);
}

int run_decision_list(const DecisionListOptions& options) {
    const PlannerAnswer history = read_decision_history(options);
    if (!history) return tell_failure("decisions list", history.error().message, history.error().exit_code);
    for (const std::string& warning :
         history->at("deployments").at(0).value("warnings", std::vector<std::string>{}))
        tell_lines("warning: ", {printable(warning)});
    print_output(options.json ? history->dump() + '\n' : decision_table(*history));
    return exit_code::done;
}

}  // namespace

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

}  // namespace dynaplan::app
