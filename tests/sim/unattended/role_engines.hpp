// The pools of one role behind a router that keeps the batches of all engines equal, or takes turns. Without
// pools there is one.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "engines.hpp"

namespace dynaplan::unattended {

// Engines describes the members.
class RoleEngines {
public:
    RoleEngines(const Deployment&, Role, std::vector<EventBody>& out);

    [[nodiscard]] double room(double batch) const;
    // Runs one step, and scrapes the engines.
    Served serve(double arrivals, double limit, LatencyHistogram& itl, bool health_check);

    // The first pool runs them.
    void hold(const BatchRequests& requests) { pools_.front().hold(requests); }

    void apply(std::optional<Replicas> sum, const PoolCounts&, double now_s);
    void reconcile(double now_s);
    void announce() const;

    // These two take their share of each pool.
    std::int64_t lose(double share);
    std::int64_t freeze(double share);
    void thaw();
    void begin_rolling_update(double share);

    [[nodiscard]] bool rolling() const { return sum<int>(&Engines::rolling) > 0; }
    [[nodiscard]] std::int64_t ready() const { return sum<std::int64_t>(&Engines::ready); }
    [[nodiscard]] std::int64_t target() const { return sum<std::int64_t>(&Engines::target); }
    [[nodiscard]] double working() const { return sum<double>(&Engines::working); }
    [[nodiscard]] double queue() const { return sum<double>(&Engines::queue); }
    [[nodiscard]] double running() const { return sum<double>(&Engines::running); }
    [[nodiscard]] const std::deque<Engines>& pools() const { return pools_; }
    [[nodiscard]] Engines& pool(std::size_t index) { return pools_.at(index); }

private:
    template <class T, class Get>
    [[nodiscard]] T sum(Get get) const {
        T total{};
        for (const Engines& pool : pools_) total += (pool.*get)();
        return total;
    }

    std::deque<Engines> pools_;
};

}  // namespace dynaplan::unattended
