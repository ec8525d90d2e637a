// Subscriptions to any number of ZeroMQ publishers in the loop: their messages, frame by frame, and which of
// them are there. Messages do not tell whom they came from. Publishers share one SUB socket, since a look at
// a socket takes some ten system calls, however many connections it has; only those have a socket of their
// own whose address has a name, or was once given up.
//
// ZeroMQ reconnects by itself; the monitor says when. A publisher that it has given up for good, as it does
// with one that breaks the protocol, is connected again from here. Messages are read in batches, so that
// timers run in between. The first message after a silence is read at once; while more follow, they are
// read every 4 ms, unless the bus is urgent.
//
// A message above a mebibyte ends its connection, which is then made anew: a report takes some 400
// bytes, and without a bound one hostile publisher could fill the memory.
//
// A SUB socket takes three of the context's sockets (ZMQ_MAX_SOCKETS, 1023 unless set before the first).
//
// The loop's thread. Closing is the destructor's; pending handlers find a closed socket and end.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "core/result.hpp"
#include "port/bus_counts.hpp"

namespace zmq {
class context_t;
}

namespace dynaplan::bus {

struct ZmqOptions {
    std::vector<std::string> topics{""};  // prefixes; the empty one: everything
    int receive_high_water = 1000;        // messages that may wait, of each publisher; ZeroMQ's default
    port::BusCounts* counts = nullptr;    // records rejected publishers, and says when to read at once
};

class ZmqSubscriber {
public:
    // A message's frames; the views end with the call.
    using OnMessage = std::function<void(std::span<const std::string_view> frames)>;
    // `key`: as given to connect().
    using OnLink = std::function<void(std::string_view key, bool connected)>;

    // The callbacks come from the loop, never from inside a call of this class. An error: no more sockets.
    static Result<std::unique_ptr<ZmqSubscriber>> open(boost::asio::io_context&, zmq::context_t&,
                                                       const ZmqOptions&, OnMessage, OnLink);
    ~ZmqSubscriber();
    ZmqSubscriber(const ZmqSubscriber&) = delete;
    ZmqSubscriber& operator=(const ZmqSubscriber&) = delete;

    // `url`: tcp://HOST:PORT or ipc://PATH. Connects in the background; an error is one of the address.
    // Several keys may share an address: it is one connection, which ends with the last of them.
    Result<void> connect(std::string_view key, const std::string& url);
    // What waits of the publisher's messages is dropped, but for one that may have been received already.
    void disconnect(std::string_view key, const std::string& url);

private:
    class Publishers;
    explicit ZmqSubscriber(std::shared_ptr<Publishers> publishers) : publishers_{std::move(publishers)} {}
    std::shared_ptr<Publishers> publishers_;
};

}  // namespace dynaplan::bus
