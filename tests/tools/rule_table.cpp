// Prints what each rule of the default policy is worth: every load runs once with all rules, and once without
// each of them.
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "plan/pipeline/measure/rules.hpp"
#include "support/field_fleet.hpp"

namespace {

using namespace dynaplan;
using plan::pipeline::rule_names;
using support::field_fleet;

struct Load {
    std::string name;
    trial::Setup setup;
};

struct Result {
    double attainment = 0.0;  // percent
    double gpu_hours = 0.0;
    double reversals = 0.0;  // per hour
};

std::vector<Load> all_loads() {
    using enum sim::Shape;
    std::vector<Load> loads;
    const auto add = [&](const char* name, const sim::Load& load, std::int64_t replicas,
                         Mode mode = Mode::agg) -> trial::Setup& {
        trial::Setup& s = loads.emplace_back(Load{name, field_fleet(load, replicas, mode)}).setup;
        s.length = Seconds{3600};
        return s;
    };
    const auto late_acknowledgement = [](trial::Setup& s) {
        s.fleet.acknowledge.when = sim::Acknowledge::When::when_ready;
    };
    const sim::Load level{constant, 10.0};
    const sim::Load jump{step, 3.0, 14.0, Seconds{1200}};
    const sim::Load sine{diurnal, 4.0, 20.0};
    add("level", level, 6);
    add("level, small", {constant, 3.6}, 2);
    add("level, disagg", level, 3, Mode::disagg);
    add("sine", sine, 3);
    late_acknowledgement(
        add("sine, late acknowledgement", {diurnal, 3.0, 20.0, {}, Seconds{600}, Seconds{1200}}, 2));
    add("step", jump, 2);
    late_acknowledgement(add("step, late acknowledgement", jump, 2));
    add("small step", {step, 8.0, 12.0, Seconds{1200}}, 5);
    add("on and off", {onoff, 0.5, 12.0, {}, Seconds{600}, Seconds{1800}}, 7).length = Seconds{7200};
    support::set_bursts(add("short bursts", level, 2), 1, 1.5, {6.0, 14.0}, {15.0, 100.0}, {30.0, 300.0});
    support::set_bursts(add("long bursts", level, 2), 2, 2.0, {10.0, 14.0}, {150.0, 300.0}, {400.0, 900.0});
    support::set_bursts(add("uneven", level, 4), 3, 7.0, {8.0, 11.0}, {100.0, 400.0}, {100.0, 400.0});
    add("lost replicas", level, 5).fleet.reclaims = {0.2, Seconds{500}};
    add("prefix cache", sine, 3).fleet.traffic.kv_hit_rate = 0.8;

    trial::Setup& mixed = add("slow replicas", level, 7);
    mixed.fleet.routing = sim::Routing::round_robin;
    mixed.fleet.role.decode.variants = {{}, {}, {1.6}};

    trial::Setup& clients = add("fixed concurrency", {constant, 100.0}, 2);
    clients.fleet.role.decode.engine.pass_time.affine.base = Seconds{0.02};
    clients.fleet.clients.concurrency = sim::Load{ramp, 40.0, 160.0, Seconds{400}, Seconds{120}};
    clients.length = Seconds{1800};

    trial::Setup& speculative = add("speculative decoding", level, 6);
    speculative.fleet.itl = speculative.planner.itl = Millis{70};
    speculative.fleet.role.decode.engine.speculative_nextn = 3;
    speculative.fleet.role.decode.engine.accept_length = 2.5;

    trial::Setup& limited = add("limit per replica", level, 6);
    limited.fleet.frontend_metrics = true;
    limited.fleet.gateway.replica_limit = 8;
    return loads;
}

Result mean_of(trial::Setup setup, std::uint64_t left_out, std::uint64_t seeds) {
    setup.planner.rules_left_out = left_out;
    const double weight = 1.0 / static_cast<double>(seeds);
    Result mean;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        const trial::ScoreCard card = trial::run(setup, seed).card;
        mean.attainment += weight * 100.0 * card.requests.attainment;
        mean.gpu_hours += weight * card.gpu_hours;
        mean.reversals += weight * card.reversals_per_hour;
    }
    return mean;
}

// The row shows the load on which the rule is worth most: 0.3 points count as much as 2% of the GPU-hours.
void print_row(std::size_t rule, const std::vector<Load>& loads, const std::vector<Result>& with,
               std::uint64_t seeds) {
    constexpr double worthwhile_points = 0.3;
    constexpr double worthwhile_percent = 2.0;
    double best = -HUGE_VAL;
    std::string row;
    Result sum;
    for (std::size_t i = 0; i < loads.size(); ++i) {
        const Result without = mean_of(loads[i].setup, std::uint64_t{1} << rule, seeds);
        const Result change{without.attainment - with[i].attainment,
                            100.0 * (without.gpu_hours / with[i].gpu_hours - 1.0),
                            without.reversals - with[i].reversals};
        sum = {sum.attainment + change.attainment, sum.gpu_hours + change.gpu_hours,
               sum.reversals + change.reversals};
        const double worth =
            std::max(-change.attainment / worthwhile_points, change.gpu_hours / worthwhile_percent);
        if (worth <= best) continue;
        best = worth;
        row = fmt::format("{} | {:+.1f} | {:+.1f}%", loads[i].name, change.attainment, change.gpu_hours);
    }
    const auto count = static_cast<double>(loads.size());
    fmt::print("| `{}` | {} | {:+.1f}, {:+.1f}%, {:+.1f} |\n", rule_names.at(rule), row,
               sum.attainment / count, sum.gpu_hours / count, sum.reversals / count);
    std::fflush(stdout);
}

bool selected(const std::vector<std::string>& names, const std::string& name) {
    return names.empty() || std::ranges::find(names, name) != names.end();
}

}  // namespace

int main(int argc, char** argv) try {
    std::vector<Load> loads = all_loads();
    std::vector<std::string> load_names;
    load_names.reserve(loads.size());
    for (const Load& load : loads) load_names.push_back(load.name);
    std::vector<std::string> chosen_rules;
    std::vector<std::string> chosen_loads;
    std::uint64_t seeds = 3;
    CLI::App app{"Leaves out each rule of the default policy, and prints the changes as a Markdown table"};
    app.add_option("--rule", chosen_rules, "Only these rules")
        ->check(CLI::IsMember(std::vector<std::string>{rule_names.begin(), rule_names.end()}));
    app.add_option("--load", chosen_loads, "Only these loads")->check(CLI::IsMember(load_names));
    app.add_option("--seeds", seeds, "Runs of each case, 3 by default")->check(CLI::Range(1, 100));
    CLI11_PARSE(app, argc, argv);

    std::erase_if(loads, [&](const Load& load) { return !selected(chosen_loads, load.name); });
    std::vector<Result> with;
    with.reserve(loads.size());
    for (const Load& load : loads) with.push_back(mean_of(load.setup, 0, seeds));
    fmt::print("| Without | Load | Attainment | GPU-hours | Mean of all loads, with reversals per hour |\n");
    fmt::print("|---|---|---|---|---|\n");
    for (std::size_t rule = 0; rule < rule_names.size(); ++rule) {
        if (selected(chosen_rules, rule_names.at(rule))) print_row(rule, loads, with, seeds);
    }
    return 0;
} catch (const std::exception& error) {
    std::fprintf(stderr, "rule_table: %s\n", error.what());
    return 2;
}
