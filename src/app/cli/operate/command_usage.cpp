#include "app/cli/operate/command_usage.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>

#include <boost/algorithm/string/replace.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/node_text.hpp"
#include "app/cli/operate/planner_client.hpp"
#include "app/cli/operate/text_table.hpp"
#include "app/cli/operate/what_if_flags.hpp"
#include "app/cli/period.hpp"
#include "app/usage/stored_usage.hpp"
#include "core/printable.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;

// Figures are money if all hours have a price.
bool is_priced(const ordered_json& row) {
    return number_at(row, "cost") && number_at(row, "priced_hours") == number_at(row, "hours");
}

std::string cost_text(const ordered_json& row) {
    return figure_text(number_at(row, "cost")) + (number_at(row, "cost") && !is_priced(row) ? " (part)" : "");
}

// `fleet` is the beginning of its keys.
std::string fleet_text(const ordered_json& row, const std::string& fleet) {
    const std::optional<double> amount =
        number_at(row, (fleet + (is_priced(row) ? "cost" : "gpu_hours")).c_str());
    return amount ? figure_text(amount) + " at " + share_text(number_at(row, (fleet + "attainment").c_str()))
                  : "-";
}

TextRow usage_row(const std::string& name, const ordered_json& row, bool with_advice, bool with_batch) {
    TextRow cells{name,
                  figure_text(number_at(row, "hours")),
                  figure_text(number_at(row, "gpu_hours")),
                  cost_text(row),
                  figure_text(number_at(row, "cost_per_million_tokens")),
                  figure_text(number_at(row, "requests")),
                  share_text(number_at(row, "attainment"))};
    if (with_advice)
        cells.push_back(fleet_text(row, "advised_") + (row.value("advice_reliable", true) ? "" : " *"));
    for (ordered_json entry : row.value("what_if", ordered_json::array())) {
        for (const char* key : {"hours", "priced_hours"}) entry[key] = row.value(key, 0.0);
        cells.push_back(fleet_text(entry, ""));
    }
    const std::optional<double> useful = number_at(row, "useful_ratio");
    cells.push_back(useful ? std::to_string(std::llround(100.0 * *useful)) + "%" : "-");
    if (with_batch) cells.push_back(figure_text(number_at(row, "batch_tokens")));
    return cells;
}

// `unit` is gpu_hours or cost. Returns the cells of the baseline, the real fleet and the saving.
TextRow compared_cells(const ordered_json& row, const std::string& unit) {
    const auto at = [&row](const std::string& key) { return number_at(row, key.c_str()); };
    const std::optional<double> real = at("real_" + unit);
    if (!real) return {"-", "-", "-"};
    const double low = at("baseline_" + unit + "_low").value_or(0.0);
    const double high = at("baseline_" + unit + "_high").value_or(0.0);
    const std::optional<double> ratio = at("saved_" + unit + "_over_baseline_ratio");
    const auto less_real = [&real](double baseline) {
        constexpr double rounding = 1e-4;  // of a stored amount
        return figure_text(std::abs(baseline - *real) < rounding * baseline ? 0.0 : baseline - *real);
    };
    const std::string mark = row.value("saving_reliable", true) ? "" : " *";
    if (low < high) {
        const auto range_text = [&](const auto& text_of) {
            return "about " + text_of(at("baseline_" + unit).value_or(low)) + " (" + text_of(low) + " to " +
                   text_of(high) + ")";
        };
        return {range_text([](double amount) { return figure_text(amount); }), figure_text(real),
                range_text(less_real) + mark};
    }
    const std::string share = ratio ? " (" + std::to_string(std::llround(100.0 * *ratio)) + "%)" : "";
    return {figure_text(low), figure_text(real), less_real(low) + share + mark};
}

TextRow saving_row(const std::string& name, const ordered_json& row, bool with_cost) {
    TextRow gpus = compared_cells(row, "gpu_hours");
    if (number_at(row, "real_gpu_hours")) {
        gpus[0] += " at " + share_text(number_at(row, "baseline_attainment"));
        gpus[1] += " at " + share_text(number_at(row, "real_attainment"));
    }
    TextRow cells{name, row.value("baseline_name", "-"), figure_text(number_at(row, "baseline_hours"))};
    std::ranges::move(gpus, std::back_inserter(cells));
    if (with_cost) std::ranges::move(compared_cells(row, "cost"), std::back_inserter(cells));
    return cells;
}

// Empty if the planner has scaled no model.
std::string savings_text(const ordered_json& usage) {
    const ordered_json& total = usage.at("total");
    if (!total.contains("baseline_hours"))
        return "This planner is too old to state a saving; use --journal.\n";
    const bool with_cost = number_at(total, "real_cost").has_value();
    std::vector<TextRow> rows{{"MODEL", "BASELINE", "HOURS", "ITS GPU-HOURS", "REAL GPU-HOURS", "SAVED"}};
    if (with_cost) rows.front().insert(rows.front().end(), {"ITS COST", "REAL COST", "SAVED"});
    bool scaled = false;
    for (const ordered_json& row : usage.at("deployments")) {
        rows.push_back(saving_row(row.value("name", ""), row, with_cost));
        scaled = scaled || row.value("baseline_source", "none") != "none";
    }
    if (!scaled) return {};
    if (rows.size() > 2) rows.push_back(saving_row("total", total, with_cost));
    const std::string yardstick = printable(usage.value("yardstick", ""));
    return "\n" + table_text(rows) + "\n" + printable(usage.value("baseline", "")) + "\n" +
           (yardstick.empty() ? "" : yardstick + "\n");
}

std::string namespaces_text(const ordered_json& usage) {
    const ordered_json namespaces = usage.value("namespaces", ordered_json::array());
    if (namespaces.size() < 2) return {};
    // The table of the nodes' bill has the same costs then, and more.
    if (usage.contains("nodes") && usage.at("nodes").value("bill_is_complete", false)) return {};
    std::vector<TextRow> rows{{"NAMESPACE", "MODELS", "GPU-HOURS", "COST", "REQUESTS", "ATTAINMENT"}};
    for (const ordered_json& row : namespaces) {
        const std::string name = row.value("namespace", "");
        rows.push_back({name.empty() ? "-" : name, figure_text(number_at(row, "models")),
                        figure_text(number_at(row, "gpu_hours")), cost_text(row),
                        figure_text(number_at(row, "requests")), share_text(number_at(row, "attainment"))});
    }
    return '\n' + table_text(rows);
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
    const bool with_advice = number_at(usage.at("total"), "advised_gpu_hours").has_value();
    std::vector<TextRow> rows{
        {"MODEL", "HOURS", "GPU-HOURS", "COST", "PER 1M TOKENS", "REQUESTS", "ATTAINMENT"}};
    if (with_advice) rows.front().emplace_back("WITH DYNAPLAN");
    for (const ordered_json& entry : usage.at("total").value("what_if", ordered_json::array()))
        rows.front().push_back(what_if_heading(entry));
    const bool with_batch = number_at(usage.at("total"), "batch_tokens") > 0.0;
    rows.front().emplace_back("USEFUL");
    if (with_batch) rows.front().emplace_back("BATCH TOKENS");
    Notes notes;
    Notes gaps;
    for (const ordered_json& row : usage.at("deployments")) {
        const std::string name = row.value("name", "");
        rows.push_back(usage_row(name, row, with_advice, with_batch));
        for (const char* key : {"notes", "baseline_notes"}) {
            for (const std::string& note : row.value(key, std::vector<std::string>{})) notes.add(note, name);
        }
        gaps.add(gaps_text(row), name);
    }
    if (rows.size() > 2) {
        rows.push_back(usage_row("total", usage.at("total"), with_advice, with_batch));
        rows.back()[1] = "-";
    }
    return table_text(rows) + namespaces_text(usage) + node_usage_text(usage) + savings_text(usage) +
           notes.lines() + "Period: " + usage.value("from", "") + " to " + usage.value("to", "") + ".\n" +
           gaps.lines();
}

// Always in quotes, and never with a first character that makes a spreadsheet compute.
std::string csv_name(const std::string& name) {
    const bool formula =
        !name.empty() && std::string_view{"=+-@"}.find(name.front()) != std::string_view::npos;
    return (formula ? "\"'" : "\"") + boost::algorithm::replace_all_copy(printable(name), "\"", "\"\"") + '"';
}

// Adds a row for each line of the nodes' bill that no model's row has. It has the columns of `like`.
void add_bill_rows(const ordered_json& bill, ordered_json like, const auto& add) {
    for (ordered_json& value : like)
        value = value.is_number() || value.is_null() ? ordered_json{} : ordered_json("");
    like.erase("from");
    for (const ordered_json& line : bill) {
        const std::string use = line.value("use", "");
        if (use == "models") continue;
        const std::string model = line.value("model", "");
        for (const char* key : {"from", "gpu_hours", "cost"}) {
            if (line.contains(key)) like[key] = line.at(key);
        }
        add(ordered_json{{"name", (model.empty() ? "(" : model + " (").append(use).append(")")},
                         {"namespace", line.value("namespace", "")}},
            like);
    }
}

std::string usage_csv(const ordered_json& usage, bool hourly) {
    std::string head;
    std::string lines;
    const auto add = [&](const ordered_json& model, const ordered_json& row) {
        head = "model,from";
        lines += csv_name(model.value("name", "")) + ',' + row.value("from", usage.value("from", ""));
        for (const auto& [key, value] : row.items()) {
            if (!value.is_number() && !value.is_null()) continue;
            head += ',' + key;
            lines += ',' + (value.is_null() ? "" : value.dump());
        }
        for (const std::string key : {"baseline_source", "baseline_name"}) {
            if (!row.contains(key)) continue;
            head += ',' + key;
            lines += ',' + csv_name(row.value(key, ""));
        }
        head += ",namespace";
        lines += ',' + csv_name(model.value("namespace", "")) + '\n';
    };
    ordered_json last = ordered_json::object();
    for (const ordered_json& row : usage.at("deployments")) {
        for (const ordered_json& one : hourly ? row.at("hourly") : ordered_json::array({row}))
            add(row, last = one);
    }
    const ordered_json nodes = usage.value("nodes", ordered_json::object());
    add_bill_rows(nodes.value(hourly ? "hourly_bill" : "bill", ordered_json::array()), last, add);
    return head + '\n' + lines;
}

// Earlier releases ignore `from` and `to`.
bool ignores_times(const ordered_json& answer, const ledger::RangeRequest& asked,
                   const estimate::Period& period) {
    const auto start_of = [](std::int64_t hour) {
        return wire::utc_text(hour * std::llround(ledger::hour_s));
    };
    return (asked.has_times() && answer.value("from", "") != start_of(period.first_hour)) ||
           (asked.to && answer.value("to", "") > start_of(period.last_hour() + 1));
}

PlannerAnswer ask_for_usage(const UsageOptions& options, const ledger::TimeRange& range,
                            const estimate::Period& period) {
    std::string asked;
    for (const double percent : options.what_ifs.slo_attainments)
        asked += "&if_slo_attainment=" + std::to_string(percent);
    for (const double seconds : options.what_ifs.startups_s)
        asked += "&if_startup_time_s=" + std::to_string(seconds);
    PlannerAnswer answer = call_planner(
        options.target, "GET",
        "/v1/usage?" + period_query(options.period, range) + (options.hourly ? "&hourly" : "") + asked);
    if (answer && !asked.empty() && !answer->at("total").contains("what_if"))
        return tl::unexpected{CommandFailure{
            exit_code::failed, "this planner is too old for --if-slo-attainment and --if-startup-time"}};
    if (answer && ignores_times(*answer, options.period, period))
        return tl::unexpected{
            CommandFailure{exit_code::failed, "this planner is too old for --from and --to"}};
    return answer;
}

PlannerAnswer read_usage(const UsageOptions& options) {
    const double now = present_unix_s();
    const auto range = ledger::range_of(options.period, now);
    if (!range) return tl::unexpected{CommandFailure{exit_code::usage, "--" + range.error().message}};
    estimate::Period period = estimate::period_of(*range, now);
    period.hourly = options.hourly;
    const auto what_ifs = options.what_ifs.read();
    if (!what_ifs) return tl::unexpected{CommandFailure{exit_code::usage, what_ifs.error().message}};
    period.what_ifs = *what_ifs;
    if (!options.journal) return ask_for_usage(options, *range, period);
    const Result<std::string> text = stored_usage(*options.journal, options.target.name(), period);
    if (!text) return tl::unexpected{CommandFailure{exit_code::failed, text.error().message}};
    return ordered_json::parse(*text);
}

}  // namespace

int run_usage(const UsageOptions& options) {
    if (options.hourly && !options.csv && !options.json)
        return tell_failure("usage", "--hourly: needs --csv or --json", exit_code::usage);
    const PlannerAnswer usage = read_usage(options);
    if (!usage) return tell_failure("usage", usage.error().message, usage.error().exit_code);
    for (const ordered_json& row : usage->at("deployments")) {
        for (const std::string& warning : row.value("warnings", std::vector<std::string>{}))
            tell_lines("warning: ", {printable(row.value("name", "") + ": " + warning)});
    }
    if (options.csv && usage->contains("nodes")) {
        for (const std::string& warning : usage->at("nodes").value("warnings", std::vector<std::string>{}))
            tell_lines("warning: ", {printable(warning)});
    }
    print_output(options.json  ? usage->dump() + '\n'
                 : options.csv ? usage_csv(*usage, options.hourly)
                               : usage_text(*usage));
    return exit_code::done;
}

}  // namespace dynaplan::app
