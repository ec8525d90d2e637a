// Prints how the default policy and a tuned HPA scale the fluid fleet through days of production traffic.
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "data/data_files.hpp"
#include "tools/fluid_day.hpp"

namespace {

using namespace dynaplan;
using support::DayScore;
using support::FluidDay;

constexpr int exit_no_data = 77;  // Meson reports a test with this code as skipped

struct Scenario {
    const char* name;
    const char* model;  // names ServeGen's file
    std::size_t day;    // of that file, from 0
    double peak;        // replicas
    support::Wander wander;
    Seconds startup;
    double slo_attainment;
};

// ServeGen has ten-minute means, so the wander supplies the faster changes. Beyond Poisson noise, Azure's
// conversation trace deviates by about 20% for 400 s at a time, and Mooncake's by about 7%.
constexpr std::array<Scenario, 6> scenarios{{
    {"calm", "m-large", 2, 40.0, {}, Seconds{120}, 99.0},
    {"wandering", "m-mid", 4, 40.0, {0.08, Seconds{120}}, Seconds{120}, 99.0},
    {"like-azure", "m-mid", 1, 20.0, {0.2, Seconds{400}}, Seconds{120}, 99.0},
    {"slow-start", "m-large", 8, 40.0, {0.08, Seconds{120}}, Seconds{420}, 99.0},
    {"small", "m-mid", 2, 8.0, {0.15, Seconds{300}}, Seconds{300}, 99.0},
    {"relaxed", "m-mid", 5, 30.0, {0.12, Seconds{300}}, Seconds{240}, 95.0},
}};

struct Options {
    std::vector<std::string> only;
    std::uint64_t seeds = 3;
    bool each = false;
    std::size_t day_offset = 0;
    int timeline_s = 0;  // 0: no timeline
};

// Days beyond the end of the file wrap around to its beginning.
std::vector<double> read_rates(const char* model, std::size_t day) {
    constexpr auto rates_per_day = static_cast<std::size_t>(FluidDay::scored / FluidDay::rate_interval);
    const std::string file = fmt::format("traces/servegen/language_{}_aggregate_10min.csv", model);
    const auto problem = [&](const std::string& what) {
        return std::runtime_error{fmt::format("{}: {}", (data::folder() / file).string(), what)};
    };
    const auto rows = data::rows_of(file);
    if (rows.size() <= FluidDay::rate_count || rows[0].size() < 2 || rows[0][1] != "rate_rps") {
        throw problem(fmt::format("expected a file with {} rows of t_s,rate_rps or more; check DYNAPLAN_DATA",
                                  FluidDay::rate_count));
    }
    const std::size_t days = (rows.size() - 1 - FluidDay::rate_count) / rates_per_day + 1;
    std::size_t row = 1 + day % days * rates_per_day;
    std::vector<double> rates(FluidDay::rate_count);
    for (double& rate : rates) {
        const std::string cell = rows[row].size() < 2 ? "" : rows[row][1];
        ++row;
        const auto [end, error] = std::from_chars(cell.data(), cell.data() + cell.size(), rate);
        if (error != std::errc{} || end != cell.data() + cell.size() || !std::isfinite(rate) || rate < 0.0)
            throw problem(fmt::format("line {}: rate_rps must be a number of at least 0", row));
    }
    if (std::ranges::max(rates) == 0.0)
        throw problem(fmt::format("day {} has no traffic; choose another --day-offset", day % days));
    return rates;
}

FluidDay day_of(const Scenario& scenario, const Options& options) {
    return {read_rates(scenario.model, scenario.day + options.day_offset), scenario.peak, scenario.wander,
            scenario.startup, scenario.slo_attainment};
}

std::string cell_of(const std::optional<double>& value) {
    return value ? fmt::format("{:.3f}", *value) : "-";
}

void print_tick(TimePoint at, const DiagnosticsReport& report) {
    const std::optional<RoleWhy>& why = report.why.role.decode;
    if (!why || !why->stages) return;
    const Stages& stages = *why->stages;
    const DemandResult& demand = stages.demand;
    const std::optional<TrialResult>& trial = stages.trial;
    fmt::print("| {:.0f} | {} | {} | {} | {} | {} | {} | {} | {} | {} | {} |\n", seconds_of(at),
               cell_of(demand.load), cell_of(demand.forecast), cell_of(demand.margin),
               cell_of(stages.capacity.gain), cell_of(demand.forecast_error), to_string(demand.basis),
               why->ready.count(), stages.limit.replicas.count(),
               to_string(why->load_reason.value_or(stages.limit.reason)),
               trial ? fmt::format("{} {}", to_string(trial->symptom), trial->replicas.count()) : "-");
}

void print_timeline(const char* name, const FluidDay& day, std::uint64_t seed, Seconds interval) {
    fmt::print("`{}`, seed {}. The score begins at {:.0f} s.\n\n", name, seed, FluidDay::warm_up.count());
    fmt::print(
        "| t | load | forecast | margin | gain | forecast_error | basis | ready | target | reason | trial |\n"
        "|---|---|---|---|---|---|---|---|---|---|---|\n");
    TimePoint due = TimePoint{} + interval;
    const auto on_tick = [&](TimePoint at, const DiagnosticsReport& report) {
        if (at < due) return;
        while (due <= at) due += interval;
        print_tick(at, report);
    };
    support::run_policy(day, seed, {0, on_tick});
    fmt::print("\n");
}

void add_share(DayScore& mean, const DayScore& score, double share) {
    mean.attainment += share * score.attainment;
    mean.replicas += share * score.replicas;
    mean.starts += share * score.starts;
}

void print_row(const std::string& name, const FluidDay& day, const DayScore& policy, const DayScore& hpa) {
    const auto cells = [](const DayScore& score) {
        return fmt::format("{:.2f} | {:.1f} | {:.2f}", score.attainment, score.replicas, score.starts);
    };
    fmt::print("| {} | {:g} | {} | {} | {:.3f} |\n", name, day.slo_attainment, cells(policy), cells(hpa),
               policy.replicas / hpa.replicas);
    std::fflush(stdout);
}

struct Comparison {
    double ratio = 0.0;  // of the policy's replicas to the HPA's
    bool violated = false;
};

// Prints the rows of one scenario.
Comparison compare(const char* name, const FluidDay& day, const Options& options) {
    const double share = 1.0 / static_cast<double>(options.seeds);
    DayScore mean_policy;
    DayScore mean_hpa;
    bool violated = false;
    for (std::uint64_t seed = 1; seed <= options.seeds; ++seed) {
        const DayScore policy = support::run_policy(day, seed);
        const DayScore hpa = support::run_tuned_hpa(day, seed);
        for (const std::string& violation : policy.violations) {
            fmt::print(stderr, "production_table: {}, seed {}: {}\n", name, seed, violation);
            violated = true;
        }
        if (options.each) print_row(fmt::format("`{}`, seed {}", name, seed), day, policy, hpa);
        add_share(mean_policy, policy, share);
        add_share(mean_hpa, hpa, share);
    }
    print_row(fmt::format("`{}`", name), day, mean_policy, mean_hpa);
    return {mean_policy.replicas / mean_hpa.replicas, violated};
}

int print_tables(const Options& options) {
    std::vector<std::pair<const char*, FluidDay>> days;
    for (const Scenario& scenario : scenarios) {
        if (options.only.empty() || std::ranges::count(options.only, scenario.name) > 0)
            days.emplace_back(scenario.name, day_of(scenario, options));
    }
    const std::uint64_t timelines = options.timeline_s == 0 ? 0 : options.each ? options.seeds : 1;
    for (const auto& [name, day] : days) {
        for (std::uint64_t seed = 1; seed <= timelines; ++seed)
            print_timeline(name, day, seed, Seconds{options.timeline_s});
    }
    fmt::print(
        "| Scenario | Setting | Attainment | Replicas | Starts per replica and hour "
        "| HPA: attainment | HPA: replicas | HPA: starts | Replicas over the HPA's |\n"
        "|---|---|---|---|---|---|---|---|---|\n");
    double ratios = 0.0;
    bool violated = false;
    for (const auto& [name, day] : days) {
        const Comparison comparison = compare(name, day, options);
        ratios += comparison.ratio;
        violated = violated || comparison.violated;
    }
    fmt::print("| Mean | | | | | | | | {:.3f} |\n", ratios / static_cast<double>(days.size()));
    return violated ? 1 : 0;
}

}  // namespace

int main(int argc, char** argv) try {
    std::vector<std::string> names(scenarios.size());
    std::ranges::transform(scenarios, names.begin(), &Scenario::name);
    Options options;
    CLI::App app{"Compares the default policy with a tuned HPA on days of production traffic"};
    app.add_option("--only", options.only, "Only these scenarios")->check(CLI::IsMember(names));
    app.add_option("--seeds", options.seeds, "Runs of each scenario, 3 by default")
        ->check(CLI::Range(1, 100));
    app.add_flag("--each", options.each, "Also print a row for each seed");
    app.add_option("--day-offset", options.day_offset, "Take the rates this many days later, wrapping around")
        ->check(CLI::Range(0, 1000));
    app.add_option(
           "--timeline", options.timeline_s,
           "First print the policy's state at this interval in seconds: of seed 1, or all with --each")
        ->check(CLI::Range(1, 86'400));
    app.footer("Exits with 1 if a decision is invalid, and with 77 without the data sets in DYNAPLAN_DATA.");
    CLI11_PARSE(app, argc, argv);

    if (data::folder().empty()) {
        fmt::print(stderr, "production_table: set DYNAPLAN_DATA to the folder of the public data sets\n");
        return exit_no_data;
    }
    return print_tables(options);
} catch (const std::exception& error) {
    std::fprintf(stderr, "production_table: %s\n", error.what());
    return 2;
}
