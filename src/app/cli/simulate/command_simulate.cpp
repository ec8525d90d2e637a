#include "app/cli/simulate/command_simulate.hpp"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/config_flags.hpp"
#include "app/cli/simulate/fleet_flags.hpp"
#include "app/cli/simulate/simulate_json.hpp"
#include "app/cli/simulate/simulate_setup.hpp"
#include "app/cli/simulate/simulate_summary.hpp"
#include "app/input/files.hpp"

namespace dynaplan::app {

namespace {

constexpr int done = 0;
constexpr int failed = 1;
constexpr int wrong_usage = 2;
constexpr int stopped = 130;

struct Arguments {
    ConfigFlags flags;
    FleetFlags fleet;
    SimulationRequest request;
    std::vector<std::string> policies;
    RunOptions run;
    bool no_baselines = false;
    bool json = false;
    std::optional<std::string> html;
};

int complain(int code, const std::string& message) {
    std::fprintf(stderr, "simulate: %s\n", message.c_str());
    return code;
}

std::string introduction(const Simulation& s, const RunOptions& o, const std::vector<SummaryRow>& rows) {
    const trial::Setup& setup = s.contestants.front().setup;
    const sim::FleetConfig& fleet = setup.fleet;
    std::string text = fmt::format(
        "{}: {} requests in {:.0f} min, {} seed{}\n{}, {}, start-up {:g} s; targets TTFT {:g} ms, ITL {:g} "
        "ms\n",
        s.workload, rows.front().requests, setup.length.count() / 60.0, o.seeds, o.seeds == 1 ? "" : "s",
        to_string(fleet.mode), s.engines, fleet.role.decode.startup.typical.count(), fleet.ttft.count(),
        fleet.itl.count());
    if (s.dialect != "exact") text += "FPM dialect: " + s.dialect + "\n";
    if (!fleet.traffic_source) text += "planners see FPMs only, without a traffic source\n";
    for (const std::string& note : s.notes) text += note + "\n";
    return text + "\n";
}

constexpr const char* legend =
    "\nin time: requests that met both targets. ratio: GPU-hours over the clairvoyant schedule's. good/GPU: "
    "requests/s\nthat met both, for each GPU. silent: longest time above target without a change or a "
    "reason. "
    "docs/simulation.md\nhas the details.\n";

Result<void> write_page(const std::string& path, const std::string& page) {
    auto file = OutputFile::create(path);
    if (!file) return tl::unexpected{file.error()};
    if (auto written = file->write(page); !written) return written;
    return file->close();
}

int run(Arguments& a) {
    for (const std::string& warning : a.flags.warnings())
        std::fprintf(stderr, "warning: %s\n", warning.c_str());
    a.request.config = a.flags.request(process_environment(), true);
    auto fleet = a.fleet.options();
    if (!fleet) return complain(wrong_usage, fleet.error().message);
    a.request.fleet = std::move(*fleet);
    a.request.seed = a.run.seed;
    a.run.baselines = !a.no_baselines;
    a.request.with_reference = !a.no_baselines;
    for (const std::string& text : a.policies) {
        auto policy = parse_policy(text);
        if (!policy) return complain(wrong_usage, policy.error().message);
        a.request.policies.push_back(std::move(*policy));
    }
    watch_interrupt();
    const auto simulation = make_simulation(a.request);
    if (interrupted()) return stopped;
    if (!simulation) return complain(wrong_usage, simulation.error().message);
    for (const std::string& warning : simulation->warnings)
        std::fprintf(stderr, "warning: %s\n", warning.c_str());

    const Comparison comparison = compare(simulation->contestants, a.run);
    if (comparison.interrupted) return stopped;
    const std::vector<SummaryRow> rows = summarise(comparison);
    if (rows.front().cut > 0) {
        std::fprintf(stderr, "warning: %lld of %lld requests are longer than an engine holds, and were cut\n",
                     static_cast<long long>(rows.front().cut), static_cast<long long>(rows.front().requests));
    }
    if (a.html) {
        const auto written = write_page(*a.html, simulation_page(*simulation, a.run, comparison, rows));
        if (!written) return complain(failed, written.error().message);
    }
    const std::string answer = a.json ? summary_json(*simulation, a.run, rows)
                                      : introduction(*simulation, a.run, rows) + summary_text(rows) + legend;
    std::fwrite(answer.data(), 1, answer.size(), stdout);
    return done;
}

void add_workload_options(CLI::App& simulate, WorkloadOptions& w) {
    constexpr const char* group = "Workload";
    simulate.add_option(
        "WORKLOAD", w.source,
        fmt::format("Trace of requests (docs/traces.md), or one of {}; default: sine", workload_shapes));
    const auto add = [&](const char* name, auto& value, const char* help, double least, double most) {
        simulate.add_option(name, value, help)->check(CLI::Range(least, most))->group(group);
    };
    add("--minutes", w.minutes, "Length; default: an hour, or the whole trace", 0.1, 1e6);
    add("--rate", w.rate, "Shapes: requests/s, 10 by default", 0.0, 1e5);
    add("--peak", w.peak, "Shapes: requests/s at the top; default: three times the rate", 0.0, 1e5);
    add("--isl", w.isl, "Shapes: mean prompt length, tokens", 1.0, 1e6);
    add("--osl", w.osl, "Shapes: mean answer length, tokens", 1.0, 1e5);
    add("--spread", w.spread, "Deviation of the logarithm of lengths where only means are known", 0.0, 3.0);
    add("--scale", w.scale, "Traces: so many times as many requests, with their pattern", 1e-6, 1e6);
    add("--speed", w.speed, "Traces: so many times as fast", 1e-3, 1e6);
    add("--kv-hit-rate", w.kv_hit_rate, "Part of each prompt that the prefix cache holds", 0.0, 0.95);
}

}  // namespace

void add_simulate_command(CLI::App& app, int& exit_code) {
    CLI::App* simulate = app.add_subcommand("simulate", "Compare policies on a simulated fleet");
    const auto a = std::make_shared<Arguments>();
    add_workload_options(*simulate, a->request.workload);
    a->flags.add_to(*simulate, false);
    simulate
        ->add_option("--policy", a->policies,
                     "Another policy to compare: settings on top of the configuration; may be repeated")
        ->type_name("NAME=FIELD=VALUE,...")
        ->allow_extra_args(false);
    a->fleet.add_to(*simulate);
    simulate->add_option("--seeds", a->run.seeds, "Runs of each policy, 3 by default")
        ->check(CLI::Range(std::int64_t{1}, std::int64_t{1000}));
    simulate->add_option("--seed", a->run.seed, "The first seed")->check(CLI::NonNegativeNumber);
    simulate->add_option("--threads", a->run.threads, "Runs at a time; default: one for each processor")
        ->check(CLI::Range(std::int64_t{1}, std::int64_t{1024}));
    simulate->add_flag("--no-baselines", a->no_baselines,
                       "Only the policies: no preset dynamo, HPA or fleets that know the future");
    simulate->add_flag("--json", a->json, "As JSON");
    simulate
        ->add_option("--html", a->html, "Also a page with load, replicas, latencies and decisions over time")
        ->type_name("FILE");
    simulate->footer(
        "One seed gives one run, to the last bit; judge a policy by several. docs/simulation.md tells what "
        "the "
        "fleet is,\nand what it is not.\n"
        "Exit codes: 0 done, 1 the page cannot be written, 2 wrong usage, configuration or trace, 130 "
        "interrupted.\n"
        "Examples:\n"
        "  dynaplan simulate requests.csv\n"
        "  dynaplan simulate requests.csv --policy quick=load_adjustment_interval=2 --html compared.html\n"
        "  dynaplan simulate spike --rate 20 --peak 80 --startup 300 --set itl=30\n"
        "  dynaplan simulate sine --engine-trace fpm.jsonl.gz --dialect vllm --fpm-only\n"
        "  dynaplan simulate --from journal --policy tight=ttft=300,itl=25");
    simulate->callback([a, &exit_code] { exit_code = run(*a); });
}

}  // namespace dynaplan::app
