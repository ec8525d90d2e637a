#include "app/cli/simulate/fleet_flags.hpp"

#include <cstddef>
#include <optional>
#include <sstream>
#include <string_view>
#include <system_error>

#include <CLI/CLI.hpp>

#include "core/text.hpp"

namespace dynaplan::app {

namespace {

constexpr const char* group = "Advanced options";

template <class Value, class Limit>
void add_between(CLI::App& app, const char* name, Value& value, const char* help, Limit least, Limit most,
                 const char* of_group = group) {
    app.add_option(name, value, help)->check(CLI::Range(least, most))->group(of_group);
}

std::optional<sim::Fault::Kind> fault_named(std::string_view name) {
    using Kind = sim::Fault::Kind;
    if (name == "slow") return Kind::slow;
    if (name == "silent") return Kind::silent;
    if (name == "stuck") return Kind::stuck;
    if (name == "crash") return Kind::crash;
    return std::nullopt;
}

bool read_skew(const std::string& text, sim::RouterSkew& to) {
    const std::size_t comma = text.find(',');
    to.share = parse_exact<double>(text.substr(0, comma)).value_or(-1.0);
    to.from = Seconds{
        comma == std::string::npos ? 0.0 : parse_exact<double>(text.substr(comma + 1)).value_or(-1.0)};
    return to.share >= 0.0 && to.share <= 1.0 && to.from.count() >= 0.0;
}

// "KIND,ROLE,REPLICA,FROM[,UNTIL]", times in seconds.
Result<sim::Fault> parse_fault(const std::string& text) {
    const auto refused = failure("--fault " + text +
                                 ": expected KIND,ROLE,REPLICA,FROM[,UNTIL], where KIND is slow, silent, "
                                 "stuck or crash, and ROLE is prefill or decode");
    std::vector<std::string> words;
    std::istringstream parts{text};
    for (std::string word; std::getline(parts, word, ',');) words.push_back(word);
    constexpr std::size_t without_end = 4;
    if (words.size() != without_end && words.size() != without_end + 1) return refused;
    const auto kind = fault_named(words[0]);
    sim::Fault fault;
    const auto role = role_from(words[1]);
    const auto replica = parse_exact<decltype(fault.replica)>(words[2]);
    const auto from = parse_exact<double>(words[3]);
    const auto until = words.size() > without_end ? parse_exact<double>(words[4]) : fault.until.count();
    if (!kind || !role || !replica || !from || !until) return refused;
    fault.kind = *kind;
    fault.role = *role;
    fault.replica = *replica;
    fault.from = Seconds{*from};
    fault.until = Seconds{*until};
    return fault;
}

}  // namespace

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
                    "Pass time: fixed ms, then microseconds per prompt token, decode request and context "
                    "token (default: 6,29,20,0.1)")
        ->type_name("PASS,PROMPT,DECODE,CONTEXT")
        ->delimiter(',')
        ->expected(4)
        ->check(CLI::Range(0.0, 1e6))
        ->group(group);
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
        ->group(group);
    simulate
        .add_option("--router", said_.router, "How requests are spread over engines (default: round-robin)")
        ->check(CLI::IsMember({"least-backlog", "least-requests", "round-robin"}))
        ->group(group);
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
        ->group(group);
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
        ->group(group);
    simulate
        .add_option("--dialect", said_.dialect,
                    "FPM dialect (default: exact): " + std::string{sim::dialect_names})
        ->type_name("NAME")
        ->group(group);
    add_between(simulate, "--dp-ranks", said_.role.engine.dp_ranks,
                "Data-parallel ranks per replica (default: as measured, or 1)", std::int64_t{1},
                std::int64_t{64});
    add_between(simulate, "--scrape-interval", scrape_interval_s_,
                "Engines report totals every so many seconds instead of each pass, which speeds up long runs",
                0.1, 60.0);
    simulate.add_flag("--fpm-only", said_.fpm_only, "Run all planners without a traffic source")
        ->group(group);
}

void FleetFlags::add_faults(CLI::App& simulate) {
    simulate
        .add_option("--first-passes", first_passes_,
                    "The first N passes of a new replica take FACTOR times as long")
        ->type_name("N,FACTOR")
        ->delimiter(',')
        ->expected(2)
        ->check(CLI::Range(0.0, 1e6))
        ->group(group);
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
        ->group(group);
    simulate
        .add_option("--router-skew", router_skew_,
                    "Send this share of requests to one engine of each role, from second FROM on")
        ->type_name("SHARE[,FROM]")
        ->group(group);
    simulate
        .add_option("--fault", faults_,
                    "Inject a fault: slow (3x), silent, stuck or crash. REPLICA counts from 0; times are in "
                    "seconds (repeatable)")
        ->type_name("KIND,ROLE,REPLICA,FROM[,UNTIL]")
        ->allow_extra_args(false)
        ->group(group);
}

Result<FleetOptions> FleetFlags::options() const {
    constexpr double micro = 1e-6;
    FleetOptions o = said_;
    o.fleet.scrape_interval = Seconds{scrape_interval_s_};
    if (!pass_time_.empty()) {
        o.pass_time = sim::AffineTime{Seconds{pass_time_[0] / 1000.0}, Seconds{pass_time_[1] * micro},
                                      Seconds{pass_time_[2] * micro}, Seconds{pass_time_[3] * micro}};
    }
    if (!first_passes_.empty()) {
        o.role.engine.warmup_passes = static_cast<std::int64_t>(first_passes_[0]);
        o.role.engine.warmup_factor = first_passes_[1];
    }
    std::string wrong;
    if (!router_skew_.empty() && !read_skew(router_skew_, o.fleet.router_skew.prefill))
        wrong = "--router-skew " + router_skew_ + ": must be SHARE or SHARE,FROM with a share from 0 to 1";
    o.fleet.router_skew.decode = o.fleet.router_skew.prefill;
    for (const std::string& text : faults_) {
        if (const auto fault = parse_fault(text)) {
            o.fleet.faults.push_back(*fault);
        } else {
            wrong += (wrong.empty() ? "" : "\n") + fault.error().message;
        }
    }
    if (const auto& gateway = o.fleet.gateway;
        gateway.queue > 0 && !gateway.replica_limit && !gateway.router_limit)
        wrong += std::string{wrong.empty() ? "" : "\n"} +
                 "--router-queue: requires --replica-limit or --router-limit";
    if (!wrong.empty()) return failure(wrong);
    return o;
}

}  // namespace dynaplan::app
