// `dynaplan forget`: takes a load test, an outage or everything out of what a model has learned.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/planner_client.hpp"
#include "app/cli/operate/text_table.hpp"
#include "app/cli/period_flags.hpp"
#include "core/printable.hpp"
#include "ledger/forgotten_period.hpp"

namespace dynaplan::app {

namespace {

struct ForgetOptions {
    ModelOptions target;
    std::map<std::string, std::optional<std::string>> period;  // by the names in the request
};

int run_forget(const ForgetOptions& options) {
    nlohmann::ordered_json members = nlohmann::ordered_json::object();
    for (const auto& [name, text] : options.period) {
        if (text) members[name] = *text;
    }
    const std::string body = members.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
    if (const auto period = ledger::forgotten_period(body, present_unix_s()); !period)
        return tell_failure("forget", "--" + period.error().message, exit_code::usage);
    const PlannerAnswer answer = call_planner(options.target, "POST", "/v1/forget", body);
    if (!answer) return tell_failure("forget", answer.error().message, answer.error().exit_code);
    for (const auto& row : answer->at("deployments")) {
        print_output(printable(row.value("name", "") + ": " + row.value("message", "")) + '\n');
        for (const std::string& warning : row.value("warnings", std::vector<std::string>{}))
            tell_lines("warning: ", {printable(warning)});
    }
    return exit_code::done;
}

}  // namespace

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

}  // namespace dynaplan::app
