// Prints the tables of docs/benchmarks/decision-quality.md: every policy and baseline on every fleet and
// load.
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/config_flags.hpp"
#include "app/cli/simulate/simulate_runs.hpp"
#include "app/input/files.hpp"
#include "support/capacity_estimates.hpp"
#include "tools/decision_loads.hpp"

namespace {

using namespace dynaplan;

enum Column : std::uint8_t { fpm_only, with_traffic, classic, dynamo, hpa, fixed };
constexpr std::array planner_columns{fpm_only, with_traffic, classic, dynamo};
constexpr std::array column_names{
    "default, FPMs only", "default, with traffic", "classic", "dynamo", "HPA", "static"};

struct Options {
    app::ConfigFlags flags;
    std::vector<std::string> fleets;
    std::vector<std::string> loads;
    std::vector<double> startups{120.0};
    std::optional<double> minutes;
    std::uint64_t seeds = 1;
    std::int64_t threads = 0;
    double size = 1.0;
    bool scrapes = false;
    bool capacity = false;
};

// Means over the seeds.
struct Figures {
    double attainment = 0.0;  // percent
    double gpu_hours = 0.0;
    double reversals = 0.0;  // per hour
};

struct Case {
    std::string fleet;
    std::string load;
    std::string group;
    std::vector<trial::Setup> setups;  // one per planner column
    Figures ample;
    Figures clairvoyant;
    std::array<Figures, column_names.size()> columns;

    [[nodiscard]] const sim::FleetConfig& config() const { return setups.front().fleet; }
    [[nodiscard]] double startup() const { return config().role.decode.startup.typical.count(); }
    [[nodiscard]] double shortfall(std::size_t i) const {
        return std::max(ample.attainment - columns[i].attainment, 0.0);
    }
    [[nodiscard]] double ratio(std::size_t i) const { return columns[i].gpu_hours / clairvoyant.gpu_hours; }
};

int complain(const char* message) {
    std::fprintf(stderr, "decision_table: %s\n", message);
    return 2;
}

// Settings from the command line apply to the default policy only.
Result<trial::Setup> with_planner(trial::Setup setup, Column column, const Options& o) {
    app::ConfigRequest request;
    if (column == fpm_only || column == with_traffic) request = o.flags.request(app::no_environment(), true);
    request.traffic_source = setup.fleet.traffic_source = column != fpm_only;
    const auto set = [&](const char* field, std::string value) {
        request.overrides.push_back({"decision_table", field, std::move(value)});
    };
    set("mode", std::string{to_string(setup.fleet.mode)});
    set("ttft", std::to_string(setup.fleet.ttft.count()));
    set("itl", std::to_string(setup.fleet.itl.count()));
    set("max_gpu_budget", "-1");
    if (column == classic) set("policy.algorithm", "classic");
    if (column == dynamo) {
        set("preset", "dynamo");
        set("optimization_target", "sla");
        set("enable_load_scaling", "true");
        trial::deploy_as_dynamo(setup.fleet);
    }
    const app::LoadedConfig loaded = app::load_config(request);
    if (!loaded.ok()) return failure(loaded.problems.front());
    setup.planner = loaded.config.planner;
    trial::match(setup);
    return setup;
}

Result<Case> make_case(const support::DecisionFleet& fleet, const support::DecisionLoad& load, double startup,
                       const Options& o) {
    trial::Setup setup;
    setup.fleet = fleet.config;
    setup.length = o.minutes ? std::min(load.length, Seconds{60.0 * *o.minutes}) : load.length;
    sim::TrafficConfig& traffic = setup.fleet.traffic = load.traffic;
    for (double* rate : {&traffic.load.rate, &traffic.load.peak, &traffic.trace.rate})
        *rate *= fleet.rate * o.size;

    // A run begins with the replicas that its first five minutes need.
    const Seconds beginning{300.0};
    const auto arrivals = sim::arrivals_of(setup.fleet, 1, setup.fleet.start + beginning);
    const trial::Demand demand{setup.fleet, arrivals, beginning, trial::Use{}};
    for (const Role role : all_roles) {
        setup.fleet.role[role].replicas = demand.quantile(role, 0.9, Replicas{1}).count();
        setup.fleet.role[role].startup.typical = Seconds{startup};
    }
    Case c{fleet.name, load.name, load.group, {}, {}, {}, {}};
    for (const Column column : planner_columns) {
        auto planned = with_planner(setup, column, o);
        if (!planned) return tl::unexpected{planned.error()};
        c.setups.push_back(std::move(*planned));
    }
    return c;
}

// Baselines are tuned on the first seed.
void measure(Case& c, std::uint64_t seeds) {
    const auto add = [weight = 1.0 / static_cast<double>(seeds)](Figures& to, const trial::Outcome& outcome) {
        to.attainment += weight * 100.0 * outcome.card.requests.attainment;
        to.gpu_hours += weight * outcome.card.gpu_hours;
        to.reversals += weight * outcome.card.reversals_per_hour;
    };
    const trial::Setup& setup = c.setups.front();
    std::optional<trial::Use> use;
    trial::HpaRun tuned;
    trial::StaticFleet smallest;
    for (std::uint64_t seed = 1; seed <= seeds && !app::interrupted(); ++seed) {
        const trial::Outcome ample = trial::never_short(setup, seed);
        const trial::Foresight foresight = trial::clairvoyant(
            setup, seed, ample.card.requests.attainment - trial::attainment_given_away, use);
        use = foresight.use;
        tuned = seed == 1 ? trial::tune_hpa(setup, seed, ample) : trial::run_hpa(setup, tuned.settings, seed);
        smallest = seed == 1 ? trial::smallest_static(setup, seed, ample)
                             : trial::static_fleet(setup, seed, smallest.replicas);
        add(c.ample, ample);
        add(c.clairvoyant, foresight.outcome);
        add(c.columns[hpa], tuned.outcome);
        add(c.columns[fixed], smallest.outcome);
        for (const Column column : planner_columns)
            add(c.columns[column], trial::run(c.setups[column], seed));
    }
}

void print_header(std::vector<const char*> names) {
    names.insert(names.end(), column_names.begin(), column_names.end());
    std::string rule;
    for (const char* name : names) {
        fmt::print("| {} ", name);
        rule += "|---";
    }
    fmt::print("|\n{}|\n", rule);
}

void print_group(const std::vector<Case>& cases, const char* group, Mode mode, double startup) {
    std::vector<const Case*> members;
    for (const Case& c : cases) {
        if (c.group == group && c.config().mode == mode && c.startup() == startup) members.push_back(&c);
    }
    if (members.empty()) return;
    const auto count = static_cast<double>(members.size());
    fmt::print("| {} | {} | {:g} s |", group, to_string(mode), startup);
    for (std::size_t i = 0; i < column_names.size(); ++i) {
        double shortfall = 0.0;
        double worst = 0.0;
        double ratio = 0.0;
        for (const Case* c : members) {
            shortfall += c->shortfall(i);
            worst = std::max(worst, c->shortfall(i));
            ratio += c->ratio(i);
        }
        fmt::print(" {:.1f} / {:.1f}, {:.2f} |", shortfall / count, worst, ratio / count);
    }
    fmt::print("\n");
}

void print_tables(const std::vector<Case>& cases, const Options& o) {
    fmt::print("Mean / worst shortfall in points, and GPU-hours ratio (seeds: {}):\n\n", o.seeds);
    print_header({"loads", "mode", "start-up"});
    for (const char* group : {"real-time", "smooth", "abrupt"}) {
        for (const Mode mode : {Mode::agg, Mode::disagg}) {
            for (const double startup : o.startups) print_group(cases, group, mode, startup);
        }
    }
    fmt::print("\nShortfall, GPU-hours ratio and, in parentheses, reversals per hour:\n\n");
    print_header({"load", "fleet", "start-up", "attainable", "clairvoyant GPU-hours"});
    for (const Case& c : cases) {
        fmt::print("| {} | {} | {:g} s | {:.1f}% | {:.1f} |", c.load, c.fleet, c.startup(),
                   c.ample.attainment, c.clairvoyant.gpu_hours);
        for (std::size_t i = 0; i < column_names.size(); ++i)
            fmt::print(" {:.1f}, {:.2f} ({:.0f}) |", c.shortfall(i), c.ratio(i), c.columns[i].reversals);
        fmt::print("\n");
    }
}

// Runs the default policy on exact FPMs, and on the pages that the same passes would give.
void compare_scrapes(const std::vector<Case>& cases, std::uint64_t seeds) {
    fmt::print("SLO attainment and GPU-hours (seeds: {}):\n\n", seeds);
    fmt::print("| load | fleet | FPMs | vLLM pages | SGLang pages |\n|---|---|---|---|---|\n");
    for (const Case& c : cases) {
        trial::Setup setup = c.setups[fpm_only];
        setup.fleet.dialect = {};
        fmt::print("| {} | {} |", c.load, c.fleet);
        using Style = std::optional<support::PageStyle>;
        for (const Style& style :
             {Style{}, Style{support::PageStyle::vllm}, Style{support::PageStyle::sglang}}) {
            Figures mean;
            for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
                const trial::Outcome o =
                    style ? support::run_scraped(setup, *style, seed) : trial::run(setup, seed);
                mean.attainment += 100.0 * o.card.requests.attainment / static_cast<double>(seeds);
                mean.gpu_hours += o.card.gpu_hours / static_cast<double>(seeds);
            }
            fmt::print(" {:.1f}%, {:.1f} |", mean.attainment, mean.gpu_hours);
        }
        fmt::print("\n");
    }
}

// Runs two replicas of each decode or aggregated engine at a share of what they can serve.
void compare_capacity(const std::vector<Case>& cases) {
    fmt::print(
        "Estimated over measured capacity of a replica, as the lowest / median / highest of the ticks:\n\n");
    fmt::print("| fleet | input, output | utilization | FPMs | vLLM pages |\n|---|---|---|---|---|\n");
    for (const Case& c : cases) {
        if (c.load != cases.front().load) continue;
        trial::Setup setup = c.setups[fpm_only];
        setup.length = Seconds{300.0};
        setup.fleet.dialect = {};
        setup.fleet.role.prefill.replicas = 40;
        setup.fleet.role.decode.replicas = 2;
        const auto replicas = static_cast<double>(setup.fleet.role.decode.replicas);
        for (const auto& [isl, osl] : {std::pair{3000.0, 300.0}, {500.0, 60.0}}) {
            setup.fleet.traffic = {};
            setup.fleet.traffic.isl = {isl, 0.5, 30'000};
            setup.fleet.traffic.osl = {osl, 0.5, 4'000};
            const double served = support::measured_capacity(setup, 1);
            for (const double share : {0.01, 0.1, 0.5, 0.8}) {
                setup.fleet.traffic.load.rate = share * served;
                fmt::print("| {} | {:g}, {:g} | {:g}% |", c.fleet, isl, osl, 100.0 * share);
                for (const auto& style : {{}, std::optional{support::PageStyle::vllm}}) {
                    const std::vector<double> v = support::capacity_estimates(setup, style, 1);
                    const double factor = replicas / served;
                    fmt::print(" {:.2f} / {:.2f} / {:.2f} |", factor * v.at(0), factor * v[v.size() / 2],
                               factor * v.back());
                }
                fmt::print("\n");
            }
        }
    }
}

bool selected(const std::vector<std::string>& prefixes, const std::string& name) {
    return prefixes.empty() ||
           std::ranges::any_of(prefixes, [&](const std::string& p) { return name.starts_with(p); });
}

int run(const Options& o) {
    const char* data = std::getenv("DYNAPLAN_DATA");
    if (data == nullptr) return complain("set DYNAPLAN_DATA to the folder of the public data sets");
    const auto fleets = support::decision_fleets(data);
    if (!fleets) return complain(fleets.error().message.c_str());
    const auto loads = support::decision_loads(data);
    if (!loads) return complain(loads.error().message.c_str());

    std::vector<Case> cases;
    for (const support::DecisionLoad& load : *loads) {
        if (!selected(o.loads, load.name) && !selected(o.loads, load.group)) continue;
        for (const support::DecisionFleet& fleet : *fleets) {
            if (!selected(o.fleets, fleet.name)) continue;
            for (const double startup : o.startups) {
                auto c = make_case(fleet, load, startup, o);
                if (!c) return complain(c.error().message.c_str());
                cases.push_back(std::move(*c));
            }
        }
    }
    if (cases.empty()) return complain("--only and --fleet select nothing");
    if (o.scrapes) compare_scrapes(cases, o.seeds);
    if (o.capacity) compare_capacity(cases);
    if (o.scrapes || o.capacity) return 0;
    std::vector<app::RunJob> jobs;
    jobs.reserve(cases.size());
    for (Case& c : cases) jobs.emplace_back([&c, &o](const trial::Watcher&) { measure(c, o.seeds); });
    app::watch_interrupt();
    if (!app::run_all(jobs, o.threads)) return 130;
    print_tables(cases, o);
    return 0;
}

}  // namespace

int main(int argc, char** argv) try {
    Options o;
    CLI::App app{"Compares policies and baselines on simulated fleets and prints Markdown tables"};
    o.flags.add_to(app, false);
    app.add_option("--only", o.loads, "Loads whose name or group starts with this");
    app.add_option("--fleet", o.fleets, "Fleets whose name starts with this");
    app.add_option("--startup", o.startups, "Start-up times in seconds, 120 by default")
        ->check(CLI::Range(0.0, 86'400.0));
    app.add_option("--minutes", o.minutes, "Stop each run after this time")->check(CLI::Range(1.0, 1e6));
    app.add_option("--seeds", o.seeds, "Runs of each case, 1 by default")->check(CLI::Range(1, 100));
    app.add_option("--threads", o.threads, "Cases at a time; default: one per processor");
    app.add_option("--size", o.size, "Multiplies all request rates")->check(CLI::Range(0.01, 100.0));
    app.add_flag("--scrapes", o.scrapes, "Compare scrapes of 1 s with FPMs instead");
    app.add_flag("--capacity", o.capacity, "Compare capacity estimates with measured capacity instead");
    CLI11_PARSE(app, argc, argv);
    return run(o);
} catch (const std::exception& error) {
    return complain(error.what());
}
