// What a run was worth: how many requests met their targets, what was allocated for it, and how often the
// targets turned round.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"
#include "sim/engine.hpp"
#include "sim/latencies.hpp"

namespace dynaplan::sim {

// The value that the given part of the list does not exceed; zero of an empty list. Reorders the list.
template <class List>
typename List::value_type quantile(List& values, double part) {
    if (values.empty()) return {};
    const auto nth =
        values.begin() + static_cast<std::ptrdiff_t>(part * static_cast<double>(values.size() - 1));
    std::nth_element(values.begin(), nth, values.end());
    return *nth;
}

struct TargetChange {
    TimePoint at{};
    Role role{};
    Replicas from{};
    Replicas to{};
    std::size_t pool = 0;  // that the counts are of, in the order of pools_of()
};
struct ReplicaCount {  // one line for each change of either number
    TimePoint at{};
    Role role{};
    Replicas target{};
    Replicas serving{};
};

// What a pool had, from the start until now.
struct PoolUse {
    struct Count {
        TimePoint at{};
        Replicas serving{};
    };
    Seconds replica_time{0.0};  // starting, serving or draining, but not waiting for stock
    std::int64_t lost = 0;      // serving replicas that were taken away
    std::vector<Count> counts;  // one for each change
};

struct Scores {
    std::int64_t arrived = 0;
    std::int64_t finished = 0;
    std::int64_t refused = 0;  // by the gateway, or the queue was at its bound
    std::int64_t lost = 0;     // with a replica that was taken away abruptly
    std::int64_t overdue = 0;  // not finished, and certain to miss a target
    std::int64_t cut = 0;      // longer than what an engine of the fleet holds; whole run
    std::int64_t good = 0;     // met both targets
    // Parts of the requests whose fate is known that met the target (itl: of finished ones); 1 when there are
    // none.
    double ttft_attainment = 1.0;
    double itl_attainment = 1.0;
    double attainment = 1.0;  // both
    Millis ttft_median{0.0};  // of finished requests
    Millis ttft_p95{0.0};
    Millis ttft_p99{0.0};
    Millis itl_median{0.0};
    Millis itl_p95{0.0};
    Millis itl_p99{0.0};
    std::int64_t output_tokens = 0;   // of finished requests
    Seconds gpu_time{0.0};            // GPUs x seconds, from a replica's start-up to its end; whole run
    double cost = 0.0;                // of the same time
    PerRole<std::int64_t> reversals;  // whole run
    Gpus gpus_most{};                 // largest number that the targets ever asked for together
};

class Scorebook {
public:
    // A request whose fate is known.
    struct Done {
        TimePoint arrived{};
        Millis ttft{0.0};
        Millis itl{0.0};  // mean over the answer; 0 for an answer of one token
        std::int64_t tokens = 0;
    };

    Scorebook(Millis ttft, Millis itl) : ttft_{ttft}, itl_{itl} {}

    void arrived(TimePoint at) { arrivals_.push_back(at); }
    void refused(TimePoint arrived) { refused_.push_back(arrived); }
    void lost(TimePoint arrived) { lost_.push_back(arrived); }
    void cut() { ++cut_; }
    void finished(const Request& r);
    void gpu_time(Gpus n, Seconds time) { gpu_time_ += static_cast<double>(n.count()) * time; }
    void gpus_wanted(Gpus n) { gpus_most_ = n > gpus_most_ ? n : gpus_most_; }
    void target(const TargetChange& c) { targets_.push_back(c); }
    void count(const ReplicaCount& c) { counts_.push_back(c); }

    [[nodiscard]] const std::vector<TargetChange>& targets() const { return targets_; }
    [[nodiscard]] const std::vector<ReplicaCount>& counts() const { return counts_; }
    // Sums up the requests that arrived in the `past`, which then take no memory, and returns the finished
    // ones. From then on, only scores of exactly the retired requests can be asked for.
    std::deque<Done> retire(const std::function<bool(TimePoint)>& past);
    // In the order in which they were finished, without the retired ones.
    [[nodiscard]] const std::deque<Done>& done() const { return done_; }
    // When those arrived that were refused or lost, in two runs of time, without the retired ones.
    [[nodiscard]] const std::vector<TimePoint>& refusals() const { return refused_; }
    [[nodiscard]] const std::vector<TimePoint>& losses() const { return lost_; }
    // A change of the target of a role's pool that undoes the direction of the one before, made less than
    // `within` earlier.
    [[nodiscard]] std::int64_t reversals(Role role, Seconds within) const;
    // Requests that arrived from `from` until before `to`; `overdue` of them is for the fleet to know.
    [[nodiscard]] Scores scores(TimePoint from, TimePoint to, std::int64_t overdue) const;

private:
    struct Tally {
        std::int64_t arrived = 0;
        std::int64_t ttft_met = 0;
        std::int64_t itl_met = 0;
        std::int64_t good = 0;
        std::int64_t tokens = 0;
        std::int64_t refused = 0;
        std::int64_t lost = 0;
        Latencies ttft;
        Latencies itl;
    };
    void add(Tally&, const Done&) const;

    Tally retired_;
    Millis ttft_;
    Millis itl_;
    std::deque<TimePoint> arrivals_;
    std::vector<TimePoint> refused_;
    std::vector<TimePoint> lost_;
    std::deque<Done> done_;
    std::vector<TargetChange> targets_;
    std::vector<ReplicaCount> counts_;
    std::int64_t cut_ = 0;
    Seconds gpu_time_{0.0};
    Gpus gpus_most_{};
};

inline constexpr Seconds reversal_window{600.0};  // no reversal within 10 minutes under constant load
inline constexpr TimePoint end_of_time{Seconds{std::numeric_limits<double>::infinity()}};

}  // namespace dynaplan::sim
