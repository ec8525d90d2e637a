// Writes Kubernetes Events, one request at a time, so that they never take the connections that scaling
// needs. An Event that cannot be written is dropped, and its sender can ask to be told.
//
// The loop's thread. The client must outlive it. Nothing is sent or reported after destruction.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "connector/kube/object_reference.hpp"
#include "net/http/rate_limit.hpp"
#include "net/kube/kube_client.hpp"

namespace dynaplan::connector {

struct KubeEvent {
    ObjectReference object;
    std::string reason;
    bool warning = false;
    std::string message;
    // Of the Events on one object that have the same number, only the first is kept.
    std::optional<std::uint64_t> number{};
    // Gets the server's status, or 0, if the Event is dropped. May be empty.
    std::function<void(unsigned status)> on_dropped{};
};

class KubeEvents {
public:
    // For each object and reason. An ordinary scale-up fits the burst, and an hour adds at most 60 more.
    static constexpr double burst = 25.0;
    static constexpr Seconds refill_interval{60.0};
    // One decision can change every pool.
    static constexpr std::size_t queue_max = 512;

    using Warn = std::function<void(const std::string&)>;
    // `instance` names this process. `warn` is called once for each status with which the server refuses.
    KubeEvents(net::KubeClient&, std::string instance, Warn warn);
    KubeEvents(const KubeEvents&) = delete;
    KubeEvents& operator=(const KubeEvents&) = delete;

    void record(KubeEvent, net::TokenBucket::Time now, std::chrono::system_clock::time_point wall);
    [[nodiscard]] std::size_t queued() const { return queue_.size(); }
    // The pairs of object and reason whose rate it remembers.
    [[nodiscard]] std::size_t remembered() const { return allowances_.size(); }

private:
    struct Allowance {
        net::TokenBucket bucket{1.0 / refill_interval.count(), burst};
        std::int64_t omitted = 0;
        net::TokenBucket::Time used_at{};
    };

    void send_first();

    net::KubeClient& client_;
    std::string instance_;
    Warn warn_;
    std::map<std::string, Allowance> allowances_;
    net::TokenBucket::Time swept_at_{};
    std::deque<std::pair<wire::KubeCall, std::function<void(unsigned)>>> queue_;  // the first is in flight
    std::chrono::nanoseconds last_stamp_{0};
    std::set<unsigned> warned_;
    std::shared_ptr<int> alive_ = std::make_shared<int>(0);
};

}  // namespace dynaplan::connector
