#include "app/cli/operate/engine_text.hpp"

#include <algorithm>
#include <vector>

#include "app/cli/operate/text_table.hpp"
#include "core/printable.hpp"

namespace dynaplan::app {

namespace {

std::string marked_figure(const nlohmann::ordered_json& figure) {
    if (!figure.is_object()) return "-";
    return (figure.value("measured", false) ? "" : "~") + figure_text(number_at(figure, "value"));
}

std::string capacity_range_text(const nlohmann::ordered_json& engine) {
    if (!engine.contains("rps_min")) return "-";
    return figure_text(number_at(engine, "rps_min")) + " to " + figure_text(number_at(engine, "rps_max"));
}

std::string engine_name(const nlohmann::ordered_json& engine, bool with_rank) {
    return engine.value("worker_id", "") + (with_rank ? '/' + engine.at("dp_rank").dump() : "") +
           (engine.value("silent", false) ? " (silent)" : "");
}

// The speed and the capacity are those of the whole engine, so only its first table has them.
std::string pass_table(const nlohmann::ordered_json& engines, const std::string& phase,
                       const nlohmann::ordered_json& batches, bool is_first) {
    const bool has_ranks =
        std::ranges::any_of(engines, [](const auto& engine) { return engine.at("dp_rank") != 0; });
    const bool has_pools =
        std::ranges::any_of(engines, [](const auto& engine) { return engine.contains("pool"); });
    std::vector<TextRow> rows{{"ENGINE"}};
    if (has_pools) rows.back().emplace_back("POOL");
    for (const auto& batch : batches) rows.back().push_back("AT " + batch.dump());
    rows.back().emplace_back("LARGEST");
    if (is_first) rows.back().insert(rows.back().end(), {"SPEED", "CAPACITY", "RANGE", "BOTTLENECK"});
    for (const auto& engine : engines) {
        TextRow& row = rows.emplace_back(1, engine_name(engine, has_ranks));
        if (has_pools) row.push_back(engine.value("pool", "-"));
        for (const auto& time : engine.at(phase).at("pass_ms")) row.push_back(marked_figure(time));
        row.push_back(figure_text(number_at(engine.at(phase), "largest_batch")));
        if (!is_first) continue;
        row.push_back(marked_figure(engine.at("speed")));
        row.push_back(marked_figure(engine.at("capacity_rps")));
        row.push_back(capacity_range_text(engine));
        row.push_back(engine.value("bottleneck", "-"));
    }
    return table_text(rows);
}

std::string note_line(const nlohmann::ordered_json& object) {
    const std::string note = object.value("note", "");
    return note.empty() ? "" : printable(note) + '\n';
}

std::string role_engines_text(const std::string& model, const nlohmann::ordered_json& role) {
    std::string text;
    for (const auto& [phase, scale] : role.at("scales").items()) {
        const bool is_first = text.empty();
        text += phase == "prefill" ? "\nPrefill passes of " + model + ", in ms by prompt tokens:\n"
                                   : "\nDecode passes of " + model + ", in ms by requests:\n";
        if (role.at("engines").empty()) break;
        text += pass_table(role.at("engines"), phase, scale.at("batches"), is_first) + note_line(scale);
    }
    return text + note_line(role);
}

}  // namespace

std::string engines_text(const nlohmann::ordered_json& answer) {
    std::string text;
    bool has_engines = false;
    for (const auto& row : answer.at("deployments")) {
        for (const auto& role : row.at("roles")) {
            text += role_engines_text(printable(row.value("name", "")), role);
            has_engines = has_engines || !role.at("engines").empty();
        }
    }
    if (text.empty()) return "No model runs; dynaplan status tells why.\n";
    text.erase(0, 1);  // a blank line separates the tables
    if (!has_engines) return text;
    return text +
           "\nSPEED is relative to the median engine, and CAPACITY is in requests/s.\n"
           "RANGE holds the true capacity about nine times in ten.\n"
           "A ~ marks an estimate that no measured pass confirms, and a - what is not known.\n";
}

}  // namespace dynaplan::app
