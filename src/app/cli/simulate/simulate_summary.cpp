#include "app/cli/simulate/simulate_summary.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <utility>
#include <vector>

#include "app/cli/simulate/simulate_costs.hpp"
#include "app/input/trace_totals.hpp"
#include "core/plural.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;

double number_at(const ordered_json& object, const char* key) { return object.at(key).get<double>(); }
std::string text_at(const ordered_json& object, const char* key) { return object.value(key, ""); }

std::string about_text(const ordered_json& row) {
    return row.contains("about") ? "  " + text_at(row, "about") : "";
}

std::string introduction(const ordered_json& s) {
    std::string out = fmt::format(
        "{}: {} in {}, {}\n{}{}, {}, startup time {:g} s; targets TTFT {:g} ms, ITL {:g} ms\n",
        text_at(s, "workload"), pluralized(s["rows"][0]["requests"].get<std::int64_t>(), "request"),
        span_text(Seconds{number_at(s, "length_s")}), pluralized(s["seeds"].get<std::int64_t>(), "seed"),
        s.contains("trace") ? text_at(s["trace"], "text") + "\n" : "", text_at(s, "mode"),
        text_at(s, "engines"), number_at(s, "startup_s"), number_at(s, "target_ttft_ms"),
        number_at(s, "target_itl_ms"));
    for (const ordered_json& note : s["notes"]) out += note.get<std::string>() + "\n";
    return out + "\n";
}

// An input that is the same for all roles takes one line, without a role.
std::string inputs_text(const ordered_json& inputs) {
    std::vector<std::array<std::string, 4>> lines{{"input", "value", "origin", "change with"}};
    for (const auto& item : inputs.items()) {
        const ordered_json& input = item.value();
        const std::string name =
            item.key().starts_with("pools.") ? item.key() : item.key().substr(item.key().find('.') + 1);
        const ordered_json prefill = inputs.value("prefill." + name, input);
        const ordered_json decode = inputs.value("decode." + name, input);
        const bool same = prefill["value"] == decode["value"] && prefill["origin"] == decode["origin"];
        if (same && item.key().starts_with("decode.") && inputs.contains("prefill." + name)) continue;
        std::string change = text_at(input, "change");
        if (same && prefill["change"] != decode["change"])
            change.replace(change.find("prefill"), 7, "{prefill,decode}");
        const ordered_json& value = input["value"];
        lines.push_back(
            {same ? name : item.key(),
             value.is_string() ? value.get<std::string>() : fmt::format("{:.9g}", value.get<double>()),
             text_at(input, "origin") + (input.contains("from") ? " (" + text_at(input, "from") + ")" : ""),
             change});
    }
    std::array<std::size_t, 3> widths{};
    for (const auto& line : lines) {
        constexpr std::size_t widest = 32;  // a longer cell shifts only its own line
        for (std::size_t i = 0; i < widths.size(); ++i)
            widths[i] = std::max(widths[i], line[i].size() > widest ? 0 : line[i].size());
    }
    std::string out;
    for (const auto& line : lines)
        out += fmt::format("{:<{}}  {:<{}}  {:<{}}  {}\n", line[0], widths[0], line[1], widths[1], line[2],
                           widths[2], line[3]);
    return out + "\n";
}

// Row names are values in the JSON output, so the table has its own labels.
std::string label_of(const ordered_json& row) {
    std::string name = text_at(row, "name");
    if (row["policy"].get<bool>()) return name;
    if (name == "clairvoyant schedule") return "oracle";
    return name == "never short" ? "overprovisioned" : name;
}

std::string table_text(const ordered_json& rows) {
    std::size_t width = 8;
    for (const ordered_json& r : rows) width = std::max(width, label_of(r).size());
    std::string out =
        fmt::format("{:<{}} {:>14} {:>7} {:>9} {:>8} {:>9} {:>9} {:>11} {:>9} {:>9} {:>7}\n", "policy", width,
                    "SLO attainment", "spread", "TTFT p95", "ITL p95", "GPU-hours", "vs oracle",
                    "goodput/GPU", "changes/h", "reversals", "silent");
    for (const ordered_json& r : rows) {
        const auto n = [&](const char* key) { return number_at(r, key); };
        const char* ratio = "gpu_hours_over_clairvoyant";
        out += fmt::format(
            "{:<{}} {:>12.1f} % {:>7.1f} {:>6.0f} ms {:>5.1f} ms {:>9.2f} {:>9} {:>11.2f} {:>9.1f} {:>9.1f} "
            "{:>5.0f} s{}\n",
            label_of(r), width, 100.0 * n("attainment"), 100.0 * n("attainment_spread"),
            r["ttft_ms"][1].get<double>(), r["itl_ms"][1].get<double>(), n("gpu_hours"),
            r.contains(ratio) ? fmt::format("{:.2f}", n(ratio)) : "-", n("goodput_per_gpu_rps"),
            n("changes_per_hour"), n("reversals_per_hour"), n("silent_hold_s"), about_text(r));
        if (n("below_minimum") + n("over_budget") > 0.0) {
            out += fmt::format("{:<{}} decisions below the minimum: {:.0f}, over the budget: {:.0f}\n", "",
                               width, n("below_minimum"), n("over_budget"));
        }
    }
    return out;
}

// What each policy was doing while most requests were late, if that lasted a minute or more.
std::string late_text(const ordered_json& rows) {
    std::string out;
    for (const ordered_json& r : rows) {
        std::vector<std::pair<std::string, double>> reasons;
        for (const auto& item : r["above_target_by_reason_s"].items())
            reasons.emplace_back(item.key(), item.value().get<double>());
        if (number_at(r, "above_target_s") < 60.0 || reasons.empty()) continue;
        std::ranges::stable_sort(reasons, std::greater{}, &std::pair<std::string, double>::second);
        out += fmt::format("{} was above target for {:.0f} s", label_of(r), number_at(r, "above_target_s"));
        const char* separator = ":";
        for (const auto& [reason, seconds] : reasons)
            out += fmt::format("{} {} {:.0f} s", std::exchange(separator, ","), reason, seconds);
        out += '\n';
    }
    return out.empty() ? out : "\n" + out;
}

constexpr const char* legend =
    "\nSLO attainment: requests that met both targets. spread: its range over the seeds, in points.\n"
    "vs oracle: GPU-hours relative to a schedule that knows the future load.\n"
    "goodput/GPU: requests/s per GPU that met both targets.\n"
    "silent: longest time above target with no scaling and no stated reason.\n";

std::string verdict_text(const ordered_json& verdict) {
    const auto sentences = verdict["sentences"].get<std::vector<std::string>>();
    std::string out =
        fmt::format("\n{}\nAgainst {}:\n", sentences.front(), text_at(verdict["baseline"], "title"));
    const std::size_t width =
        std::max(text_at(verdict["policy"], "name").size(), text_at(verdict["baseline"], "name").size());
    for (const char* key : {"policy", "baseline"}) {
        const ordered_json& r = verdict[key];
        out +=
            fmt::format("  {:<{}} {:>9.2f} GPU-hours {:>6.1f} % SLO attainment{}\n", text_at(r, "name"),
                        width, number_at(r, "gpu_hours"), 100.0 * number_at(r, "attainment"), about_text(r));
    }
    for (std::size_t i = 1; i < sentences.size(); ++i) out += sentences[i] + "\n";
    return out;
}

}  // namespace

std::string summary_text(const std::string& summary) {
    const ordered_json s = ordered_json::parse(summary);
    return introduction(s) + inputs_text(s["inputs"]) + table_text(s["rows"]) + late_text(s["rows"]) +
           legend + (s.contains("pools") ? pool_costs_text(s) : "") + period_costs_text(s) +
           (s.contains("verdict") ? verdict_text(s["verdict"]) : "");
}

}  // namespace dynaplan::app
