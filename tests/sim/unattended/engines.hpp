// The replicas of one pool. Requests are a fluid that a router spreads evenly over the engines that work.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include "core/event.hpp"
#include "deployment.hpp"
#include "sim/random.hpp"

namespace dynaplan::unattended {

// What the engines did in one step.
struct Served {
    double started = 0.0;     // requests
    double gave_up = 0.0;     // in the queue
    double ttft_s = 0.0;      // the role's part of it
    double slow_share = 0.0;  // of the requests, those on an engine that misses the ITL target
};

// The batch requests that the engines hold throughout a step, beside the others.
struct BatchRequests {
    double in_flight = 0.0;
    double started = 0.0;  // of those, in this step
    double isl = 0.0;
    double osl = 0.0;
};

// The replicas of a pool whose pods a cluster starts and stops.
struct PlacedReplicas {
    std::int64_t ready = 0;
    std::int64_t terminating = 0;
};

// What a scrape shows of an engine with these totals, and `queued` prompts of `isl` tokens.
FpmArrived report_of(Role, const std::string& id, std::int64_t counter, const PassTotals&, double queued,
                     double isl);

class Engines {
public:
    // Events are appended to `out`, without a time.
    Engines(const Deployment&, const Pool&, std::vector<EventBody>& out, double step_length_s = step_s);

    // The requests that can start in the next step if a decode engine runs at most `batch`.
    [[nodiscard]] double room(double batch) const;
    // Runs one step. `limit` is the batch that the gateway holds the engines at, or infinite.
    Served serve(double arrivals, double limit);
    // Sends each engine's totals of that step, and adds its tokens to `itl`.
    void scrape(Served&, LatencyHistogram& itl, bool health_check);

    // For the next steps. Only decode and aggregated engines run them.
    void hold(const BatchRequests& requests) { held_batch_ = requests; }
    // The tokens that each of them got in the last step.
    [[nodiscard]] double batch_tokens() const { return batch_tokens_; }

    void set_queue(double requests) { queue_ = requests; }
    void set_target(std::int64_t target, double now_s);
    // From now on, the pool does not start or stop replicas by itself.
    void place(const PlacedReplicas& replicas) { placed_ = replicas; }
    void set_slowness(double);
    void set_startup(double seconds) { pool_.startup_s = p_.startup_s = seconds; }
    // From now on, the pool can have only so many replicas.
    void set_stock(std::int64_t replicas) { pool_.stock_outs = {{0.0, HUGE_VAL, replicas}}; }
    // Starts and stops replicas, and reports the inventory. The newest replicas go first.
    void reconcile(double now_s);
    void announce() const;

    // These take the oldest replicas, and at least one. They return how many.
    std::int64_t lose(double share);
    std::int64_t freeze(double share);

    void freeze_all_but(std::int64_t oldest);
    void thaw();
    void begin_rolling_update(double share);

    [[nodiscard]] bool rolling() const { return rolling_share_ > 0.0; }
    [[nodiscard]] std::int64_t ready() const { return std::ssize(ready_); }
    [[nodiscard]] std::int64_t target() const { return target_; }
    [[nodiscard]] std::int64_t held() const { return ready() + std::ssize(starting_); }
    [[nodiscard]] const std::string& id(std::size_t oldest) const { return ready_.at(oldest).id; }
    [[nodiscard]] const Pool& pool() const { return pool_; }
    [[nodiscard]] double replica_rps() const { return p_.capacity(role_); }
    // The router sends each pool requests in this proportion.
    [[nodiscard]] double weight() const { return p_.round_robin ? working_ : working_ / pool_.slowness; }
    [[nodiscard]] double working() const { return working_; }
    [[nodiscard]] double queue() const { return queue_; }
    [[nodiscard]] double running() const { return batch_ * working_; }

private:
    struct Engine {
        std::string id;
        std::int64_t scrapes = 0;
        bool frozen = false;
        bool outdated = false;  // a rolling update will replace it
    };

    [[nodiscard]] EngineJoined joined(const Engine&) const;
    void change(const PoolChange&);
    void join();
    void leave(std::size_t index);
    void count_working();
    [[nodiscard]] std::int64_t in_stock(double now_s) const;  // of the target
    void start_replicas(double now_s);
    [[nodiscard]] std::int64_t part(double share) const;
    [[nodiscard]] double finishing(double batch, double started) const;
    [[nodiscard]] PassTotals prefill_totals(double started) const;
    [[nodiscard]] PassTotals decode_totals(double started, double batch) const;
    [[nodiscard]] PassTotals mixed_totals(double started, double share) const;
    [[nodiscard]] double batch_each() const { return held_batch_.in_flight / std::max(working_, 1.0); }
    // To the other requests, batch requests are a part of every pass, and their prompts shorten the step.
    [[nodiscard]] double fixed_s() const { return speed_.fixed_s + speed_.request_s * batch_each(); }
    [[nodiscard]] double batch_prompts_s() const {
        return held_batch_.started / std::max(working_, 1.0) * speed_.prompt_s * held_batch_.isl / p_.isl;
    }
    [[nodiscard]] PassTotals health_check_totals() const;
    void send(Engine&, const PassTotals&, double queued);

    Pool pool_;
    Deployment p_;  // as in this pool
    Role role_;
    Speed speed_;
    double step_s_;
    std::vector<EventBody>& out_;
    sim::Random noise_;
    sim::Random startups_;
    std::vector<Engine> ready_;     // oldest first
    std::vector<double> starting_;  // when each will be ready, in the order of creation
    std::int64_t target_ = 0;
    std::int64_t created_ = 0;
    double rolling_share_ = 0.0;
    double working_ = 0.0;  // ready and not frozen
    double batch_ = 0.0;    // of each
    double limit_ = 0.0;    // of that batch in the last step
    double queue_ = 0.0;    // of all together
    std::optional<PlacedReplicas> placed_;
    BatchRequests held_batch_;
    double batch_tokens_ = 0.0;
};

}  // namespace dynaplan::unattended
