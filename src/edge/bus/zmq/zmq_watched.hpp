// A ZeroMQ socket as the loop watches it: by its descriptor while it is quiet, by the clock while messages
// come. Being woken for each message takes some ten system calls, by far more than a report's own work.
//
// The loop's thread. For the adapters of this folder.
#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <zmq.hpp>

#include "port/bus_counts.hpp"

namespace dynaplan::bus {

class ZmqWatched {
public:
    static constexpr int batch_most = 256;  // messages, then timers may run
    static constexpr auto look_every = std::chrono::milliseconds{4};

    // While `bus` is urgent, each message wakes the loop. It must outlive the owner's last `drain`.
    ZmqWatched(boost::asio::io_context& io, zmq::socket_t socket, const port::BusCounts* bus = nullptr)
        : io_{io},
          socket_{std::move(socket)},
          bus_{bus},
          fd_{socket_.get(zmq::sockopt::fd)},
          descriptor_{io, fd_},
          next_{io} {}
    ~ZmqWatched() { descriptor_.release(); }  // it is ZeroMQ's, which closes it
    ZmqWatched(const ZmqWatched&) = delete;
    ZmqWatched& operator=(const ZmqWatched&) = delete;

    zmq::socket_t& socket() { return socket_; }

    // From the loop on, not from inside this call, calls `drain` whenever something may be readable; it reads
    // at most a batch and says how many messages. Ends with the owner. ZeroMQ's exceptions end here: but for
    // an interruption by a signal they mean that the socket is of no more use, its context has ended for
    // example; the owner is told by its end().
    template <class Owner>
    void begin(const std::weak_ptr<Owner>& owner, int (Owner::*drain)()) {
        boost::asio::post(io_, [this, owner, drain] {
            if (!owner.expired()) watch(owner, drain);
        });
    }
    // Another call on the socket may have taken the wake-up that a message gave: look without one.
    void look() {
        if (descriptor_.is_open()) descriptor_.cancel();
    }

private:
    template <class Owner>
    void watch(const std::weak_ptr<Owner>& owner, int (Owner::*drain)()) {
        const std::shared_ptr<Owner> alive = owner.lock();
        if (!alive) return;
        const auto again = [this, owner, drain](const boost::system::error_code& = {}) {
            if (!owner.expired()) watch(owner, drain);
        };
        bool more = true;
        try {
            const int count = ((*alive).*drain)();
            // The loop's epoll would return for each signal of the descriptor, even with no wait pending.
            if (count > 1) descriptor_.release();
            if (count > 0 && count < batch_most && !urgent()) return poll_later(again);
            more = count == batch_most || (socket_.get(zmq::sockopt::events) & ZMQ_POLLIN) != 0;
        } catch (const zmq::error_t& e) {
            if (e.num() != EINTR) return alive->end();
        }
        if (more) return boost::asio::post(io_, again);
        boost::system::error_code error;
        if (!descriptor_.is_open()) descriptor_.assign(fd_, error);
        if (error) return poll_later(again);
        descriptor_.async_wait(boost::asio::posix::stream_descriptor::wait_read, again);
    }
    template <class Handler>
    void poll_later(const Handler& handler) {
        next_.expires_at(next_look());
        next_.async_wait(handler);
    }
    [[nodiscard]] bool urgent() const { return bus_ != nullptr && bus_->urgent; }
    // The same moments for all sockets, so that the loop wakes once for all of them.
    static std::chrono::steady_clock::time_point next_look() {
        const auto now = std::chrono::steady_clock::now();
        return now + look_every - now.time_since_epoch() % look_every;
    }

    boost::asio::io_context& io_;
    zmq::socket_t socket_;
    const port::BusCounts* bus_;
    int fd_;
    boost::asio::posix::stream_descriptor descriptor_;  // released while the socket is polled
    boost::asio::steady_timer next_;
};

}  // namespace dynaplan::bus
