// Seeded deployments of 1 to 1,000 replicas, for the properties of the default policy.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <ostream>
#include <utility>
#include <vector>

#include "rig.hpp"
#include "sim/unattended/setting.hpp"

namespace dynaplan::unattended {

inline constexpr double context_tokens = 2000.0;

// A pass takes base_s plus a time per request, and reaches the ITL target at `full_batch`.
struct Sample {
    Sample(std::uint64_t number, std::int64_t size) : seed{number}, random{number}, replicas{size} {}

    double between(double low, double high) { return unattended::between(random, low, high); }
    [[nodiscard]] double pass_s(double batch) const { return std::lerp(base_s, itl_s, batch / full_batch); }
    [[nodiscard]] double size() const { return static_cast<double>(replicas); }
    [[nodiscard]] Deployment deployment() const {
        Deployment d = plain_deployment(seed);
        d.mode = mode;
        d.source = Source::none;
        d.ttft_s = 0.5;
        d.itl_s = itl_s;
        d.isl = mode == Mode::agg ? 20.0 : context_tokens;
        d.osl = osl;
        d.speed.decode = {base_s, (itl_s - base_s) / full_batch, mode == Mode::agg ? 1e-6 : 0.0};
        d.slots = slots;
        d.patience_s = run_s;
        d.startup_s = startup_s;
        d.pools = {{.config = {}, .startup_s = startup_s, .initial = replicas}};
        return d;
    }

    std::uint64_t seed;
    sim::Random random;
    std::int64_t replicas;
    Mode mode = Mode::decode;  // with agg, requests have short prompts that take almost no time
    double itl_s = between(0.03, 0.06);
    double base_s = itl_s * between(0.15, 0.3);
    double full_batch = between(60.0, 200.0);
    double osl = between(150.0, 400.0);
    double startup_s = step_s * std::round(between(6.0, 36.0));
    double slots = std::round(full_batch * between(1.6, 2.5));
    double router_limit = HUGE_VAL;  // requests per engine; no event shows those that the router turns away
};

// Turns the report into that of a single pass.
inline void show_pass(FpmArrived& report, double batch, double seconds) {
    report.totals.reset();
    report.fpm.pass = {report.fpm.pass.counter_id, seconds, {}, {}};
    report.fpm.pass.scheduled.num_decode_requests = std::llround(batch);
    report.fpm.pass.scheduled.sum_decode_kv_tokens = std::llround(batch * context_tokens);
}

// The planner begins with a model of the engines, from single passes of five batch sizes.
struct SampleRig : Rig {
    explicit SampleRig(const Sample& s, const Settings& settings = {})
        : SampleRig{s, s.deployment(), settings} {}
    SampleRig(const Sample& s, Deployment given, const Settings& settings)
        : Rig{std::move(given), settings}, sample{s} {
        if (std::isfinite(s.router_limit)) {
            disturbances.push_back({.kind = Kind::replica_limit, .end_s = HUGE_VAL, .size = s.router_limit});
            replica_rps = deployment.rate_at_batch(s.router_limit);
        }
        for (const double share : {0.15, 0.3, 0.45, 0.6, 0.75}) {
            now += 0.1;
            report_pass(std::ceil(share * std::min({s.full_batch, s.slots, s.router_limit})));
        }
        now = 0.0;  // keeps the ticks at whole steps
    }

    // Of every engine.
    void report_pass(double batch, std::int64_t more_kv_tokens = 0) {
        FpmArrived report{Role::decode, {1, "", 0, {++passes, 0.0, {}, {}}}};
        show_pass(report, batch, sample.pass_s(batch));
        report.fpm.pass.scheduled.sum_decode_kv_tokens += more_kv_tokens;
        for (std::int64_t i = 0; i < ready(); ++i) {
            report.fpm.worker_id = pool().id(static_cast<std::size_t>(i));
            feed(report);
        }
    }

    const Sample sample;
    std::int64_t passes = 0;
};

inline std::ostream& operator<<(std::ostream& out, const Sample& s) {
    return out << "seed " << s.seed << ", " << s.replicas << " replicas, start-up " << s.startup_s << " s";
}

// Fleets of `least` and of 1,000 replicas, and one from each quarter of the logarithmic range between them.
// RULES_SEED selects other fleets.
inline std::vector<Sample> samples(std::uint64_t rule, std::int64_t least = 1) {
    const std::uint64_t first = 1000 * setting("RULES_SEED", 0) + 10 * rule;
    sim::Random random{first};
    std::vector<Sample> all{{first, least}};
    const auto low = static_cast<double>(least);
    for (const double quarter : {0.0, 1.0, 2.0, 3.0}) {
        const double size = low * std::pow(1000.0 / low, (quarter + random.uniform()) / 4.0);
        all.emplace_back(first + all.size(), std::llround(size));
    }
    all.emplace_back(first + all.size(), 1000);
    return all;
}

}  // namespace dynaplan::unattended
