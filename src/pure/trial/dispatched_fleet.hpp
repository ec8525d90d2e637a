// A simulated fleet with a dispatcher that works off a backlog within its lease. ClosedLoop can drive it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/fleet.hpp"
#include "trial/batch_job.hpp"

namespace dynaplan::trial {

class DispatchedFleet {
public:
    static constexpr const char* name = "simulated";

    // `limit` answers the last report. Without a job, this is the fleet alone.
    DispatchedFleet(sim::Fleet&, const std::optional<BatchJob>&, std::uint64_t seed,
                    std::function<std::int64_t()> limit);

    [[nodiscard]] std::optional<TimePoint> next_time() const {
        const std::optional<TimePoint> next = fleet_.next_time();
        return next && (!acts_at_ || *next < *acts_at_) ? next : acts_at_;
    }
    void run_until(TimePoint, std::vector<Event>& out);
    void apply(const ScaleTo& decision, TimePoint now, DecisionId id) { fleet_.apply(decision, now, id); }
    void ask_traffic(Seconds window, TimePoint now) { fleet_.ask_traffic(window, now); }
    [[nodiscard]] Mode mode() const { return fleet_.mode(); }
    [[nodiscard]] Gpus gpus_of(Role role) const { return fleet_.gpus_of(role); }
    [[nodiscard]] Replicas target(Role role) const { return fleet_.target(role); }
    [[nodiscard]] PoolCounts pool_targets() const { return fleet_.pool_targets(); }

    [[nodiscard]] BatchOutcome outcome() const;

private:
    void act(TimePoint now, std::vector<Event>& out);
    [[nodiscard]] std::int64_t backlog() const;

    sim::Fleet& fleet_;
    BatchJob job_;
    sim::Random lengths_;
    std::function<std::int64_t()> answer_;
    std::optional<TimePoint> acts_at_;
    std::int64_t turns_ = 0;
    std::int64_t limit_ = 0;
    std::optional<Seconds> ended_;
};

}  // namespace dynaplan::trial
