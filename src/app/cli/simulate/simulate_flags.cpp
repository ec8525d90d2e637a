// The command line of simulate.
#include <cstdint>
#include <memory>
#include <string>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/help.hpp"
#include "app/cli/simulate/command_simulate.hpp"
#include "app/cli/trace_flags.hpp"

namespace dynaplan::app {

namespace {

template <class Value, class Limit>
void add_between(CLI::App& app, const char* name, Value& value, const char* help, Limit least, Limit most,
                 const char* of_group = help_group_advanced) {
    app.add_option(name, value, help)->check(CLI::Range(least, most))->group(of_group);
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

void BacklogFlags::add_to(CLI::App& simulate) {
    CLI::Option* backlog =
        simulate
            .add_option("--backlog", requests, "Also run these many batch requests in the spare capacity")
            ->check(CLI::Range(std::int64_t{1}, std::int64_t{1'000'000'000'000}))
            ->group(help_group_advanced);
    const auto add = [&](const char* name, auto& value, const char* help, double most) {
        simulate.add_option(name, value, help)
            ->check(CLI::Range(1.0, most))
            ->needs(backlog)
            ->group(help_group_advanced);
    };
    add("--backlog-isl", isl, "Their mean input tokens (default: 2000)", 1e6);
    add("--backlog-osl", osl, "Their mean output tokens (default: 500)", 1e5);
    add("--deadline", deadline_s, "Seconds from the start by which they must be done", 3e7);
}

void FleetFlags::add_to(CLI::App& simulate) {
    add_between(simulate, "--startup", said_.startup_s,
                "Replica startup time in seconds (default: measured, or startup_time_s)", 0.0, 86'400.0,
                "Options");
    add_between(simulate, "--startup-spread", said_.role.startup.spread,
                "Log-normal sigma of the startup time", 0.0, 3.0);
    simulate
        .add_option("--engine", said_.profile,
                    "Profile to take pass times from (default: profile_results_dir)")
        ->type_name("DIR");
    simulate
        .add_option("--pass-time", pass_time_,
                    "Milliseconds of a pass of one request (default: 6). For a straight line, add the "
                    "microseconds per prompt token, decode request and context token")
        ->type_name("PASS[,PROMPT,DECODE,CONTEXT]")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->check(CLI::Range(0.0, 1e6))
        ->group(help_group_advanced);
    add_between(simulate, "--ttft-overhead", said_.ttft_overhead_ms,
                "Milliseconds of each TTFT outside passes and queues (default: as measured, or 0)", 0.0, 1e5);
    add_between(simulate, "--prefill", said_.replicas.prefill,
                "Initial prefill replicas (default: sized for the first minute)", std::int64_t{0},
                std::int64_t{10'000});
    add_between(simulate, "--decode", said_.replicas.decode, "Initial decode or aggregated replicas",
                std::int64_t{0}, std::int64_t{10'000});
    add_between(simulate, "--noise", said_.role.engine.noise,
                "Relative standard deviation of pass times (default: 0.02)", 0.0, 1.0);
    simulate
        .add_option("--departure", said_.departure,
                    "Handling of in-flight requests on scale-down (default: drain)")
        ->check(CLI::IsMember({"drain", "requeue", "abrupt"}))
        ->group(help_group_advanced);
    simulate
        .add_option("--router", said_.router, "How requests are spread over engines (default: round-robin)")
        ->check(CLI::IsMember({"least-backlog", "least-requests", "round-robin"}))
        ->group(help_group_advanced);
    add_between(simulate, "--kv-hit-rate", said_.kv_hit_rate,
                "Prefix cache hit rate (default: as measured, or 0)", 0.0, 0.95);
    add_between(simulate, "--accept-length", said_.accept_length,
                "Tokens per pass with speculative decoding (default: as measured, or 1)", 1.0, 100.0);
    simulate.add_option("--from", said_.recording, "Take traffic, engines and configuration from a journal")
        ->type_name("JOURNAL")
        ->excludes("--noise");
    simulate.get_option("--engine")->excludes(simulate.get_option("--pass-time"));
    simulate
        .add_option("--pool", said_.pools,
                    "Describe a pool (repeatable): speed, engine-trace, engine, kv-tokens, startup, stock, "
                    "losses (a day), lost-share, outage, replicas")
        ->type_name("NAME=KEY=VALUE,...")
        ->allow_extra_args(false);
    add_engines(simulate);
    add_faults(simulate);
    add_gateway(simulate);
}

void FleetFlags::add_gateway(CLI::App& simulate) {
    constexpr std::int64_t most_requests = 1'000'000;
    sim::GatewayConfig& gateway = said_.fleet.gateway;
    simulate
        .add_flag("--frontend-metrics", said_.fleet.frontend_metrics,
                  "Planners also read measured latencies, the router's queue and its rejections")
        ->excludes("--fpm-only")
        ->group(help_group_advanced);
    add_between(simulate, "--replica-limit", gateway.replica_limit,
                "Requests in progress that the router allows per replica", std::int64_t{1}, most_requests);
    add_between(simulate, "--router-limit", gateway.router_limit,
                "Requests in progress that the router allows in total", std::int64_t{1}, most_requests);
    add_between(simulate, "--router-queue", gateway.queue,
                "Requests that may wait for those limits; the rest is rejected (default: 0)", std::int64_t{0},
                most_requests);
    add_between(simulate, "--quota", gateway.quota_rps, "Requests per second above which the router rejects",
                0.001, 1e6);
}

void FleetFlags::add_engines(CLI::App& simulate) {
    simulate
        .add_option("--engine-trace", said_.engine_traces,
                    "FPM trace to learn pass times, noise and stalls from (repeatable)")
        ->type_name("TRACE")
        ->allow_extra_args(false)
        ->excludes("--engine", "--pass-time", "--noise")
        ->group(help_group_advanced);
    simulate
        .add_option("--dialect", said_.dialect,
                    "FPM dialect (default: exact): " + std::string{sim::dialect_names})
        ->type_name("NAME")
        ->group(help_group_advanced);
    add_between(simulate, "--dp-ranks", said_.role.engine.dp_ranks,
                "Data-parallel ranks per replica (default: as measured, or 1)", std::int64_t{1},
                std::int64_t{64});
    add_between(simulate, "--scrape-interval", scrape_interval_s_,
                "Engines report totals every so many seconds instead of each pass, which speeds up long runs",
                0.1, 60.0);
    simulate.add_flag("--fpm-only", said_.fpm_only, "Run all planners without a traffic source")
        ->group(help_group_advanced);
}

void FleetFlags::add_faults(CLI::App& simulate) {
    simulate
        .add_option("--first-passes", first_passes_,
                    "The first N passes of a new replica take FACTOR times as long")
        ->type_name("N,FACTOR")
        ->delimiter(',')
        ->expected(2)
        ->check(CLI::Range(0.0, 1e6))
        ->group(help_group_advanced);
    add_between(simulate, "--failed-starts", said_.role.startup.never,
                "Fraction of new replicas that fail to start", 0.0, 1.0);
    add_between(simulate, "--lost-reports", said_.fleet.channel.lost, "Fraction of FPMs that are lost", 0.0,
                1.0);
    add_between(simulate, "--traffic-counted", said_.fleet.traffic_counted,
                "Ratio of measured to actual requests (default: 1)", 0.0, 1000.0);
    simulate.get_option("--traffic-counted")->excludes("--fpm-only");
    simulate
        .add_flag("--unreported-queues", said_.fleet.dialect.unreported_queues,
                  "Engines always report empty queues")
        ->group(help_group_advanced);
    simulate
        .add_option("--router-skew", router_skew_,
                    "Send this share of requests to one engine of each role, from second FROM on")
        ->type_name("SHARE[,FROM]")
        ->group(help_group_advanced);
    simulate
        .add_option("--fault", faults_,
                    "Inject a fault: slow (3x), silent, stuck or crash. REPLICA counts from 0; times are in "
                    "seconds (repeatable)")
        ->type_name("KIND,ROLE,REPLICA,FROM[,UNTIL]")
        ->allow_extra_args(false)
        ->group(help_group_advanced);
}

void add_simulate_command(CLI::App& app, int& exit_code) {
    CLI::App* simulate = app.add_subcommand("simulate", "Compare policies on a simulated fleet");
    const auto a = std::make_shared<SimulateOptions>();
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
    simulate->callback([a, simulate, &exit_code] {
        for (const CLI::Option* option : simulate->parse_order()) a->request.flags.insert(option->get_name());
        exit_code = run_simulate(*a);
    });
}

}  // namespace dynaplan::app
