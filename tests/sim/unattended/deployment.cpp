#include "deployment.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <sstream>

#include "core/text.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double most_replicas = 200.0;
constexpr double usual_utilization = 0.85;  // turns a fleet's size into its load

}  // namespace

double between(sim::Random& random, double low, double high) { return low + (high - low) * random.uniform(); }

double log_between(sim::Random& random, double low, double high) {
    return low * std::pow(high / low, random.uniform());
}

Deployment::Deployment(std::uint64_t number) : seed{number} {
    sim::Random random{number};
    const double size = log_between(random, 1.0, most_replicas);
    mode = random.chance(0.5) ? Mode::agg : Mode::disagg;
    source = random.chance(0.2) ? Source::none : random.chance(0.5) ? Source::gateway : Source::frontend;
    ttft_s = between(random, 1.0, 3.0);
    itl_s = between(random, 0.025, 0.06);
    isl = std::round(between(random, 500.0, 2500.0));
    osl = std::round(between(random, 150.0, 400.0));

    const double batch = between(random, 50.0, 160.0);  // at the ITL target
    const double fixed_s = itl_s * between(random, 0.15, 0.3);
    const double prompt_share = between(random, 0.15, 0.35);  // of the work
    const double work_s = (itl_s - fixed_s) / batch * osl;    // of one request
    if (mode == Mode::agg) {
        speed.decode = {fixed_s, (1.0 - prompt_share) * work_s / osl, prompt_share * work_s};
    } else {
        speed = {{fixed_s, 0.0, 1.5 * prompt_share * work_s}, {fixed_s, work_s / osl, 0.0}};
    }
    // Some engines run out of slots before they reach the ITL target.
    slots = std::round(batch * (random.chance(0.2) ? between(random, 0.6, 0.9) : between(random, 1.5, 2.5)));

    set_peak_load(usual_utilization * size);
    shape = static_cast<Shape>(random.bits() % 3);
    lowest_share = shape == Shape::level ? 1.0 : between(random, 0.35, 0.7);
    peak_at_s = between(random, 0.0, run_s);
    ramp_s = between(random, 2.0, 6.0) * hour_s;

    startup_s = log_between(random, 30.0, 300.0);
    startup_spread = between(random, 0.0, 0.3);
    quick_starts = random.chance(0.3) ? 0.2 : 0.0;
    acknowledges_when_ready = random.chance(0.25);
}

Deployment plain_deployment(std::uint64_t seed) {
    Deployment p{seed};
    p.mode = Mode::agg;
    p.source = Source::frontend;
    p.ttft_s = 1.0;
    p.itl_s = 0.04;
    p.isl = 1000.0;
    p.osl = 300.0;
    p.speed = {{}, {.fixed_s = 8e-3, .request_s = 2e-4, .prompt_s = 0.02}};
    p.slots = 256.0;
    p.shape = Shape::level;
    p.lowest_share = 1.0;
    p.peak_rate = 10.0;
    p.startup_s = 120.0;
    p.startup_spread = p.quick_starts = 0.0;
    p.acknowledges_when_ready = false;
    return p;
}

void Deployment::set_peak_load(double replicas) {
    double replicas_per_rps = 0.0;
    for (const Role role : roles_in(mode)) replicas_per_rps += 1.0 / capacity(role);
    peak_rate = replicas / replicas_per_rps;
}

double Deployment::rate_at_batch(double batch) const {
    const Speed& s = speed.decode;
    return batch / (osl * (s.fixed_s + s.request_s * batch) + s.prompt_s * batch);
}

double Deployment::batch_at_rate(double rate) const {
    const Speed& s = speed.decode;
    return rate * osl * s.fixed_s / (1.0 - rate * (osl * s.request_s + s.prompt_s));
}

double Deployment::capacity(Role role) const {
    const Speed& s = speed[role];
    if (role == Role::prefill) return 1.0 / (s.prompt_s + s.fixed_s * isl / pass_tokens);
    return std::min((1.0 - s.fixed_s / itl_s) / (osl * s.request_s + s.prompt_s), rate_at_batch(slots));
}

double Deployment::rate(double at_s) const {
    if (shape == Shape::recorded) {
        const double position = at_s / recorded_interval_s;
        const auto before = static_cast<std::size_t>(position);
        if (before + 1 >= rates.size()) return peak_rate * rates.back();
        return peak_rate * std::lerp(rates[before], rates[before + 1], position - std::floor(position));
    }
    if (shape == Shape::rise && at_s >= peak_at_s) return peak_rate;
    const double from_peak_s = std::abs(at_s - peak_at_s);
    const double height = shape == Shape::daily
                              ? (1.0 + std::cos(std::numbers::pi * from_peak_s / (12.0 * hour_s))) / 2.0
                              : std::max(0.0, 1.0 - from_peak_s / ramp_s);
    return peak_rate * (lowest_share + (1.0 - lowest_share) * height);
}

Deployment Deployment::in_pool(const Pool& pool) const {
    Deployment d = *this;
    Speed& s = d.speed[pool.config.role];
    s = {s.fixed_s * pool.slowness, s.request_s * pool.slowness, s.prompt_s * pool.slowness};
    d.startup_s = pool.startup_s;
    d.slots = pool.slots.value_or(slots);
    return d;
}

PlannerConfig Deployment::config() const {
    PlannerConfig c = config_of(Preset::dynaplan);
    c.mode = mode;
    c.ttft = Seconds{ttft_s};
    c.itl = Seconds{itl_s};
    c.enable_throughput_scaling = false;
    if (slo_attainment) c.slo_attainment = *slo_attainment;
    c.rules_left_out = rules_left_out;
    c.min_endpoint = min_replicas;
    c.max_endpoint = max_replicas;
    c.max_gpu_budget = gpu_budget;
    for (const Pool& pool : pools) {
        if (!pool.config.name.empty()) c.pools.push_back(pool.config);
    }
    c.capabilities.decode.max_num_seqs = configured_slots;
    c.prefill_engine_num_gpu = c.decode_engine_num_gpu = 1;
    return c;
}

std::string Deployment::describe() const {
    std::ostringstream text;
    text.precision(3);
    text << to_string(mode) << ", " << enum_name(shape, {"level", "daily", "ramping", "rising", "recorded"})
         << " load of";
    for (const Role role : roles_in(mode))
        text << ' ' << peak_rate / capacity(role) << (role == Role::prefill ? 'P' : 'D');
    text << " at " << peak_rate << " requests/s, reads "
         << enum_name(source, {"engines only", "a gateway", "a frontend"}) << ", starts in "
         << std::round(startup_s) << " s" << (acknowledges_when_ready ? ", acknowledges when ready" : "");
    if (wander > 0.0) text << ", wanders by " << 100.0 * wander << '%';
    return text.str();
}

}  // namespace dynaplan::unattended
