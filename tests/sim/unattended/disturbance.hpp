// What goes wrong in a run, and what the rules allow the planner to spend on it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "deployment.hpp"

namespace dynaplan::unattended {

// The comments give the meaning of Disturbance::size.
enum class Kind : std::uint8_t {
    replica_limit,      // requests that the gateway allows for each decode replica
    rate_limit,         // requests/s that the whole router admits
    concurrency_limit,  // requests that the whole router allows
    quota,              // share of the requests that is rejected
    late_requests,      // share of the requests whose first token is late
    stuck_gauge,        // requests that the gauge shows, and that do not exist
    leaking_gauge,      // the same at the end; they grow from 0
    flapping_gauge,     // the same for half of each `period_s`
    huge_gauge,         // what the gauge shows
    not_finite_gauge,   // likewise
    engine_outage,      // no engine can be scraped
    gateway_outage,     // the gateway or frontend cannot be read; 0 if it passes no requests either, or 1
    rolling_update,     // share of the replicas that is replaced at a time, without surge
    frozen_engines,     // share of the role's replicas, which stay ready
    night,              // only health checks reach the engines
    spike,              // factor on the load
    lost_replicas,      // share of the role's replicas
    maximum,            // replicas of the role
    restart,            // the planner is down, and continues from its checkpoint unless it `loses_state`
    stalled_gateway,    // it queues all requests, and releases them at the end
    even_arrivals,      // they have no random noise
    slow_readers,       // share of the tokens that the ITL histogram shows far above the target
};
// The kinds that draw_disturbances() draws.
inline constexpr int kind_count = static_cast<int>(Kind::restart) + 1;

enum class Gauge : std::uint8_t { waiting, pending, rejected };

// Values of Disturbance::trial.
inline constexpr double usual_trial = 1.5;
inline constexpr double largest_trial = 4.0;
// A trial that would serve the rejected requests too, with some headroom.
inline double trial_for(double served_share) { return std::max(usual_trial, 1.15 / served_share); }

struct Episode {
    double begin_s = 0.0;
    double end_s = 0.0;
};

struct Disturbance {
    // Replicas cure it.
    [[nodiscard]] bool curable() const { return kind == Kind::replica_limit || kind == Kind::frozen_engines; }
    // It causes a symptom that replicas do not cure.
    [[nodiscard]] bool incurable() const {
        return kind >= Kind::rate_limit && kind <= Kind::not_finite_gauge;
    }
    [[nodiscard]] bool is_gauge() const {
        return kind >= Kind::stuck_gauge && kind <= Kind::not_finite_gauge;
    }
    [[nodiscard]] bool limits_router() const {
        return kind == Kind::rate_limit || kind == Kind::concurrency_limit;
    }
    // Whether it is present at this time, or was less than `within_s` before.
    [[nodiscard]] bool active(double at_s, double within_s = 0.0) const;
    // Fills the time from begin_s to end_s with episodes. Each pause and each length differs from the given
    // one by a random share of up to `irregularity`.
    void recur(double every_s, double length_s, double irregularity = 0.0, std::uint64_t seed = 0);
    [[nodiscard]] std::string describe() const;

    Kind kind{};
    double begin_s = 0.0;
    double end_s = 0.0;
    double size = 0.0;
    Role role = Role::decode;
    Gauge gauge = Gauge::waiting;
    double period_s = 0.0;
    double queue_s = 0.0;       // a limit queues the arrivals of this time, and rejects the rest
    bool awaits_trial = false;  // a restart begins early if the planner has replicas on trial
    double need = 1.0;          // factor on the replicas that `role` really needs
    double trial = 1.0;         // factor on the twin's replicas that an order for it may reach
    std::int64_t replicas = 0;  // that it froze
    bool on_top = false;        // the requests that a quota rejects come on top of the load
    bool loses_state = false;
    double noise = 0.0;  // of a limit per replica: its standard deviation from step to step, as a share
    std::vector<Episode> episodes{};  // in order; without any, it is present all the time
};

// None for one seed in 20, and otherwise 1 to 6, which mostly overlap. All end 2 hours before the run does.
std::vector<Disturbance> draw_disturbances(const Deployment&, std::uint64_t seed);

}  // namespace dynaplan::unattended
