// Publishers over ZeroMQ, for `publish`, tests and the demo. One thread at a time; nothing blocks longer than
// ZeroMQ takes to copy.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <zmq.hpp>

#include "core/result.hpp"
#include "wire/plane/envelope.hpp"

namespace dynaplan::bus {

// An XPUB socket, which on the wire is a PUB socket that hears of each subscription.
class ZmqOutlet {
public:
    // The bound address, or empty. "tcp://127.0.0.1:*" takes any free port, which this then names.
    [[nodiscard]] const std::string& endpoint() const { return endpoint_; }
    // Subscriptions in force: one for each reader and prefix; a broker's count for its readers.
    [[nodiscard]] int subscribers();

protected:
    // `high_water`: messages for each reader. Beyond that, they are lost unseen with `drops`; without it,
    // sending answers false.
    Result<void> open(zmq::context_t&, int high_water, bool drops);
    Result<void> bind_to(const std::string& url);
    // Connects in the background to every address.
    Result<void> connect_to(const std::vector<std::string>& urls);
    bool send_frames(std::span<const std::string> frames);

    std::uint64_t sequence_ = 0;  // of the next message

private:
    zmq::socket_t socket_;
    std::string endpoint_;
    int subscribers_ = 0;
};

// Speaks as an engine's scheduler does: three frames (event plane specification 2).
class ZmqPublisher : public ZmqOutlet {
public:
    static Result<std::unique_ptr<ZmqPublisher>> bind(zmq::context_t&, const std::string& url, bool drops);

    // False: nothing was sent, ask again.
    bool send(std::string_view payload);

private:
    std::array<std::string, 3> frames_;
};

struct EventPublisherOptions {
    std::uint64_t publisher_id = 0;  // unique among publishers; an August one is below 2^53
    std::string topic{wire::fpm_topic};
    std::string routing_key{};  // frame 0; empty: the bare topic (wire::zmq_routing_key has the other form)
    bool drops = true;          // see ZmqOutlet::open()
};

// Publishes on the event plane: four frames (event plane specification 3 and 5.1).
class EventPublisher : public ZmqOutlet {
public:
    // Direct: binds, for readers that find the address by discovery.
    static Result<std::unique_ptr<EventPublisher>> bind(zmq::context_t&, const std::string& url,
                                                        EventPublisherOptions);
    // To every xsub endpoint of the brokers.
    static Result<std::unique_ptr<EventPublisher>> connect(zmq::context_t&,
                                                           const std::vector<std::string>& xsub_urls,
                                                           EventPublisherOptions);

    // `published_at_ms`: since the Unix epoch. False: nothing was sent, ask again.
    bool send(std::string_view payload, std::uint64_t published_at_ms);

private:
    explicit EventPublisher(EventPublisherOptions options) : options_{std::move(options)} {}

    EventPublisherOptions options_;
    std::array<std::string, 4> frames_;
};

}  // namespace dynaplan::bus
