#include "plan/pipeline/measure/in_flight.hpp"

#include <utility>

namespace dynaplan::plan::pipeline {

void InFlight::close(const Work& work, const Cost& cost, double clients, double known_cap) {
    const bool steady = work.passes > 0.0 && passes_at_held_ >= tuning::most_share * work.passes &&
                        held_ >= known_cap && held_ > tuning::few;
    if (!steady && work.passes > 0.0) varying_s_ += work.elapsed;
    // One engine that has always held the same number of requests is serving a benchmark client.
    const bool benchmark = varying_s_ < tuning::level_s && std::round(work.busy / work.elapsed) <= 1.0;
    pinned_s_ = !steady || benchmark ? 0.0 : pinned_s_ + (admissions_ > 0.0 ? work.elapsed : 0.0);
    held_before_ = std::exchange(held_, 0.0);
    passes_at_held_ = admissions_ = 0.0;

    const double requests = ratio(work.decode_time, work.elapsed);
    const double pass = ratio(work.decode_time, work.decodes);
    pass_s_ += (pass - pass_s_) * std::min(1.0, work.elapsed / tuning::persist_s);
    if (std::abs(clients - requests_) >= tuning::steady_share * requests_) {
        requests_ = clients;
        first_pass_s_ = pass_s_ = pass;
        steady_s_ = -work.elapsed;
    }
    steady_s_ += work.elapsed;
    unsteady_s_ = steady_s_ > tuning::persist_s ? 0.0 : unsteady_s_ + work.elapsed;
    const bool changed =
        std::max(pass_s_, first_pass_s_) > tuning::clear_factor * std::min(pass_s_, first_pass_s_);
    fixed_for_s_ =
        changed && 2.0 * steady_s_ >= tuning::level_s ? tuning::history_s : fixed_for_s_ - work.elapsed;
    if (unsteady_s_ > 2.0 * tuning::level_s)
        fixed_for_s_ = 0.0;  // longer than a change in the number of clients

    // Few requests, or long ones, leave any load level.
    const double kv = ratio(work.kv * pass, work.elapsed);
    const double change = kv - std::exchange(kv_, kv);
    const double turnovers = ratio(work.elapsed, cost.decode_passes * pass);
    const double random = kv * kv * ratio(std::min(turnovers * turnovers, 1.0 / turnovers), requests);
    const bool telling = requests > tuning::few && turnovers * tuning::persist_s >= 2.0 * work.elapsed;
    const double variance = telling ? std::min(1.0, ratio(change * change, 2.0 * random, 1.0)) : 1.0;
    kv_variance_ += (variance - kv_variance_) * std::min(1.0, work.elapsed / (2.0 * tuning::persist_s));
}

}  // namespace dynaplan::plan::pipeline
