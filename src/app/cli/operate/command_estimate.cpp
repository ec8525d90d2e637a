// `dynaplan estimate`: what the models in a Prometheus server would have cost with Dynaplan.
#include <cmath>
#include <ctime>
#include <memory>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/operate/text_table.hpp"
#include "app/cli/operate/what_if_flags.hpp"
#include "app/config/config_load.hpp"
#include "app/input/files.hpp"
#include "app/input/model_estimates.hpp"
#include "app/input/prometheus_history.hpp"
#include "core/plural.hpp"
#include "core/printable.hpp"
#include "estimate/estimate_json.hpp"
#include "estimate/notes.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;

struct EstimateOptions {
    std::string url;
    std::string period = "14d";
    std::optional<std::string> selector;
    std::optional<std::string> config;
    std::string replica_label;
    std::optional<double> ttft_ms;
    std::optional<double> itl_ms;
    std::int64_t step_s = 60;
    int min_replicas = 1;
    estimate::EstimateSettings settings;
    WhatIfFlags what_ifs;
    std::optional<std::string> html;
    bool json = false;
};

Result<traffic::HistoryQuery> query_of(const EstimateOptions& options) {
    if (!is_http_url(options.url))
        return failure("the URL must start with http:// or https://, as in http://prometheus:9090");
    HistoryRequest request{.source = options.url, .options = {options.period, options.selector}};
    request.reader.row_seconds = static_cast<double>(options.step_s);
    return history_query_of(request);
}

Result<EstimateRequest> request_of(const EstimateOptions& options) {
    const auto query = query_of(options);
    if (!query) return tl::unexpected{query.error()};
    const auto what_ifs = options.what_ifs.read();
    if (!what_ifs) return tl::unexpected{what_ifs.error()};
    const LoadedConfig loaded = load_config({options.config, {}, process_environment(), true});
    if (!loaded.ok()) return failure(fmt::format("{}", fmt::join(loaded.problems, "\n")));
    const auto server = history_server_of(options.url, loaded.config);
    if (!server) return tl::unexpected{server.error()};
    if (const auto note = history_access_note(options.url, loaded.config)) tell_lines("warning: ", {*note});

    const auto in_seconds = [](std::optional<double> ms) {
        return ms ? std::optional{*ms / 1000.0} : std::nullopt;
    };
    EstimateRequest request{*server, *query, options.replica_label, options.settings};
    request.settings.ttft_s = in_seconds(options.ttft_ms);
    request.settings.itl_s = in_seconds(options.itl_ms);
    request.settings.min_replicas = options.min_replicas;
    request.settings.what_ifs = *what_ifs;
    return request;
}

std::string figures_text(const ordered_json& row, const std::string& prefix) {
    const std::optional<double> hours = number_at(row, (prefix + "gpu_hours").c_str());
    const std::optional<double> attainment = number_at(row, (prefix + "attainment").c_str());
    return figure_text(hours) + (attainment ? " at " + share_text(attainment) : "");
}

// The range is rounded outward. It is a loss only if all of it is.
std::string saved_text(const ordered_json& row) {
    constexpr double rounding = 1e-6;
    const std::optional<double> least = number_at(row, "saved_gpu_hours_ratio_min");
    const std::optional<double> most = number_at(row, "saved_gpu_hours_ratio_max");
    if (!least || !most) return "-";
    const auto low = std::llround(std::floor(100.0 * *least + rounding));
    const auto high = std::llround(std::ceil(100.0 * *most - rounding));
    if (row.value("saving_is_bound", false) && low >= 0 && high > low)
        return fmt::format("at least {}%", low);
    const auto range = [](long long from, long long to) {
        return from == to ? fmt::format("{}%", to) : fmt::format("{}% to {}%", from, to);
    };
    return high < 0 ? "loss of " + range(-high, -low) : range(low, high);
}

// A target inside a bucket of a histogram leaves the attainment open.
std::string attainment_note(const ordered_json& row) {
    constexpr double noticed_share = 0.005;
    const std::optional<double> least = number_at(row, "attainment_min");
    const std::optional<double> most = number_at(row, "attainment_max");
    if (most.value_or(0.0) - least.value_or(0.0) < noticed_share) return {};
    return fmt::format(
        "a target lies inside a bucket of its histogram, so today's attainment may be {} to {}",
        share_text(least), share_text(most));
}

TextRow estimate_row(const std::string& name, const ordered_json& row) {
    constexpr double day_h = 24.0;
    const std::optional<double> hours = number_at(row, "hours");
    TextRow cells{name,
                  figure_text(hours ? std::optional{*hours / day_h} : std::nullopt),
                  figure_text(number_at(row, "ttft_ms")),
                  figure_text(number_at(row, "itl_ms")),
                  figures_text(row, ""),
                  figures_text(row, "advised_"),
                  saved_text(row),
                  row.value("confidence", "")};
    for (const ordered_json& entry : row.at("what_if")) cells.push_back(figures_text(entry, ""));
    return cells;
}

std::string estimate_text(const ordered_json& all, const EstimateOptions& options) {
    std::vector<TextRow> rows{
        {"MODEL", "DAYS", "TTFT MS", "ITL MS", "TODAY", "WITH DYNAPLAN", "SAVING", "CONFIDENCE"}};
    for (const ordered_json& entry : all.at("total").at("what_if"))
        rows.front().push_back(what_if_heading(entry));
    Notes counted;
    Notes notes;
    for (const ordered_json& row : all.at("models")) {
        rows.push_back(estimate_row(row.value("label", ""), row));
        counted.add(row.value("counted", ""), row.value("label", ""));
        notes.add(attainment_note(row), row.value("label", ""));
        for (const std::string& note : row.value("notes", std::vector<std::string>{}))
            notes.add(note, row.value("label", ""));
    }
    if (rows.size() > 2) rows.push_back(estimate_row("total", all.at("total")));
    std::string text = table_text(rows);
    text += fmt::format(
        "Each fleet shows its GPU-hours and its requests within the targets. Dynaplan aims at {}%, and keeps "
        "at least {}.\n",
        options.settings.slo_attainment, pluralized(options.min_replicas, "replica"));
    if (!options.ttft_ms || !options.itl_ms)
        text += "Without --ttft and --itl, the targets are the latencies that each model delivers today.\n";
    return text + counted.lines() + notes.lines() + "Period: " + all.value("from", "") + " to " +
           all.value("to", "") + ".\n";
}

int run_estimate(const EstimateOptions& options) {
    const auto request = request_of(options);
    if (!request) return tell_failure("estimate", request.error().message, exit_code::usage);
    watch_interrupt();
    const auto found = estimate_models(*request);
    if (!found)
        return tell_failure("estimate", options.url + ": " + found.error().message,
                            interrupted() ? exit_code::interrupted : exit_code::failed);
    tell_lines("warning: ", found->warnings);
    for (const estimate::Estimate& model : found->models) {
        for (const std::string& warning : model.warnings)
            tell_lines("warning: ", {printable(estimate::label_of(model, found->models) + ": " + warning)});
    }
    const std::string json = estimate::estimate_json(found->models, request->settings, request->query.period);
    const std::string table = estimate_text(ordered_json::parse(json), options);
    print_output(options.json ? json + '\n' : table);
    if (options.html) {
        if (const auto written = write_in_place(*options.html, estimate::estimate_page(found->models, table));
            !written)
            return tell_failure("estimate", written.error().message);
    }
    const auto is_unreadable = [](const estimate::Estimate& model) {
        return model.doubts.contains(estimate::Doubt::unreadable);
    };
    return std::ranges::all_of(found->models, is_unreadable) ? exit_code::failed : exit_code::done;
}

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

}  // namespace dynaplan::app
