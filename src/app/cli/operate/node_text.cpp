#include "app/cli/operate/node_text.hpp"

#include <cmath>
#include <map>

#include <fmt/format.h>

#include "app/cli/operate/text_table.hpp"
#include "core/plural.hpp"

namespace dynaplan::app {

namespace {

// As in "chat 4, chat 2 (spare)".
TextRow node_row(const nlohmann::ordered_json& node) {
    std::string owners;
    double used = 0.0;
    for (const auto& use : node.at("uses")) {
        const std::string kind = use.value("use", "");
        owners += fmt::format("{}{} {}{}", owners.empty() ? "" : ", ", use.value("owner", ""),
                              figure_text(number_at(use, "gpus")), kind == "needed" ? "" : " (" + kind + ')');
        used += use.value("gpus", 0.0);
    }
    const std::optional<double> gpus = number_at(node, "gpus");
    return {node.value("name", ""), figure_text(used) + (gpus ? '/' + figure_text(gpus) : ""),
            owners.empty() ? "-" : owners, node.value("message", "")};
}

std::string sum_text(const nlohmann::ordered_json& parts) {
    double sum = 0.0;
    for (const auto& part : parts) sum += part.get<double>();
    return figure_text(sum);
}

// As in "12 (4 spare, 2 other)".
std::string team_paid_text(const nlohmann::ordered_json& parts) {
    std::string some;
    for (const char* key : {"spare", "other"}) {
        if (number_at(parts, key) > 0.0)
            some += (some.empty() ? " (" : ", ") + figure_text(number_at(parts, key)) + ' ' + key;
    }
    return sum_text(parts) + (some.empty() ? "" : some + ')');
}

TextRow team_row(const nlohmann::ordered_json& team) {
    TextRow row{team.value("namespace", "")};
    for (const char* key : {"models", "gpus", "wanted_gpus", "gpu_limit"})
        row.push_back(figure_text(number_at(team, key)));
    if (const double measured = team.value("measured_gpus", 0.0); measured > 0.0)
        row[2] =
            figure_text(team.value("gpus", 0.0) - measured) + " + " + figure_text(measured) + " measured";
    if (team.contains("paid_gpus")) row.push_back(team_paid_text(team.at("paid_gpus")));
    row.push_back(figure_text(number_at(team, "cost_per_hour")));
    return row;
}

// Some lines of a bill.
struct BillSum {
    std::map<std::string, double> gpu_hours;  // by use
    std::optional<double> cost;

    void add(const nlohmann::ordered_json& line) {
        for (const std::string& use : {line.value("use", ""), std::string{"total"}})
            gpu_hours[use] += line.value("gpu_hours", 0.0);
        if (const auto more = number_at(line, "cost")) cost = cost.value_or(0.0) + *more;
    }
    TextRow row(const std::string& name) {
        TextRow cells{name};
        for (const char* use : {"models", "spare", "other", "idle", "total"})
            cells.push_back(figure_text(gpu_hours[use]));
        cells.push_back(figure_text(cost));
        return cells;
    }
};

std::string bill_text(const nlohmann::ordered_json& bill) {
    std::map<std::pair<bool, std::string>, BillSum> sums;  // the rows of no namespace come last
    BillSum total;
    for (const auto& line : bill) {
        const std::string name = line.value("namespace", "");
        const char* nobody = line.value("use", "") == "idle" ? "(idle)" : "(unknown)";
        sums[{name.empty(), name.empty() ? nobody : name}].add(line);
        total.add(line);
    }
    std::vector<TextRow> rows{{"NAMESPACE", "MODELS", "SPARE", "OTHER", "IDLE", "GPU-HOURS", "COST"}};
    for (auto& [key, sum] : sums) rows.push_back(sum.row(key.second));
    rows.push_back(total.row("total"));
    return table_text(rows);
}

std::string paid_gpus_text(const nlohmann::ordered_json& nodes) {
    if (!nodes.contains("gpus")) return {};
    const auto& gpus = nodes.at("gpus");
    const auto part = [&gpus](const char* key) { return figure_text(number_at(gpus, key)); };
    return fmt::format(
        "{} with {} GPUs{}: {} for models, {} spare, {} for other workloads, {} idle.\n",
        pluralized(std::ssize(nodes.at("list")), "node"), sum_text(gpus),
        nodes.contains("cost_per_hour") ? ", for " + sum_text(nodes.at("cost_per_hour")) + " an hour" : "",
        part("models"), part("spare"), part("other"), part("idle"));
}

}  // namespace

std::string teams_text(const nlohmann::ordered_json& status) {
    const auto teams = status.value("teams", nlohmann::ordered_json::array());
    if (teams.size() < 2) return "";
    std::vector<TextRow> rows{{"NAMESPACE", "MODELS", "GPUS", "WANTED", "LIMIT", "COST/H"}};
    for (const auto& team : teams) rows.push_back(team_row(team));
    if (!teams.front().contains("paid_gpus")) return '\n' + table_text(rows);
    rows.front().insert(rows.front().end() - 1, "PAID GPUS");
    const auto idle = [&status](const std::string& key) {
        const nlohmann::ordered_json::json_pointer path{"/nodes/" + key};
        return figure_text(status.contains(path) ? number_at(status.at(path), "idle") : std::nullopt);
    };
    rows.push_back({"(idle)", "-", "-", "-", "-", idle("gpus"), idle("cost_per_hour")});
    return '\n' + table_text(rows);
}

std::string node_status_text(const nlohmann::ordered_json& status) {
    constexpr std::size_t most_shown = 20;
    if (!status.contains("nodes")) return {};
    const auto& nodes = status.at("nodes");
    const auto& list = nodes.at("list");
    std::vector<TextRow> rows{{"NODE", "GPUS", "USED BY", "STATUS"}};
    for (std::size_t i = 0; i < std::min(list.size(), most_shown); ++i) rows.push_back(node_row(list[i]));
    std::string text = '\n' + (list.empty() ? "" : table_text(rows));
    if (list.size() > most_shown)
        text += fmt::format("These are the {} emptiest of {} nodes. --json lists all.\n", most_shown,
                            list.size());
    text += paid_gpus_text(nodes);
    for (const std::string& note : nodes.value("notes", std::vector<std::string>{}))
        text += printable(note) + '\n';
    return text;
}

std::string node_usage_text(const nlohmann::ordered_json& usage) {
    if (!usage.contains("nodes")) return {};
    const auto& nodes = usage.at("nodes");
    std::string text = "\n";
    if (nodes.contains("paid")) {
        const auto& paid = nodes.at("paid");
        const double all = paid.at("total").value("gpu_hours", 0.0);
        std::vector<TextRow> rows{{"PAID FOR", "GPU-HOURS", "SHARE", "COST"}};
        for (const auto& [key, name] : {std::pair{"models", "models"},
                                        {"spare", "spare replicas"},
                                        {"other", "other workloads"},
                                        {"idle", "idle"},
                                        {"total", "total"}}) {
            const auto& part = paid.at(key);
            rows.push_back(
                {name, figure_text(number_at(part, "gpu_hours")),
                 all > 0.0 ? fmt::format("{:.0f}%", 100.0 * part.value("gpu_hours", 0.0) / all) : "-",
                 figure_text(number_at(part, "cost"))});
        }
        text += table_text(rows);
        if (nodes.contains("bill")) text += '\n' + bill_text(nodes.at("bill"));
    }
    text += printable(nodes.value("summary", "")) + '\n';
    for (const std::string& warning : nodes.value("warnings", std::vector<std::string>{}))
        text += "warning: " + printable(warning) + '\n';
    return text;
}

}  // namespace dynaplan::app
