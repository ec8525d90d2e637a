// `dynaplan usage`: what each model cost and saved in a period.
#include <chrono>
#include <cmath>
#include <memory>

#include <CLI/CLI.hpp>
#include <boost/algorithm/string/replace.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/planner_client.hpp"
#include "app/cli/operate/text_table.hpp"
#include "app/usage/stored_usage.hpp"
#include "wire/step/figures.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;

struct UsageOptions {
    ModelOptions target;
    std::optional<std::string> journal;
    std::string last = "7d";
    bool hourly = false;
    bool json = false;
    bool csv = false;
};

// In money if all hours have a price.
std::string saving_text(const ordered_json& row) {
    const bool priced =
        number_at(row, "saved_cost") && number_at(row, "priced_hours") == number_at(row, "hours");
    const std::optional<double> saved = number_at(row, priced ? "saved_cost" : "saved_gpu_hours");
    if (!saved) return "-";
    const std::optional<double> ratio = number_at(row, priced ? "saved_cost_ratio" : "saved_gpu_hours_ratio");
    constexpr double rounding = 1e-6;
    if (ratio && std::abs(*ratio) < rounding) return "0";
    return (*saved < 0.0 ? "loss of " : "") + figure_text(std::abs(*saved)) + (priced ? "" : " GPU-hours") +
           (ratio ? " (" + wire::brief(std::round(100.0 * std::abs(*ratio))) + "%)" : "");
}

TextRow usage_row(const std::string& name, const ordered_json& row) {
    std::string fixed;
    for (const ordered_json& count : row.value("fixed_replicas", ordered_json::object()))
        fixed += (fixed.empty() ? "" : " + ") + count.dump();
    const bool partly = number_at(row, "cost") && number_at(row, "priced_hours") != number_at(row, "hours");
    return {name,
            figure_text(number_at(row, "hours")),
            figure_text(number_at(row, "gpu_hours")),
            figure_text(number_at(row, "cost")) + (partly ? " (part)" : ""),
            figure_text(number_at(row, "cost_per_million_tokens")),
            figure_text(number_at(row, "requests")),
            share_text(number_at(row, "attainment")),
            fixed.empty() ? "-" : fixed,
            saving_text(row)};
}

std::string gaps_text(const ordered_json& row) {
    constexpr std::size_t most_shown = 3;
    const ordered_json gaps = row.value("gaps", ordered_json::array());
    std::string text;
    for (std::size_t i = 0; i < std::min(gaps.size(), most_shown); ++i)
        text +=
            (i == 0 ? "no data from " : ", ") + gaps[i].value("from", "") + " to " + gaps[i].value("to", "");
    return gaps.size() > most_shown ? text + ", and more" : text;
}

std::string usage_text(const ordered_json& usage) {
    std::vector<TextRow> rows{{"MODEL", "HOURS", "GPU-HOURS", "COST", "PER 1M TOKENS", "REQUESTS",
                               "ATTAINMENT", "FIXED FLEET", "SAVING"}};
    std::vector<std::pair<std::string, std::string>> gaps;  // with the models that have them
    for (const ordered_json& row : usage.at("deployments")) {
        const std::string name = row.value("name", "");
        rows.push_back(usage_row(name, row));
        const std::string own = gaps_text(row);
        if (!gaps.empty() && gaps.back().first == own) {
            gaps.back().second += ", " + name;
        } else if (!own.empty()) {
            gaps.emplace_back(own, name);
        }
    }
    if (rows.size() > 2) {
        rows.push_back(usage_row("total", usage.at("total")));
        rows.back()[1] = "-";
    }
    std::string out = table_text(rows) + usage.value("baseline", "") +
                      "\nPeriod: " + usage.value("from", "") + " to " + usage.value("to", "") + ".\n";
    for (const auto& [text, names] : gaps)
        out.append(terminal_text(names)).append(": ").append(text).append(".\n");
    return out;
}

// Always in quotes, and never with a first character that makes a spreadsheet compute.
std::string csv_name(const std::string& name) {
    const bool formula =
        !name.empty() && std::string_view{"=+-@"}.find(name.front()) != std::string_view::npos;
    return (formula ? "\"'" : "\"") + boost::algorithm::replace_all_copy(terminal_text(name), "\"", "\"\"") +
           '"';
}

std::string usage_csv(const ordered_json& usage, bool hourly) {
    std::string head;
    std::string lines;
    const auto add = [&](const std::string& name, const ordered_json& row) {
        head = "model,from";
        lines += csv_name(name) + ',' + row.value("from", usage.value("from", ""));
        for (const auto& [key, value] : row.items()) {
            if (!value.is_number() && !value.is_null()) continue;
            head += ',' + key;
            lines += ',' + (value.is_null() ? "" : value.dump());
        }
        lines += '\n';
    };
    for (const ordered_json& row : usage.at("deployments")) {
        for (const ordered_json& one : hourly ? row.at("hourly") : ordered_json::array({row}))
            add(row.value("name", ""), one);
    }
    return head + '\n' + lines;
}

PlannerAnswer read_usage(const UsageOptions& options) {
    auto period =
        usage::period_of(options.last, Seconds{std::chrono::system_clock::now().time_since_epoch()}.count());
    if (!period) return tl::unexpected{CommandFailure{exit_code::usage, "--last: " + period.error().message}};
    period->hourly = options.hourly;
    if (!options.journal)
        return call_planner(options.target, "GET",
                            "/v1/usage?last=" + options.last + (options.hourly ? "&hourly" : ""));
    const Result<std::string> text = stored_usage(*options.journal, options.target.name(), *period);
    if (!text) return tl::unexpected{CommandFailure{exit_code::failed, text.error().message}};
    return ordered_json::parse(*text);
}

int run_usage(const UsageOptions& options) {
    if (options.hourly && !options.csv && !options.json)
        return tell_failure("usage", "--hourly: needs --csv or --json", exit_code::usage);
    const PlannerAnswer usage = read_usage(options);
    if (!usage) return tell_failure("usage", usage.error().message, usage.error().exit_code);
    for (const ordered_json& row : usage->at("deployments")) {
        for (const std::string& warning : row.value("warnings", std::vector<std::string>{}))
            tell_lines("warning: ", {terminal_text(row.value("name", "") + ": " + warning)});
    }
    print_output(options.json  ? usage->dump() + '\n'
                 : options.csv ? usage_csv(*usage, options.hourly)
                               : usage_text(*usage));
    return exit_code::done;
}

}  // namespace

void add_usage_command(CLI::App& app, int& exit_code) {
    CLI::App* command = app.add_subcommand("usage", "Show what each model cost and saved in a period");
    const auto options = std::make_shared<UsageOptions>();
    options->target.add_to(*command);
    command->add_option("--last", options->last, "Length of the period, up to 400d")
        ->type_name("DURATION")
        ->capture_default_str();
    command
        ->add_option("--journal", options->journal,
                     "Read the ledgers of this journal.dir instead of asking a planner")
        ->type_name("DIR")
        ->excludes("--url", "--config", "--token-file");
    command->add_flag("--json", options->json, "Print the answer of /v1/usage");
    command->add_flag("--csv", options->csv, "Print CSV")->excludes("--json");
    command->add_flag("--hourly", options->hourly, "With --csv or --json, list each hour");
    command->footer(
        "HOURS is the time with data. Costs need the setting price; (part): only some hours had one.\n"
        "Exit codes: 0 done, 1 unreachable or no ledger, 2 invalid usage or unknown model.\n"
        "Examples:\n"
        "  dynaplan usage --last 7d\n"
        "  dynaplan usage chat --last 30d --hourly --csv\n"
        "  dynaplan usage --journal journal");
    command->callback([options, &exit_code] { exit_code = run_usage(*options); });
}

}  // namespace dynaplan::app
