// An aggregated fleet behind a gateway, with rates in place of single requests, so that a day takes about a
// second. All replicas run the same batch. There is no KV limit and no prefix cache.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "core/event.hpp"
#include "sim/random.hpp"

namespace dynaplan::support {

// A load of 1 is the request rate at which one replica just meets the ITL target: 10 requests/s.
class FluidFleet {
public:
    static constexpr Seconds period{5.0};  // of all reports

    struct Step {
        double load = 0.0;          // that arrived, with Poisson noise
        double requests = 0.0;      // served or rejected
        double in_time = 0.0;       // served within both targets
        std::int64_t replicas = 0;  // ready or starting
    };

    // `loads` has the mean load of each period from time 0. It must not be empty, and must outlive the fleet.
    FluidFleet(std::span<const double> loads, Seconds startup, const sim::Random& random);

    // The default policy, told the targets and the engines' limits but not the start-up time.
    [[nodiscard]] static PlannerConfig planner_config();

    // Runs one period. Without `events`, the fleet reports nothing.
    void advance(std::vector<Event>* events);
    // Takes effect in the next period.
    void set_target(Replicas target) { target_ = target; }
    [[nodiscard]] const std::vector<Step>& steps() const { return steps_; }

    // What trial::ClosedLoop needs. A decision is acknowledged in the next period.
    [[nodiscard]] std::optional<TimePoint> next_time() const;
    void run_until(TimePoint, std::vector<Event>&);
    void apply(const ScaleTo&, TimePoint, DecisionId);
    void ask_traffic(Seconds, TimePoint) {}  // the gateway has no traffic readings
    [[nodiscard]] static Mode mode() { return Mode::agg; }
    [[nodiscard]] Replicas target(Role role) const { return role == Role::decode ? target_ : Replicas{}; }
    [[nodiscard]] static Gpus gpus_of(Role) { return Gpus{1}; }
    [[nodiscard]] static PoolCounts pool_targets() { return {}; }

private:
    struct Engine {
        EngineKey key;
        std::int64_t reports = 0;
    };
    // How one period went.
    struct Service {
        double served = 0.0;  // requests
        double rejected = 0.0;
        Seconds pass{0.0};
        Seconds ttft{0.0};
    };

    [[nodiscard]] Replicas ready() const { return Replicas{std::ssize(engines_)}; }
    [[nodiscard]] Replicas paid() const { return ready() + Replicas{std::ssize(ready_at_)}; }
    void add_engine(std::vector<Event>*);
    void follow_target(std::vector<Event>*);
    Service serve();
    void report_engines(const Service&, std::vector<Event>&);
    void report_gateway(const Service&, std::vector<Event>&) const;

    std::span<const double> loads_;
    Seconds startup_;
    sim::Random random_;
    TimePoint now_{};
    Replicas target_{};
    std::optional<DecisionId> unacknowledged_;
    std::vector<Engine> engines_;
    std::deque<TimePoint> ready_at_;  // of the starting replicas, earliest first
    std::int64_t engines_named_ = 0;
    double queue_ = 0.0;  // requests, spread evenly over the engines
    std::vector<Step> steps_;
};

}  // namespace dynaplan::support
