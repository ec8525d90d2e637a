// `dynaplan simulate [WORKLOAD]`: policies against a simulated fleet that serves your own traffic.
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/commands.hpp"
#include "app/cli/config_flags.hpp"
#include "app/cli/simulate/backlog_flags.hpp"
#include "app/cli/simulate/fleet_flags.hpp"
#include "app/cli/simulate/simulate_json.hpp"
#include "app/cli/simulate/simulate_setup.hpp"
#include "app/cli/simulate/simulate_summary.hpp"
#include "app/cli/trace_flags.hpp"
#include "app/input/files.hpp"
#include "core/role_name.hpp"

namespace dynaplan::app {

namespace {

struct Arguments {
    ConfigFlags flags;
    FleetFlags fleet;
    BacklogFlags backlog;
    SimulationRequest request;
    std::vector<std::string> policies;
    RunOptions run;
    bool no_baselines = false;
    std::string baselines = "all";
    std::optional<std::string> against;
    double progress_interval_s = RunOptions{}.progress_interval.count();
    bool json = false;
    std::optional<std::string> html;
};

// False if the run had not created the fault's replica in time. Replicas are numbered in order of creation.
bool fault_may_apply(const sim::Fault& fault, const trial::Setup& setup, const trial::Outcome& outcome) {
    const sim::FleetConfig& fleet = setup.fleet;
    const TimePoint last = fleet.start + (fault.kind == sim::Fault::Kind::crash ? fault.from : fault.until);
    std::int64_t created = fleet.role[fault.role].replicas;
    for (const sim::Fault& other : fleet.faults) {
        if (&other != &fault && other.role == fault.role && other.kind == sim::Fault::Kind::crash) ++created;
    }
    for (const sim::TargetChange& c : outcome.targets) {
        if (c.role == fault.role && c.at <= last && c.to > c.from) created += (c.to - c.from).count();
    }
    for (const sim::PoolUse& pool : outcome.pools) created += pool.lost;
    return fault.from < setup.length && fault.replica < created;
}

void warn_of_unused_faults(const trial::Setup& setup, const Comparison& comparison) {
    for (const sim::Fault& fault : setup.fleet.faults) {
        const auto applies = [&](const trial::Outcome& o) { return fault_may_apply(fault, setup, o); };
        const auto affected = [&](const Comparison::Policy& p) {
            return std::ranges::any_of(p.outcomes, applies);
        };
        if (std::ranges::none_of(comparison.policies, affected))
            tell_lines(
                "warning: ",
                {fmt::format("--fault for {} {} from {:g} s has no effect: no policy had that replica then",
                             RoleName{setup.fleet.mode, fault.role}.with("replica"), fault.replica,
                             fault.from.count())});
    }
}

Result<StatedBaseline> parse_against(const std::string& text, const RunOptions& run,
                                     const trial::Setup& setup) {
    if (run.baselines < BaselineSet::costs)
        return failure("needs the baselines; remove --no-baselines or --baselines pools");
    return parse_baseline(text, setup.fleet.mode);
}

int run(Arguments& a, const CLI::App& command) {
    for (const CLI::Option* option : command.parse_order()) a.request.flags.insert(option->get_name());
    tell_lines("warning: ", a.flags.warnings());
    a.request.config = a.flags.request(process_environment(), true);
    auto fleet = a.fleet.options();
    if (!fleet) return tell_failure("simulate", fleet.error().message, exit_code::usage);
    a.request.fleet = std::move(*fleet);
    a.request.seed = a.run.seed;
    if (a.baselines != "all")
        a.run.baselines = a.baselines == "costs" ? BaselineSet::costs : BaselineSet::pools;
    if (a.no_baselines) a.run.baselines = BaselineSet::none;
    a.request.baselines = a.run.baselines;
    a.run.progress_interval = Seconds{a.progress_interval_s};
    for (const std::string& text : a.policies) {
        auto policy = parse_policy(text);
        if (!policy) return tell_failure("simulate", policy.error().message, exit_code::usage);
        a.request.policies.push_back(std::move(*policy));
    }
    watch_interrupt();
    auto simulation = make_simulation(a.request);
    if (interrupted()) return exit_code::interrupted;
    if (!simulation) return tell_failure("simulate", simulation.error().message, exit_code::usage);
    if (a.against) {
        const auto stated = parse_against(*a.against, a.run, simulation->contestants.front().setup);
        if (!stated)
            return tell_failure("simulate", "--against " + *a.against + ": " + stated.error().message,
                                exit_code::usage);
        a.run.against = *stated;
    }
    if (const auto added = a.backlog.add_contestant(simulation->contestants); !added)
        return tell_failure("simulate", added.error().message, exit_code::usage);
    tell_lines("", simulation->assumptions);
    tell_lines("warning: ", simulation->remarks.warnings);
    for (Contestant& c : simulation->contestants) c.setup.detailed = a.html.has_value();
    const double requests = simulation->contestants.front().setup.fleet.traffic.trace.expected();
    if (requests > 1e6 && a.run.baselines >= BaselineSet::costs) {
        std::fprintf(stderr,
                     "simulating %.1f million requests up to 60 times; use --minutes or --no-baselines for a "
                     "quicker result\n",
                     requests / 1e6);
    }

    const Comparison comparison = compare(simulation->contestants, a.run);
    if (comparison.interrupted) return exit_code::interrupted;
    warn_of_unused_faults(simulation->contestants.front().setup, comparison);
    const sim::Scores& scores = comparison.policies.front().outcomes.front().card.requests;
    // `cut` includes requests that arrive outside the scored period.
    if (const auto cut = std::min(scores.cut, scores.arrived); cut > 0) {
        std::fprintf(stderr, "warning: truncated %lld of %lld requests to fit the engine\n",
                     static_cast<long long>(cut), static_cast<long long>(scores.arrived));
    }
    const std::string summary = summary_json(*simulation, a.run, comparison);
    if (a.html) {
        const auto written = write_in_place(*a.html, simulation_page(summary, comparison));
        if (!written) return tell_failure("simulate", written.error().message);
    }
    print_output(a.json ? summary : summary_text(summary));
    return exit_code::done;
}

void add_workload_options(CLI::App& simulate, WorkloadOptions& w) {
    simulate.add_option(
        "WORKLOAD", w.source,
        fmt::format("Request trace, Prometheus URL, or a load shape: {} (default: sine)", workload_shapes));
    const auto add = [&](const char* name, auto& value, const char* help, double least, double most) {
        return simulate.add_option(name, value, help)->check(CLI::Range(least, most));
    };
    constexpr const char* advanced = "Advanced options";
    add("--minutes", w.minutes, "Duration (default: 60, a trace up to 24 hours, or all of --period)", 0.1,
        1e6);
    add("--rate", w.rate, "Base requests/s of a shape (default: 10)", 0.0, 1e5);
    add("--peak", w.peak, "Peak requests/s of a shape (default: 3 times --rate)", 0.0, 1e5);
    add("--isl", w.isl, "Mean input tokens of a shape (default: 3000), or of a trace without them", 1.0, 1e6);
    add("--osl", w.osl, "Mean output tokens of a shape (default: 300), or of a trace without them", 1.0, 1e5);
    add("--scale", w.scale, "Request count multiplier for a trace", 1e-6, 1e6);
    add("--speed", w.speed, "Speed multiplier for a trace", 1e-3, 1e6)->group(advanced);
    add("--spread", w.spread, "Log-normal sigma of lengths when only means are known (default: 0.5)", 0.0,
        3.0)
        ->group(advanced);
    simulate
        .add_option(
            "--start-time", w.start_time,
            "Date and time at which the run begins, for schedules and stock (default: that of the trace)")
        ->type_name("TIME")
        ->group(advanced);
}

}  // namespace

void add_simulate_command(CLI::App& app, int& exit_code) {
    CLI::App* simulate = app.add_subcommand("simulate", "Compare policies on a simulated fleet");
    const auto a = std::make_shared<Arguments>();
    add_workload_options(*simulate, a->request.workload);
    add_history_flags(*simulate, a->request.workload.history);
    add_trace_flags(*simulate, a->request.workload.reader);
    a->flags.add_to(*simulate, false);
    simulate->add_option("--policy", a->policies, "Also compare a policy with these settings (repeatable)")
        ->type_name("NAME=FIELD=VALUE,...")
        ->allow_extra_args(false);
    simulate
        ->add_option("--against", a->against,
                     "Judge against what you run today, such as fixed=6, hpa=70 or keda-vllm")
        ->type_name("BASELINE");
    a->fleet.add_to(*simulate);
    a->backlog.add_to(*simulate);
    simulate->add_option("--seeds", a->run.seeds, "Runs per policy (default: 3)")
        ->check(CLI::Range(std::int64_t{1}, std::int64_t{1000}));
    simulate->add_option("--seed", a->run.seed, "First random seed; a seed always gives the same run")
        ->group("Advanced options")
        ->check(CLI::NonNegativeNumber);
    simulate->add_option("--threads", a->run.threads, "Parallel runs (default: number of CPUs)")
        ->group("Advanced options")
        ->check(CLI::Range(std::int64_t{1}, std::int64_t{1024}));
    simulate->add_flag("--no-baselines", a->no_baselines,
                       "Skip Dynamo, KEDA, HPA, static, oracle, and each pool alone");
    simulate
        ->add_option("--baselines", a->baselines,
                     "Fewer baselines: each pool alone, or also those of the cost table (default: all)")
        ->check(CLI::IsMember({"pools", "costs", "all"}))
        ->excludes("--no-baselines")
        ->group("Advanced options");
    simulate
        ->add_option("--progress-interval", a->progress_interval_s,
                     "Seconds between progress lines if standard error is not a terminal (default: 30)")
        ->check(CLI::Range(0.0, 86'400.0))
        ->group("Advanced options");
    simulate->add_flag("--json", a->json, "Print JSON");
    simulate->add_option("--html", a->html, "Write an HTML report of load, replicas, latency and decisions")
        ->type_name("FILE");
    simulate->footer(
        "Examples:\n"
        "  dynaplan simulate requests.csv --policy quick=load_adjustment_interval=2 --html compared.html\n"
        "  dynaplan simulate spike --rate 20 --peak 80 --startup 300 --set max_gpu_budget=32\n"
        "  dynaplan simulate --from journal --policy tight=ttft=300,itl=25\n"
        "  dynaplan simulate requests.csv --config pools.yaml --pool spot=losses=6 --pool l40s=speed=0.6\n"
        "Exit codes: 0 success, 1 failed to write the report, 2 invalid usage or input, 130 interrupted.\n"
        "See docs/guides/simulation.md and docs/reference/traces.md.");
    simulate->callback([a, simulate, &exit_code] { exit_code = run(*a, *simulate); });
}

}  // namespace dynaplan::app
