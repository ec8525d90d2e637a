// A simulated fleet out of the recording of a real one: the requests that came, how long passes and start-ups
// took, what engines can hold. It takes the events of a planner's journal in their order.
//
// What a recording does not hold: single requests. They are drawn by chance within each window of traffic,
// with its count and its mean lengths, so bursts within a window are lost. Where nobody read the traffic, the
// engines' reports tell of it (trial/reported_requests.hpp).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/event.hpp"
#include "plan/planner.hpp"
#include "sim/recorded_passes.hpp"
#include "trial/pass_fit.hpp"
#include "trial/reported_requests.hpp"
#include "trial/ttft_overhead.hpp"

namespace dynaplan::trial {

// What was measured of a real fleet. A member is empty if it was not.
struct Measurements {
    struct Pool {
        std::optional<double> startup_s{};
        std::optional<std::int64_t> gpus{};
    };
    std::optional<Mode> mode{};
    std::optional<double> hit_rate{};
    std::optional<double> accept_length{};
    PerRole<std::optional<double>> startup_s{};
    PerRole<std::optional<sim::PassTime>> pass_time{};
    PerRole<Capabilities> capabilities{};
    PerRole<std::optional<std::int64_t>> dp_ranks{};
    std::map<std::string, Pool> pools{};  // by name
    // The best linear description of `pass_time`, where that is not linear itself.
    PerRole<std::optional<sim::AffineTime>> linear_pass_time{};
    std::optional<Seconds> ttft_overhead{};  // outside passes and queues
};

class Recording {
public:
    void take(const Event&);
    // The planner's state where the recording begins: engines that were there already.
    void begin_with(const plan::Planner&);
    // The start-up time that the planner reported. It stands in for a role whose inventory shows none.
    void take_startup(Seconds);
    // That of a pool. It outranks the pool's inventory, which the planner may not have had.
    void take_startup(Seconds, const std::string& pool);

    // `mode` is that of the recorded fleet.
    [[nodiscard]] Measurements measurements(Mode mode) const;
    // Times are since the first event.
    [[nodiscard]] std::vector<sim::ListedRequests> requests(Mode mode) const {
        return read_traffic() ? requests_ : reported_.list(mode);
    }
    [[nodiscard]] bool read_traffic() const { return !requests_.empty(); }
    [[nodiscard]] Seconds length() const { return last_ - first_; }

private:
    struct Inventory {
        plan::StartupMeter meter;
        std::vector<Seconds> startups;
        std::optional<std::int64_t> gpus;
    };
    struct Learnt {
        PassFit passes;
        Capabilities capabilities;
        std::optional<Gpus> gpus;                             // of the inventory
        std::map<std::string, std::set<std::int64_t>> ranks;  // by worker
        std::map<std::string, Inventory> pools;               // a role without pools has one without a name
    };
    struct Ratio {
        double sum = 0.0;
        double weight = 0.0;
        void add(double value, double its_weight) { *this = {sum + value * its_weight, weight + its_weight}; }
        [[nodiscard]] std::optional<double> value() const {
            return weight > 0.0 ? std::optional{sum / weight} : std::nullopt;
        }
    };
    void take(const FpmArrived&, TimePoint at);
    void take(const TrafficObserved&, TimePoint at);
    [[nodiscard]] std::optional<Seconds> ttft_overhead(Mode, const Measurements&) const;

    PerRole<Learnt> learnt_;
    sim::PassLearner learner_;
    std::vector<Seconds> startups_;
    std::map<std::string, std::vector<Seconds>> pool_startups_;
    ReportedRequests reported_;
    TtftOverhead overhead_;
    std::vector<sim::ListedRequests> requests_;  // as they were read
    Ratio hit_rate_;                             // by prompt tokens
    Ratio accept_length_;                        // by output tokens
    TimePoint told_until_{};                     // traffic
    TimePoint first_{};
    TimePoint last_{};
    bool begun_ = false;
};

}  // namespace dynaplan::trial
