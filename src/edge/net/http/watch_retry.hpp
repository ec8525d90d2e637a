// The list, watch and retry cycle of the etcd and Kubernetes watches.
//
// A round is one listing and the watch that follows it. Responses and timers of an earlier round are dropped.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "net/http/retry.hpp"

namespace dynaplan::net {

// `Watch` derives from this class, is owned by a shared_ptr, and provides start_listing() and cancel_watch().
template <class Watch>
class WatchRetry : public std::enable_shared_from_this<Watch> {
public:
    void begin_round() {
        end_round();
        static_cast<Watch&>(*this).start_listing();
    }

    void stop() {
        end_round();
        timer_.cancel();
        stale = true;
    }

    [[nodiscard]] std::uint64_t current_round() const { return round_; }

    bool stale = true;

protected:
    WatchRetry(boost::asio::io_context& loop, BackoffOptions backoff, std::function<double()> random)
        : backoff_{backoff, std::move(random)}, max_delay_{backoff.max}, timer_{loop} {}

    // Returns a callback that runs `act(watch, argument)` only during the current round.
    template <class Argument, class Act>
    auto guarded(Act act) {
        return [weak = this->weak_from_this(), round = round_, act](Argument argument) {
            const auto self = weak.lock();
            if (self && self->current_round() == round) act(*self, std::forward<Argument>(argument));
        };
    }

    // Replaces any earlier wait.
    void wait(std::chrono::milliseconds delay, void (*then)(Watch&)) {
        timer_.expires_after(delay);
        timer_.async_wait(guarded<const boost::system::error_code&>(
            [then](Watch& self, const boost::system::error_code& error) {
                if (!error) then(self);
            }));
    }

    void relist_after(std::chrono::milliseconds delay) {
        wait(delay, [](Watch& self) { self.begin_round(); });
    }

    void retry_with_backoff(void (*then)(Watch&) = [](Watch& self) { self.begin_round(); }) {
        end_round();
        stale = true;
        wait(backoff_.next().value_or(max_delay_), then);
    }

    void reset_backoff() { backoff_.reset(); }

private:
    void end_round() {
        ++round_;
        static_cast<Watch&>(*this).cancel_watch();
    }

    Backoff backoff_;
    std::chrono::milliseconds max_delay_;
    boost::asio::steady_timer timer_;
    std::uint64_t round_ = 0;
};

}  // namespace dynaplan::net
