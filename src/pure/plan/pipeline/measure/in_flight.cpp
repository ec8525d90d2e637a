#include "plan/pipeline/measure/in_flight.hpp"

#include <utility>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double pinned_pass_share = 0.85;    // the other passes fall between two requests
constexpr double chance_requests = 3.0;       // this few are equal on all engines by chance
constexpr double benchmark_s = 120.0;         // of varying batches show that clients are not a benchmark
constexpr double between_calls_share = 0.02;  // of the requests in flight are between two calls of a client
constexpr double min_fixed_s = 60.0;          // of equal requests in flight prove a fixed concurrency,
constexpr double fixed_memory_s = 3600.0;     // the pass time rarely changes, so proof is rare
constexpr double max_unsteady_s = 240.0;      // longer than a change in the number of clients
constexpr double same_rate_share = 0.05;  // far less than such a change of the pass time gives those clients
constexpr double variance_window_s = 40.0;  // 8 intervals

bool pass_changed(double a, double b) { return std::max(a, b) > distinct_pace_factor * std::min(a, b); }

}  // namespace

void InFlight::close(const Work& work, const Cost& cost, double clients, double known_cap) {
    const bool steady = work.passes > 0.0 && passes_at_held_ >= pinned_pass_share * work.passes &&
                        held_ >= known_cap && held_ > chance_requests;
    if (!steady && work.passes > 0.0) varying_s_ += work.elapsed;
    // One engine that has always held the same number of requests is serving a benchmark client.
    const bool benchmark = varying_s_ < benchmark_s && std::round(work.busy / work.elapsed) <= 1.0;
    pinned_s_ = !steady || benchmark ? 0.0 : pinned_s_ + (admissions_ > 0.0 ? work.elapsed : 0.0);
    held_before_ = std::exchange(held_, 0.0);
    passes_at_held_ = admissions_ = 0.0;

    const double requests = ratio(work.decode_time, work.elapsed);
    const double pass = ratio(work.decode_time, work.decodes);
    pass_s_ += (pass - pass_s_) * std::min(1.0, work.elapsed / swing_window_s);
    if (std::abs(clients - requests_) >= between_calls_share * requests_) {
        requests_ = clients;
        first_pass_s_ = pass_s_ = pass;
        steady_s_ = -work.elapsed;
    }
    steady_s_ += work.elapsed;
    unsteady_s_ = steady_s_ > swing_window_s ? 0.0 : unsteady_s_ + work.elapsed;
    const bool changed = pass_changed(pass_s_, first_pass_s_);
    fixed_for_s_ = changed && steady_s_ >= min_fixed_s ? fixed_memory_s : fixed_for_s_ - work.elapsed;
    if (unsteady_s_ > max_unsteady_s) fixed_for_s_ = 0.0;
    // Clients with a fixed concurrency get tokens faster from faster passes. Others keep their rate.
    if (steady_s_ > swing_window_s) {
        const double rate = ratio(work.decodes, work.elapsed);
        if (pass_changed(pass, settled_pass_s_) && std::abs(rate - settled_rate_) < same_rate_share * rate)
            fixed_for_s_ = 0.0;
        settled_pass_s_ = pass;
        settled_rate_ = rate;
    }

    // Few requests, or long ones, leave any load level.
    const double kv = ratio(work.kv * pass, work.elapsed);
    const double change = kv - std::exchange(kv_, kv);
    const double turnovers = ratio(work.elapsed, cost.decode_passes * pass);
    const double random = kv * kv * ratio(std::min(turnovers * turnovers, 1.0 / turnovers), requests);
    const bool telling = requests > chance_requests && turnovers * swing_window_s >= 2.0 * work.elapsed;
    const double variance = telling ? std::min(1.0, ratio(change * change, 2.0 * random, 1.0)) : 1.0;
    kv_variance_ += (variance - kv_variance_) * std::min(1.0, work.elapsed / (variance_window_s));
}

}  // namespace dynaplan::plan::pipeline
