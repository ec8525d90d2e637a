// What a disturbed fleet shares with its twin: engines, targets, load, start-up times and metric sources.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/config.hpp"
#include "sim/random.hpp"

namespace dynaplan::unattended {

inline constexpr double step_s = 5.0;  // between two scrapes, and between two ticks
inline constexpr double minute_s = 60.0;
inline constexpr double hour_s = 3600.0;
inline constexpr double warm_up_s = hour_s;  // no disturbance begins earlier
inline constexpr double run_s = 8.0 * hour_s;
inline constexpr double recorded_interval_s = 600.0;  // between two of Deployment::rates
inline constexpr double pass_tokens = 8192.0;         // max_num_batched_tokens
inline constexpr std::uint64_t seeds_per_twin = 4;    // consecutive seeds that share a deployment

// Draws from a range.
double between(sim::Random&, double low, double high);
double log_between(sim::Random&, double low, double high);

// What the planner reads besides the engines.
enum class Source : std::uint8_t {
    none,
    gateway,  // its queue and rejections
    frontend  // also the latency, which includes the wait in its queue
};

// A `rise` is a ramp that stays at its peak. A `recorded` load follows Deployment::rates. No seed draws these
// two.
enum class Shape : std::uint8_t { level, daily, ramp, rise, recorded };

// A pass takes fixed_s, plus request_s for each request that decodes, plus its share of the prompts.
struct Speed {
    double fixed_s = 0.0;
    double request_s = 0.0;
    double prompt_s = 0.0;  // for one whole prompt; 0 on a decode engine
};

// For a time, a pool can have only so many replicas, and loses the others.
struct StockOut {
    double begin_s = 0.0;
    double end_s = 0.0;
    std::int64_t replicas = 0;
};

// From this time on, a pool has another speed, start-up time and price, and possibly other slots.
struct PoolChange {
    double at_s = 0.0;
    double slowness = 1.0;
    double startup_s = 0.0;
    double price = 0.0;
    std::optional<double> slots{};
};

struct Pool {
    PoolConfig config;      // without a name, it is the whole role
    double slowness = 1.0;  // factor on the deployment's pass times
    double startup_s = 0.0;
    bool dependable = true;  // the fleet begins in it
    std::vector<StockOut> stock_outs{};
    std::optional<PoolChange> change{};
    std::optional<std::int64_t> initial{};  // replicas; empty: enough for the load
    std::optional<double> slots{};          // empty: the deployment's
};

struct Deployment {
    explicit Deployment(std::uint64_t number);

    // The requests/s of a decode or aggregated replica that runs this batch, and the reverse.
    [[nodiscard]] double rate_at_batch(double batch) const;
    [[nodiscard]] double batch_at_rate(double rate) const;
    // The most requests/s that a replica serves within the targets.
    [[nodiscard]] double capacity(Role) const;
    // The mean requests/s of the whole fleet, without the wander.
    [[nodiscard]] double rate(double at_s) const;
    [[nodiscard]] double load(Role role, double at_s) const { return rate(at_s) / capacity(role); }
    // Sets the peak rate at which the loads of all roles add up to `replicas`.
    void set_peak_load(double replicas);
    // With the speed and the start-up time of the pool.
    [[nodiscard]] Deployment in_pool(const Pool&) const;
    [[nodiscard]] PlannerConfig config() const;
    [[nodiscard]] std::string describe() const;

    std::uint64_t seed;
    Mode mode = Mode::agg;
    Source source = Source::none;
    double ttft_s = 0.0;
    double itl_s = 0.0;
    double isl = 0.0;
    double osl = 0.0;
    PerRole<Speed> speed;
    double slots = 0.0;                            // max_num_seqs
    bool tells_slots = true;                       // in the model card of each engine
    std::optional<std::int64_t> configured_slots;  // in the planner's `capabilities`
    bool equal_batches = false;                    // all engines run the mean batch, and their gauges show it
    bool round_robin = false;  // an engine of a slow pool gets as many requests as any other
    double patience_s = 60.0;  // of a client in a queue

    Shape shape = Shape::level;
    double peak_rate = 0.0;
    double lowest_share = 1.0;  // of the peak rate
    double peak_at_s = 0.0;
    double ramp_s = 0.0;        // from the lowest rate to the peak, and again down
    std::vector<double> rates;  // shares of the peak rate, joined by lines; the last one lasts
    // A random factor on the rate that reverts to 1: its standard deviation, and its time constant.
    double wander = 0.0;
    double wander_memory_s = 0.0;
    double length_s = run_s;

    double startup_s = 0.0;
    double startup_spread = 0.0;  // deviation of the logarithm
    double quick_starts = 0.0;    // share of replicas that find their image on the node
    bool acknowledges_when_ready = false;

    std::int64_t min_replicas = 1;  // of each role
    std::optional<std::int64_t> max_replicas;
    std::vector<Pool> pools;
    std::int64_t gpu_budget = -1;
    bool reports_unschedulable = false;
    std::optional<PoolChange> upgrade;  // of the engines of a deployment without pools

    std::optional<double> slo_attainment;
    std::uint64_t rules_left_out = 0;
    bool scraped = true;  // a run without a planner is quicker without the engines' reports
};

// A level load of one replica, behind a frontend. The replicas are aggregated, carry 10 requests/s each, and
// start in 120 s.
Deployment plain_deployment(std::uint64_t seed);

}  // namespace dynaplan::unattended
