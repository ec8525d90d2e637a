#include "app/cli/operate/command_status.hpp"

#include <chrono>
#include <thread>

#include <unistd.h>

#include "app/cli/commands.hpp"
#include "app/cli/operate/engine_text.hpp"
#include "app/cli/operate/node_text.hpp"
#include "app/cli/operate/planner_client.hpp"
#include "app/cli/operate/text_table.hpp"
#include "app/input/files.hpp"
#include "core/printable.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::app {

namespace {

bool gives_advice(const nlohmann::ordered_json& row) {
    return row.value("advisory", false) && !row.value("measure_only", false);
}

TextRow status_row(const nlohmann::ordered_json& row) {
    std::string replicas;
    std::string load;
    const auto roles = row.value("roles", nlohmann::ordered_json::object());
    for (const auto& role : roles) {
        const char* joint = replicas.empty() ? "" : " + ";
        replicas +=
            joint + figure_text(number_at(role, "ready")) + '/' + figure_text(number_at(role, "desired"));
        load += joint + figure_text(number_at(role, "load"));
    }
    const auto attainment = number_at(row, "attainment");
    const bool estimated = attainment && row.value("attainment_source", "") == "estimated";
    const std::string attained = (estimated ? "~" : "") + share_text(attainment) + " of " +
                                 wire::brief(row.value("slo_attainment", 0.0), 5) + '%';
    return {row.value("name", ""),
            replicas,
            figure_text(number_at(row, "gpus")),
            figure_text(number_at(row, "requests_per_second")),
            load,
            row.value("measure_only", false) ? "-" : attained,
            figure_text(number_at(row, "cost_per_hour")),
            row.value("activity", "")};
}

// As in "3 + 5 (spot 4, on-demand 1)".
std::string advice_text(const nlohmann::ordered_json& row) {
    if (!gives_advice(row)) return "-";
    std::string text;
    for (const auto& role : row.value("roles", nlohmann::ordered_json::object())) {
        text += (text.empty() ? "" : " + ") + figure_text(number_at(role, "advised"));
        const auto counts = role.value("advised_pools", nlohmann::ordered_json::object());
        std::string pools;
        for (const auto& pool : counts.items())
            pools += (pools.empty() ? " (" : ", ") + pool.key() + ' ' + pool.value().dump();
        if (!pools.empty()) text += pools + ')';
    }
    return text;
}

// Adds the column STATE, and a row for each model that does not run, unless STATUS tells every state.
void add_states(std::vector<TextRow>& rows, const nlohmann::ordered_json& status) {
    const auto models = status.value("models", nlohmann::ordered_json::array());
    const auto is_told = [](const nlohmann::ordered_json& model) {
        const std::string state = model.value("state", "");
        return state == "scaling" || state == "advising" || state == "measuring";
    };
    if (std::ranges::all_of(models, is_told)) return;
    rows.front().insert(rows.front().end() - 1, "STATE");
    const std::size_t columns = rows.front().size();
    for (const auto& model : models) {
        const std::string state = model.value("state", "");
        const auto row = std::find_if(rows.begin() + 1, rows.end(), [&](const TextRow& one) {
            return one.front() == model.value("name", "");
        });
        if (row != rows.end()) {
            const auto& running = status.at("deployments");
            const auto place = static_cast<std::size_t>(row - rows.begin() - 1);
            const bool is_paused =
                state == "scaling" && place < running.size() && running[place].value("paused", false);
            row->insert(row->end() - 1, is_paused ? "paused" : state);
            continue;
        }
        TextRow& added = rows.emplace_back(columns, "-");
        added.front() = model.value("name", "");
        if (const auto gpus = number_at(model, "gpus")) added[2] = figure_text(gpus);
        added[columns - 2] = state;
        // The cause of a refusal is among the warnings.
        added.back() = state == "refused" || state == "failed" ? "Not scaled." : model.value("message", "");
    }
}

std::string condition_text(const nlohmann::ordered_json& condition) {
    const std::string remedy = condition.value("remedy", "");
    return condition.value("message", "") + (remedy.empty() ? "" : ' ' + remedy);
}

std::string status_text(const nlohmann::ordered_json& status) {
    std::vector<TextRow> rows{{"MODEL", "READY", "GPUS", "REQ/S", "LOAD", "ATTAINMENT", "COST/H", "STATUS"}};
    const bool advises = std::ranges::any_of(status.at("deployments"), gives_advice);
    if (advises) rows.front().insert(rows.front().end() - 1, "ADVISED");
    std::string notes;
    const auto warn = [&notes](const std::string& text) { notes += "warning: " + printable(text) + '\n'; };
    const auto conditions_in = [](const nlohmann::ordered_json& object) {
        return object.value("conditions", nlohmann::ordered_json::array());
    };
    for (const auto& one : conditions_in(status)) warn(condition_text(one));
    std::optional<double> gpus = 0.0;  // unknown if that of any model is
    for (const auto& row : status.at("deployments")) {
        rows.push_back(status_row(row));
        if (advises) rows.back().insert(rows.back().end() - 1, advice_text(row));
        // A model that is only measured counts against no budget.
        const auto own = row.value("measure_only", false) ? std::optional{0.0} : number_at(row, "gpus");
        gpus = gpus && own ? std::optional{*gpus + *own} : std::nullopt;
        for (const auto& one : conditions_in(row)) {
            const std::string text = condition_text(one);
            // The process has the same one.
            const bool is_told = one.value("type", "") == "ConfigInvalid" && status.contains("conditions");
            if (text != rows.back().back() && !is_told) warn(rows.back().front() + ": " + text);
        }
        for (const std::string& note : row.value("notes", std::vector<std::string>{}))
            notes += printable(rows.back().front() + ": " + note) + '\n';
    }
    if (!status.value("models_listed", true)) gpus.reset();
    for (const auto& model : status.value("models", nlohmann::ordered_json::array())) {
        const std::string state = model.value("state", "");
        const auto own = number_at(model, "gpus");
        const bool is_unknown = !own && (state == "starting" || state == "failed");
        gpus = gpus && !is_unknown ? std::optional{*gpus + own.value_or(0.0)} : std::nullopt;
    }
    const auto budget = number_at(status, "budget");
    add_states(rows, status);
    if (rows.size() == 1 && status.value("models_listed", true))
        notes +=
            "There is no model yet. Label a workload with dynaplan/managed=true, or add an entry to "
            "deployments in the configuration.\n";
    return table_text(rows) + teams_text(status) +
           (budget && gpus ? figure_text(gpus) + " of " + figure_text(budget) + " GPUs are in use.\n" : "") +
           notes + node_status_text(status);
}

// In the form that a setting takes.
std::string milliseconds_text(const nlohmann::ordered_json& object, const char* key) {
    const auto value = number_at(object, key);
    return value ? wire::brief(*value) + "ms" : "-";
}

std::string role_counts_text(const nlohmann::ordered_json& counts) {
    std::string text;
    for (const auto& count : counts) text += (text.empty() ? "" : " + ") + count.dump();
    return text;
}

// Unless `always`, this is empty for a model whose targets are chosen and can be met.
std::string targets_text(const nlohmann::ordered_json& row, bool always) {
    if (!row.contains("targets")) return "";
    const auto& targets = row.at("targets");
    bool wanted = always || row.value("measure_only", false);
    std::vector<TextRow> latencies{{"LATENCY", "IDLE", "P50", "P90", "P99", "TARGET"}};
    for (const auto& [name, label] : {std::pair{"ttft", "TTFT"}, {"itl", "ITL"}}) {
        if (!targets.contains(name)) continue;
        wanted = wanted || targets.at(name).value("unreachable", false);
        latencies.push_back({label});
        for (const char* key : {"idle_ms", "p50_ms", "p90_ms", "p99_ms", "target_ms"})
            latencies.back().push_back(milliseconds_text(targets.at(name), key));
    }
    if (!wanted) return "";
    std::vector<TextRow> options{{"TTFT", "ITL", "REPLICAS NOW", "AT PEAK"}};
    for (const auto& option : targets.at("options")) {
        options.push_back({milliseconds_text(option, "ttft_ms"), milliseconds_text(option, "itl_ms"),
                           role_counts_text(option.at("replicas")),
                           role_counts_text(option.at("peak_replicas"))});
    }
    return "\nTargets for " + printable(row.value("name", "")) + ":\n" + table_text(latencies) +
           (options.size() > 1 ? '\n' + table_text(options) : "") + printable(targets.value("note", "")) +
           '\n';
}

int print_status(const StatusOptions& options) {
    const PlannerAnswer status =
        call_planner(options.target, "GET", options.engines ? "/v1/engines" : "/v1/status");
    const bool repaints = options.watch && !options.json && ::isatty(STDOUT_FILENO) == 1;
    if (repaints) print_output("\x1b[H\x1b[2J");
    if (!status) return tell_failure("status", status.error().message, status.error().exit_code);
    if (options.json) {
        print_output(status->dump() + '\n');
        return exit_code::done;
    }
    std::string text = options.engines ? engines_text(*status) : status_text(*status);
    for (const auto& row : status->at("deployments")) text += targets_text(row, options.targets);
    print_output(text + (options.watch && !repaints ? "\n" : ""));
    return exit_code::done;
}

// A planner that is away, as during an upgrade, does not end the watch.
int watch_status(const StatusOptions& options) {
    constexpr std::chrono::milliseconds step{100};
    constexpr int steps_between = 20;
    watch_interrupt();
    for (int steps = 0; !interrupted(); steps = (steps + 1) % steps_between) {
        if (steps == 0 && print_status(options) == exit_code::usage) return exit_code::usage;
        std::this_thread::sleep_for(step);
    }
    return exit_code::interrupted;
}

}  // namespace

int run_status(const StatusOptions& options) {
    return options.watch ? watch_status(options) : print_status(options);
}

}  // namespace dynaplan::app
