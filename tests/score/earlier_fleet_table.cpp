// Compares the cost that `usage` states for the fleet that ran before with that fleet's true cost. For each
// tenant, another autoscaler runs the first week while the planner advises, and the planner runs the second.
// The truth is a closed loop of the other autoscaler on the requests of the second week.
// Usage: earlier_fleet_table [TENANTS]      the default is all 24
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <exception>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "core/text.hpp"
#include "estimate/earlier_fleet.hpp"
#include "estimate/summary.hpp"
#include "score/takeover.hpp"

namespace dynaplan::score {

namespace {

using unattended::step_s;

constexpr std::size_t all_tenants = 24;
constexpr double close_share = 0.1;

constexpr std::array<EarlierKind, 5> earlier_kinds{{
    {"Fixed fleet", Signal::none},
    {"HPA at 70%", Signal::request_rate, 0.7},
    {"HPA at 50%, window of 30 minutes", Signal::request_rate, 0.5, 1800.0},
    {"HPA at 85%, window of 20 minutes, minimum of half the peak", Signal::request_rate, 0.85, 1200.0, 0.5},
    {"Twice the replicas by day as by night", Signal::clock},
}};

// The planner takes most of the time, so it measures the first week only under this fleet. The other fleets
// get the same requests, and are fitted with the load that it measured here.
constexpr const EarlierKind& measured_kind = earlier_kinds[1];

// Without a planner. Calls `after_step` with the fleet and the time.
void run_alone(Day day, EarlierAutoscaler other, const auto& after_step) {
    day.deployment.scraped = false;
    unattended::Fleet fleet{day.deployment, day.disturbances};
    std::vector<Event> ignored;
    for (std::size_t step = 0; step < static_cast<std::size_t>(week_s / step_s); ++step) {
        const double now_s = step_s * static_cast<double>(step);
        ignored.clear();
        fleet.run_until(at_seconds(now_s), ignored);
        other.after_step(fleet, step);
        after_step(fleet, now_s);
    }
}

ledger::EarlierFleet fitted_fleet(const Tenant& tenant, const EarlierKind& kind,
                                  const MeteredPlanner& advising) {
    if (&kind == &measured_kind) return estimate::earlier_fleet_of(advising.hours, advising.history);
    backtest::History history = advising.history;
    run_alone(tenant.day, {kind, tenant.peak}, [&history](const unattended::Fleet& fleet, double now_s) {
        const auto block = history.find(backtest::block_of(now_s));
        if (block == history.end()) return;
        backtest::Step& step = block->second.steps.at(
            static_cast<std::size_t>(std::fmod(now_s, backtest::block_s) / backtest::step_s));
        step.gpus = static_cast<double>(fleet.target(Role::decode).count());
        step.role.decode.ready = static_cast<double>(fleet.engines(Role::decode).ready());
    });
    return estimate::earlier_fleet_of(advising.hours, history);
}

Figures true_figures(const Day& day, const EarlierAutoscaler& other) {
    Tally tally;
    run_alone(day, other, [&tally](const unattended::Fleet& fleet, double) { tally.add(fleet, true); });
    return tally.figures();
}

struct KindScore {
    std::vector<double> ratios;  // of the tenants whose earlier fleet was recognized, like the next
    std::vector<double> attainment_errors;
    int close = 0;
    int ranges = 0;
    int confidently_wrong = 0;  // by more than `close_share`, from the figure or from the ends of its range
};

void add_result(KindScore& score, const estimate::Summary& summary, const Figures& truth) {
    if (!summary.saving || !summary.chosen || summary.chosen->source != estimate::BaselineSource::before) {
        fmt::print("not recognized\n");
        return;
    }
    const estimate::Saving& saving = *summary.saving;
    const double true_gpu_hours = truth.cost * saving.seconds / ledger::hour_s;
    const double ratio = saving.gpu_hours.baseline / true_gpu_hours;
    const double low = saving.gpu_hours.low / true_gpu_hours;
    const double high = saving.gpu_hours.high / true_gpu_hours;
    const double attainment = 100.0 * saving.baseline_in_time / saving.scaled.requests;
    score.ratios.push_back(ratio);
    score.attainment_errors.push_back(std::abs(attainment - truth.attainment));
    score.close += std::abs(ratio - 1.0) <= close_share ? 1 : 0;
    score.ranges += saving.is_range() ? 1 : 0;
    score.confidently_wrong += low > 1.0 + close_share || high < 1.0 - close_share ? 1 : 0;
    const backtest::FleetRule rule = summary.chosen->rules.decode.value_or(ledger::RoleBaseline{}).rule;
    fmt::print(
        "{:.2f} ({:.2f} to {:.2f}) at {:.1f}% for {:.1f}%; utilization {:.2f}, window {} s, {} to {} "
        "replicas\n",
        ratio, low, high, attainment, truth.attainment, rule.utilization, rule.window_s, rule.fewest,
        rule.most);
}

void print_row(const char* name, KindScore score) {
    fmt::print("| {} | {} | {} | ", name, score.ratios.size(), score.close);
    if (score.ratios.empty()) return fmt::print("| | | |\n");
    std::ranges::sort(score.ratios);
    std::ranges::sort(score.attainment_errors);
    fmt::print("{:.2f} to {:.2f} | {} | {} | {:.1f}, {:.1f} |\n", score.ratios.front(), score.ratios.back(),
               score.ranges, score.confidently_wrong, score.attainment_errors[score.ratios.size() / 2],
               score.attainment_errors.back());
}

void print_table(std::size_t tenants) {
    std::array<KindScore, earlier_kinds.size()> scores;
    for (const Tenant& tenant : two_week_tenants(tenants, {3.0, 6.0, 12.0})) {
        PlannerConfig config = tenant.day.deployment.config();
        config.advisory = true;
        MeteredPlanner advising{config};
        run_week(tenant.day, advising, EarlierAutoscaler{measured_kind, tenant.peak});
        const Day later = second_week_of(tenant.day);
        MeteredPlanner scaled{later.deployment.config()};
        run_week(later, scaled, std::nullopt);
        for (std::size_t i = 0; i < earlier_kinds.size(); ++i) {
            const EarlierKind& kind = earlier_kinds.at(i);
            fmt::print("{}, {}: ", tenant.name, kind.name);
            add_result(
                scores.at(i),
                estimate::summarize(scaled.hours, scaled.history, {}, {fitted_fleet(tenant, kind, advising)}),
                true_figures(later, {kind, tenant.peak}));
        }
    }
    fmt::print(
        "\n| Earlier fleet | Recognized | Within 10% | Stated cost, over the true one | Ranges | Wrong | "
        "Error of the attainment |\n|---|---|---|---|---|---|---|\n");
    for (std::size_t i = 0; i < earlier_kinds.size(); ++i) print_row(earlier_kinds.at(i).name, scores.at(i));
}

}  // namespace

}  // namespace dynaplan::score

int main(int argc, char** argv) try {
    using dynaplan::score::all_tenants;
    const std::size_t tenants =
        argc > 1 ? dynaplan::parse_exact<std::size_t>(argv[1]).value_or(0) : all_tenants;
    if (argc > 2 || tenants == 0 || tenants > all_tenants)
        throw std::runtime_error{"give a number of tenants from 1 to 24"};
    dynaplan::score::print_table(tenants);
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "earlier_fleet_table: {}\n", error.what());
    return 1;
}
