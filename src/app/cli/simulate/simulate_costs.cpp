#include "app/cli/simulate/simulate_costs.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <utility>

#include "app/cli/simulate/simulate_verdict.hpp"
#include "app/input/trace_totals.hpp"

namespace dynaplan::app {

namespace {

using nlohmann::ordered_json;

std::int64_t priced_pools(const sim::FleetConfig& fleet) {
    return std::ranges::count_if(sim::pools_of(fleet),
                                 [](const sim::Pool& p) { return p.config.price.has_value(); });
}

// Over all seeds.
double mean_replicas(const Outcomes& outcomes, std::size_t pool) {
    double sum = 0.0;
    for (const trial::Outcome& o : outcomes) sum += o.pools[pool].replica_time / o.card.length;
    return sum / static_cast<double>(outcomes.size());
}

ordered_json pool_entry(const PoolConfig& pool, std::size_t index, double price, const Outcomes& outcomes) {
    const double replicas = mean_replicas(outcomes, index);
    const trial::Outcome& first = outcomes.front();
    ordered_json ready = ordered_json::array();
    for (const sim::PoolUse::Count& c : first.pools[index].counts)
        ready.push_back({(c.at - first.course.start).count(), c.serving.count()});
    return {{"name", pool.name},
            {"role", to_string(pool.role)},
            {"price", price},
            {"mean_replicas", replicas},
            {"cost_per_hour", price * replicas},
            {"lost_replicas", first.pools[index].lost},
            {"ready", std::move(ready)}};
}

// Compares the mix with the cheapest pool that does about as well alone.
void conclude_costs(ordered_json& pools, const ordered_json& rows) {
    const auto of = [](const ordered_json& row, const char* key) { return row.at(key).get<double>(); };
    const ordered_json& mix = rows[0];
    const ordered_json* best = nullptr;
    const ordered_json* safest = nullptr;
    for (const ordered_json& row : rows) {
        if (!row.contains("pool")) continue;
        if (safest == nullptr || of(row, "attainment") > of(*safest, "attainment")) safest = &row;
        if (of(row, "attainment") < of(mix, "attainment") - comparable_attainment) continue;
        if (best == nullptr || of(row, "cost_per_hour") < of(*best, "cost_per_hour")) best = &row;
    }
    std::string text = fmt::format("The mix costs {:.2f} an hour at {:.1f} % SLO attainment.",
                                   of(mix, "cost_per_hour"), 100.0 * of(mix, "attainment"));
    if (best != nullptr) {
        const double saving = of(*best, "saving");
        pools["best_alone"] = best->at("pool");
        pools["saving"] = saving;
        text += fmt::format(
            " That is {:.0f} % {} than {} ({:.2f} at {:.1f} %), the cheapest pool with comparable or higher "
            "attainment.",
            100.0 * std::abs(saving), saving < 0.0 ? "more" : "less", best->value("name", ""),
            of(*best, "cost_per_hour"), 100.0 * of(*best, "attainment"));
        if (of(*safest, "attainment") >
            std::max(of(mix, "attainment"), of(*best, "attainment")) + comparable_attainment)
            text += fmt::format(" {} attains {:.1f} %.", safest->value("name", ""),
                                100.0 * of(*safest, "attainment"));
    } else if (safest != nullptr) {
        text += fmt::format(" No single pool comes close: {} attains {:.1f} %.", safest->value("name", ""),
                            100.0 * of(*safest, "attainment"));
    }
    if (pools["priced"] == false) text += " Without a price, a GPU-hour costs 1.";
    pools["text"] = text;
}

std::string period_saving_text(const ordered_json& row) {
    if (row.contains("hindsight")) return "yardstick";
    return row.contains("saving") ? fmt::format("{} %", std::lround(100.0 * row.value("saving", 0.0))) : "-";
}

}  // namespace

void add_period_costs(ordered_json& summary, ordered_json rows, const Simulation& simulation,
                      const Comparison& comparison) {
    const trial::Setup& setup = simulation.contestants.front().setup;
    const std::int64_t priced = priced_pools(setup.fleet);
    const bool all_priced = priced == std::ssize(sim::pools_of(setup.fleet));
    for (std::size_t i = 1; i < rows.size(); ++i) {
        if (const double cost = rows[i]["cost"].get<double>(); cost > 0.0)
            rows[i]["saving"] = 1.0 - rows[0]["cost"].get<double>() / cost;
    }
    std::string text = fmt::format("Cost of {}", span_text(setup.length));
    if (priced == 0) text += ", in GPU-hours (--set price=N gives money)";
    if (priced > 0 && !all_priced) text += ", with 1 for a GPU-hour that has no price";
    text += ".";
    if (comparison.baselines) {
        const double largest = comparison.baselines->largest.front().card.requests.attainment;
        text += largest < setup.planner.slo_attainment / 100.0
                    ? " No fixed fleet within the limits reaches slo_attainment."
                    : " The fixed fleet is the smallest that reaches slo_attainment.";
        if (const auto& pools = comparison.baselines->pools; !pools.empty())
            text += fmt::format(" The baselines use only {}.", fmt::join(pools, " and "));
        const double own = comparison.policies.front().outcomes.front().card.requests.attainment;
        text += "\nThe yardsticks are chosen in hindsight. ";
        text += largest < own - comparable_attainment
                    ? "No static fleet within the limits reaches a comparable SLO attainment."
                    : "The static fleet is the smallest with comparable SLO attainment.";
    }
    summary["costs"] = {{"priced", all_priced}, {"text", text}, {"rows", std::move(rows)}};
}

std::string period_costs_text(const ordered_json& summary) {
    const ordered_json& rows = summary["costs"]["rows"];
    std::size_t width = 0;
    for (const ordered_json& r : rows) width = std::max(width, r.value("name", "").size());
    std::string out = fmt::format("\n{}\n{:<{}} {:>11} {:>14} {:>15}\n", summary["costs"].value("text", ""),
                                  "", width, "cost", "SLO attainment", rows[0].value("name", "") + " saves");
    for (const bool yardsticks : {false, true}) {
        for (const ordered_json& r : rows) {
            if (r.contains("hindsight") != yardsticks) continue;
            out += fmt::format("{:<{}} {:>11.2f} {:>12.1f} % {:>15}{}\n", r.value("name", ""), width,
                               r.value("cost", 0.0), 100.0 * r.value("attainment", 0.0),
                               period_saving_text(r), r.contains("about") ? "  " + r.value("about", "") : "");
        }
    }
    return out;
}

void add_pool_costs(ordered_json& summary, const Simulation& simulation, const Comparison& comparison) {
    const std::vector<PoolConfig>& configs = simulation.contestants.front().setup.planner.pools;
    const sim::FleetConfig& fleet = simulation.contestants.front().setup.fleet;
    // Every policy pays the prices of the configuration.
    const auto price = [&](const std::string& name) {
        return std::ranges::find(fleet.pools, name, &sim::Pool::name)->config.hourly_cost();
    };
    ordered_json& rows = summary["rows"];
    for (std::size_t c = 0; c < simulation.contestants.size(); ++c) {
        const Contestant& contestant = simulation.contestants[c];
        const std::vector<sim::Pool>& pools = contestant.setup.fleet.pools;
        double cost = 0.0;
        for (std::size_t i = 0; i < pools.size(); ++i)
            cost += price(pools[i].name) * mean_replicas(comparison.policies[c].outcomes, i);
        rows[c]["cost_per_hour"] = cost;
        if (!contestant.alone) continue;
        rows[c]["policy"] = false;
        rows[c]["pool"] = *contestant.alone;
        rows[c]["saving"] = cost > 0.0 ? 1.0 - rows[0]["cost_per_hour"].get<double>() / cost : 0.0;
    }
    ordered_json pools{{"priced", priced_pools(fleet) == std::ssize(fleet.pools)}};
    for (std::size_t i = 0; i < configs.size(); ++i)
        pools["mix"].push_back(
            pool_entry(configs[i], i, price(configs[i].name), comparison.policies.front().outcomes));
    conclude_costs(pools, rows);
    summary["pools"] = std::move(pools);
}

std::string pool_costs_text(const ordered_json& summary) {
    std::size_t width = 0;
    for (const ordered_json* list : {&summary["rows"], &summary["pools"]["mix"]}) {
        for (const ordered_json& entry : *list)
            width = std::max({width, entry.value("name", "").size(), std::size_t{8}});
    }
    std::string out = fmt::format("\n{:<{}} {:>9} {:>13} {:>9} {:>13}\n", "pool", width, "price",
                                  "mean replicas", "cost/h", "lost replicas");
    for (const ordered_json& p : summary["pools"]["mix"])
        out += fmt::format("{:<{}} {:>9g} {:>13.2f} {:>9.2f} {:>13}\n", p.value("name", ""), width,
                           p.value("price", 0.0), p.value("mean_replicas", 0.0),
                           p.value("cost_per_hour", 0.0), p.value("lost_replicas", 0));
    out += fmt::format("\n{:<{}} {:>9} {:>14} {:>13}\n", "fleet", width, "cost/h", "SLO attainment",
                       "the mix saves");
    for (const ordered_json& r : summary["rows"])
        out += fmt::format(
            "{:<{}} {:>9.2f} {:>12.1f} % {:>13}\n", r.value("name", ""), width, r.value("cost_per_hour", 0.0),
            100.0 * r.value("attainment", 0.0),
            r.value("saving", 0.0) != 0.0 ? fmt::format("{:.0f} %", 100.0 * r.value("saving", 0.0)) : "-");
    return out + "\n" + summary["pools"].value("text", "") + "\n";
}

}  // namespace dynaplan::app
