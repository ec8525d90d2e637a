// Admission control in front of a simulated fleet. It has no limit by default.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/units.hpp"
#include "sim/engine.hpp"

namespace dynaplan::sim {

struct GatewayConfig {
    // Requests in progress, for each serving replica of the last role, and in the whole fleet.
    std::optional<std::int64_t> replica_limit;
    std::optional<std::int64_t> router_limit;
    std::int64_t queue = 0;           // requests that may wait for those limits; further ones are rejected
    std::optional<double> quota_rps;  // requests above this rate are rejected
};

class Gateway {
public:
    Gateway(const GatewayConfig& config, TimePoint start) : config_{config}, refilled_{start} {}

    // Queues a new request, or returns false. `in_progress` counts the requests that have left the queue.
    bool accept(const Request& r, std::int64_t in_progress, std::int64_t replicas) {
        if (!within_quota(r.arrived)) return false;
        if (!has_room(in_progress, replicas) && std::ssize(queue_) >= config_.queue) return false;
        queue_.push_back(r);
        return true;
    }
    // The oldest request, if the limits let it through.
    std::optional<Request> release(std::int64_t in_progress, std::int64_t replicas) {
        if (queue_.empty() || !has_room(in_progress, replicas)) return std::nullopt;
        const Request r = queue_.front();
        queue_.pop_front();
        return r;
    }
    [[nodiscard]] const std::deque<Request>& queue() const { return queue_; }

private:
    static constexpr Seconds quota_burst{1.0};  // of unused quota can be saved up, beyond one request

    [[nodiscard]] bool has_room(std::int64_t in_progress, std::int64_t replicas) const {
        return (!config_.router_limit || in_progress < *config_.router_limit) &&
               (!config_.replica_limit || in_progress < *config_.replica_limit * replicas);
    }
    bool within_quota(TimePoint now) {
        if (!config_.quota_rps) return true;
        const double rate = *config_.quota_rps;
        allowance_ =
            std::min(allowance_ + rate * (now - refilled_).count(), 1.0 + rate * quota_burst.count());
        refilled_ = now;
        if (allowance_ < 1.0) return false;
        allowance_ -= 1.0;
        return true;
    }

    GatewayConfig config_;
    std::deque<Request> queue_;
    double allowance_ = 1.0;  // requests
    TimePoint refilled_;
};

}  // namespace dynaplan::sim
