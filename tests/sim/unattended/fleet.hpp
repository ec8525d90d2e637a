// A fluid fleet behind a gateway, for trial::ClosedLoop. Every step, it sends what `serve` makes of scraped
// pages: each engine's totals, the latency, the unserved demand and the inventory.
#pragma once

#include <optional>
#include <vector>

#include "core/effect.hpp"
#include "disturbance.hpp"
#include "role_engines.hpp"

namespace dynaplan::unattended {

// What became of the requests of one step.
struct Requests {
    double arrived = 0.0;
    double eligible = 0.0;  // those that the quota, if any, let through
    double rejected = 0.0;
    double gave_up = 0.0;
    double started = 0.0;  // on a decode or aggregated engine
    double in_time = 0.0;  // of those; being late whatever the fleet's size is not held against them
};

class Fleet {
public:
    // The fleet notes in the disturbances what they turned out to be, such as when a rolling update ended.
    Fleet(const Deployment&, std::vector<Disturbance>&);

    [[nodiscard]] std::optional<TimePoint> next_time() const { return at_seconds(next_s_); }
    void run_until(TimePoint, std::vector<Event>& out);
    void apply(const ScaleTo&, TimePoint now, DecisionId);
    void ask_traffic(Seconds /*window*/, TimePoint /*now*/) {}  // there is no traffic source
    [[nodiscard]] Mode mode() const { return p_.mode; }
    [[nodiscard]] static Gpus gpus_of(Role /*role*/) { return Gpus{1}; }
    [[nodiscard]] Replicas target(Role role) const { return Replicas{engines_[role].target()}; }
    [[nodiscard]] PoolCounts pool_targets() const;
    [[nodiscard]] const Engines& engines(const PoolConfig&) const;

    void hold(const BatchRequests& requests) { engines_.decode.hold(requests); }
    [[nodiscard]] const RoleEngines& engines(Role role) const { return engines_[role]; }
    // The planner hears of a change in the next step.
    [[nodiscard]] RoleEngines& engines(Role role) { return engines_[role]; }
    [[nodiscard]] const Requests& last_step() const { return requests_; }
    // Requests that wait at the gateway or in an engine's queue.
    [[nodiscard]] double waiting() const {
        return queue_ + engines_.prefill.queue() + engines_.decode.queue();
    }
    // The disturbance of this kind, if it is active in the current step.
    [[nodiscard]] const Disturbance* active(Kind) const;

private:
    void step();
    void begin_or_end(Disturbance&);
    void wander();
    [[nodiscard]] double offered_rate() const;
    [[nodiscard]] double batch_limit() const;
    void arrive();
    [[nodiscard]] double admit();
    [[nodiscard]] double shown(Gauge, double value) const;
    void serve();
    [[nodiscard]] LatencyHistogram first_tokens(double ttft_s) const;
    void report_source(double ttft_s, const LatencyHistogram& itl);
    void inform_planner();

    const Deployment& p_;
    std::vector<Disturbance>& disturbances_;
    std::vector<EventBody> events_;
    PerRole<RoleEngines> engines_;
    sim::Random arrivals_;
    sim::Random chance_;
    sim::Random wander_;
    double deviations_ = 0.0;    // by which the load has wandered
    double limit_factor_ = 1.0;  // on a limit per replica in this step
    double now_s_ = 0.0;
    double next_s_ = 0.0;
    double queue_ = 0.0;  // at the gateway
    Requests requests_;
    double late_share_ = 0.0;  // of this step's requests, whatever the fleet's size
    std::optional<DecisionId> open_;
    bool listed_ = false;   // the planner has been told which engines exist
    bool limited_ = false;  // the planner has been told of a maximum
};

}  // namespace dynaplan::unattended
