#include "app/serve/models_json.hpp"

#include <algorithm>
#include <cmath>
#include <map>

#include <boost/algorithm/string/join.hpp>

#include "app/serve/node_planner.hpp"
#include "wire/base/json_units.hpp"

namespace dynaplan::app {
namespace {

constexpr std::size_t most_named = 20;

struct Team {
    std::int64_t models = 0;
    double gpus = 0.0;
    double measured_gpus = 0.0;
    std::int64_t wanted_gpus = 0;
    std::optional<double> cost_per_hour{};
    ledger::GpuParts paid_gpus{};

    void add_cost(std::optional<double> more) {
        if (more) cost_per_hour = cost_per_hour.value_or(0.0) + *more;
    }
};

// The bill has every pod, at the price of its node.
void charge_teams(std::map<std::string, Team>& teams, const ledger::Bill& bill, bool is_priced) {
    for (auto& [name, team] : teams) {
        if (is_priced) team.cost_per_hour = 0.0;
    }
    for (const auto& [payer, charge] : bill) {
        Team& team = teams[payer.name_space];
        team.paid_gpus.at(index_of(payer.part)) += charge.gpus;
        if (is_priced) team.add_cost(charge.cost);
    }
}

void write_paid_gpus(wire::JsonWriter& w, const ledger::GpuParts& gpus) {
    w.key("paid_gpus").begin_object();
    for (std::size_t i = 0; i < index_of(ledger::GpuPart::idle); ++i)
        w.member(ledger::gpu_part_names.at(i), gpus.at(i));
    w.end_object();
}

std::string some_of(std::vector<std::string> names) {
    const std::size_t count = names.size();
    names.resize(std::min(count, most_named));
    return boost::algorithm::join(names, ", ") +
           (count > most_named ? " and " + std::to_string(count - most_named) + " more" : "");
}

}  // namespace

void write_models(wire::JsonWriter& w, const ModelTable& table) {
    w.member("models_listed", table.unread_namespaces().empty()).key("models").begin_array();
    for (const auto& [name, record] : table.records()) {
        const std::string& problem = problem_of(record);
        w.begin_object().member("name", name).member("namespace", record.name_space);
        w.member("source", to_string(record.source)).member("state", to_string(record.state));
        w.member("message", record.verdict.message);
        explain::write_conditions(w, conditions_of(record));
        w.member_or_null("problem", problem.empty() ? std::nullopt : std::optional{problem});
        w.member("since", std::round(seconds_of(record.since)));
        if (record.unplanned) w.member("gpus", record.unplanned->gpus.count());
        w.member("scaling_stopped", record.scaling_stopped).end_object();
    }
    w.end_array();
}

void write_teams(wire::JsonWriter& w, const std::vector<std::unique_ptr<ServedDeployment>>& deployments,
                 const ModelTable& table, const ServeBudget& budget, NodePlanner& nodes) {
    std::map<std::string, Team> teams;
    for (const auto& [name, record] : table.records()) {
        if (!record.unplanned) continue;
        Team& team = teams[record.name_space];
        const auto gpus = static_cast<double>(record.unplanned->gpus.count());
        team.gpus += gpus;
        if (record.running) continue;
        ++team.models;
        if (const auto price = gpu_price_of(nodes.prices(), record.unplanned->gpu_type))
            team.add_cost(gpus * *price);
    }
    for (const auto& deployment : deployments) {
        Team& team = teams[budget_namespace(*deployment)];
        ledger::Rates rates = deployment->meter().rates().value_or(ledger::Rates{});
        if (const ModelRecord* record = table.find(deployment->name());
            record != nullptr && record->unplanned)
            rates.gpus = 0.0;  // they are counted above
        ++team.models;
        team.gpus += rates.gpus;
        if (deployment->service().planner().config().measure_only) team.measured_gpus += rates.gpus;
        team.add_cost(rates.cost_per_hour);
        if (const auto seat = budget.seat_of(deployment->name()))
            team.wanted_gpus += budget.shared().wanted(*seat).value_or(Gpus{0}).count();
    }
    const ledger::NodeRates paid = nodes.meter().rates().value_or(ledger::NodeRates{});
    if (paid.bill) charge_teams(teams, *paid.bill, paid.cost_per_hour.has_value());
    w.key("teams").begin_array();
    for (const auto& [name, team] : teams) {
        const budget::Quota quota =
            budget::quota_of(budget.shared().arbiter().config().quotas.namespaces, name);
        w.begin_object().member("namespace", name).member("models", team.models).member("gpus", team.gpus);
        w.member("measured_gpus", team.measured_gpus);
        w.member("wanted_gpus", team.wanted_gpus).member_or_null("gpu_limit", wire::count_of(quota.most));
        if (paid.bill) write_paid_gpus(w, team.paid_gpus);
        w.member_or_null("cost_per_hour", team.cost_per_hour).end_object();
    }
    w.end_array();
}

explain::Conditions conditions_of(const ModelRecord& record) {
    const bool is_stopped = record.state == ModelState::refused || record.state == ModelState::failed ||
                            record.state == ModelState::no_engine ||
                            (record.removal && record.verdict.is_warning);
    if (!record.verdict.in_status && (record.running || !is_stopped)) return {};
    explain::Condition found{
        is_stopped ? explain::ConditionType::not_scaled : explain::ConditionType::settings_refused,
        record.verdict.message};
    if (is_stopped) found.since = record.since;
    if (record.scaling_stopped) found.severity = explain::Severity::critical;
    if (!is_stopped && !record.scaling_stopped && problem_of(record).empty())
        found = explain::remark(found.message);
    return explain::ranked({found});
}

explain::Conditions config_conditions(const ModelTable& table, const std::string& problem) {
    if (problem.empty()) return {};
    const bool is_whole = !table.problems().empty() || table.find("") != nullptr;
    return {explain::remark((is_whole ? "The configuration file is not in force: "
                                      : "The configuration file is in force, except for some entries: ") +
                                problem,
                            explain::ConditionType::config_invalid)};
}

std::vector<std::string> label_warnings(const ModelTable& table) {
    std::vector<std::string> lines;
    for (const std::string& name_space : table.unread_namespaces())
        lines.push_back("the workloads of the namespace " + name_space + " have not been listed yet");
    std::size_t refused = 0;
    for (const auto& [model, record] : table.records()) {
        if (record.verdict.in_status && !record.running && !record.removal && ++refused <= most_named)
            lines.push_back(model + ": " + record.verdict.message);
    }
    if (refused > most_named)
        lines.push_back(std::to_string(refused) + " labelled models are refused in all; see their Events");
    return lines;
}

Unreached unreached_models(const ModelTable& table) {
    std::vector<std::string> starting;
    std::vector<std::string> refused;
    for (const auto& [name, record] : table.records()) {
        if (!record.running && !record.removal)
            (record.state == ModelState::refused ? refused : starting).push_back(name);
    }
    std::vector<std::string> errors;
    if (const auto& unread = table.unread_namespaces(); !unread.empty())
        errors.push_back("the workloads of these namespaces have not been listed: " +
                         some_of({unread.begin(), unread.end()}));
    if (!starting.empty()) errors.push_back("these models have not started: " + some_of(starting));
    Unreached unreached;
    if (!errors.empty())
        unreached.error = boost::algorithm::join(errors, "; ") +
                          "; run the command again, or use the annotation dynaplan/pause on their workloads";
    if (!refused.empty())
        unreached.warning =
            "this does not apply to the refused models, which are not scaled now: " + some_of(refused);
    return unreached;
}

}  // namespace dynaplan::app
