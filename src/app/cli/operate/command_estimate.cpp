#include "app/cli/operate/command_estimate.hpp"

#include <ctime>

#include <fmt/format.h>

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

TextRow estimate_row(const std::string& name, const ordered_json& row) {
    constexpr double day_h = 24.0;
    const std::optional<double> hours = number_at(row, "hours");
    const std::string saving = row.value("saving", "");
    TextRow cells{name,
                  figure_text(hours ? std::optional{*hours / day_h} : std::nullopt),
                  figure_text(number_at(row, "ttft_ms")),
                  figure_text(number_at(row, "itl_ms")),
                  figures_text(row, ""),
                  figures_text(row, "advised_"),
                  saving.empty() ? "-" : saving,
                  row.value("confidence", "")};
    for (const ordered_json& entry : row.at("what_if")) cells.push_back(figures_text(entry, ""));
    return cells;
}

std::string idle_nodes_text(const ordered_json& all) {
    std::string caveat = "The saving counts the GPUs of pods. It is money only if their nodes go.\n";
    if (!all.contains("nodes")) return caveat;
    const ordered_json& nodes = all.at("nodes");
    return fmt::format(
               "Today, all GPU nodes have {} GPU-hours in {} node-hours, and no pod holds {:.0f}% of them.\n",
               figure_text(number_at(nodes, "gpu_hours")), figure_text(number_at(nodes, "node_hours")),
               100.0 * nodes.value("idle_gpu_hours", 0.0) / nodes.value("gpu_hours", 1.0)) +
           caveat;
}

estimate::EstimateTable estimate_table(const ordered_json& all, const EstimateOptions& options) {
    std::vector<TextRow> rows{
        {"MODEL", "DAYS", "TTFT MS", "ITL MS", "TODAY", "WITH DYNAPLAN", "SAVING", "CONFIDENCE"}};
    for (const ordered_json& entry : all.at("total").at("what_if"))
        rows.front().push_back(what_if_heading(entry));
    Notes counted;
    Notes notes;
    for (const ordered_json& row : all.at("models")) {
        rows.push_back(estimate_row(row.value("label", ""), row));
        counted.add(row.value("counted", ""), row.value("label", ""));
        for (const std::string& note : row.value("notes", std::vector<std::string>{}))
            notes.add(note, row.value("label", ""));
    }
    if (rows.size() > 2) rows.push_back(estimate_row("total", all.at("total")));
    std::string text = fmt::format(
        "Each fleet shows its GPU-hours and its requests within the targets. Dynaplan aims at {}%, and keeps "
        "at least {}.\n",
        options.settings.slo_attainment, pluralized(options.min_replicas, "replica"));
    if (!options.ttft_ms || !options.itl_ms)
        text += "Without --ttft and --itl, the targets are the latencies that each model delivers today.\n";
    text += idle_nodes_text(all) + counted.lines() + notes.lines() + "Period: " + all.value("from", "") +
            " to " + all.value("to", "") + ".\n";
    return {std::move(rows), std::move(text)};
}

}  // namespace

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
    auto json =
        ordered_json::parse(estimate::estimate_json(found->models, request->settings, request->query.period));
    if (const auto& nodes = found->nodes)
        json["nodes"] = {{"node_hours", nodes->node_hours},
                         {"gpu_hours", nodes->gpu_hours},
                         {"idle_gpu_hours", nodes->idle_gpu_hours}};
    const estimate::EstimateTable table = estimate_table(json, options);
    print_output(options.json ? json.dump() + '\n' : table_text(table.rows) + table.notes);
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

}  // namespace dynaplan::app
