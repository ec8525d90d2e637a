// The publishers of live_load: one interface over the engine hop, the ZeroMQ event plane and NATS.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "bus/nats/nats_publisher.hpp"
#include "bus/zmq/zmq_publisher.hpp"
#include "core/result.hpp"

namespace dynaplan::live {

struct Outlet {
    std::string endpoint;
    std::function<bool(std::string_view payload)> send;  // false if the message was dropped
    std::function<bool(int count)> has_subscribers = [](int) { return true; };
    std::function<bool()> flush = [] { return true; };
};

inline std::uint64_t unix_ms() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

inline Result<Outlet> engine_outlet(zmq::context_t& context, bool drops) {
    auto bound = bus::ZmqPublisher::bind(context, "tcp://127.0.0.1:*", drops);
    if (!bound) return tl::unexpected{bound.error()};
    const std::shared_ptr<bus::ZmqPublisher> publisher = std::move(*bound);
    return Outlet{.endpoint = publisher->endpoint(),
                  .send = [publisher](std::string_view payload) { return publisher->send(payload); },
                  .has_subscribers = [publisher](int count) { return publisher->subscribers() >= count; }};
}

inline Result<Outlet> event_outlet(zmq::context_t& context, std::uint64_t id, bool drops) {
    auto bound =
        bus::EventPublisher::bind(context, "tcp://127.0.0.1:*", {.publisher_id = id, .drops = drops});
    if (!bound) return tl::unexpected{bound.error()};
    const std::shared_ptr<bus::EventPublisher> publisher = std::move(*bound);
    return Outlet{
        .endpoint = publisher->endpoint(),
        .send = [publisher](std::string_view payload) { return publisher->send(payload, unix_ms()); },
        .has_subscribers = [publisher](int count) { return publisher->subscribers() >= count; }};
}

// A NATS publisher cannot see its subscribers, so start them first.
inline Result<Outlet> nats_outlet(const std::string& server, const std::string& subject, std::uint64_t id) {
    constexpr std::chrono::seconds timeout{30};
    auto connected = bus::NatsPublisher::connect({.server = server, .connect_timeout = timeout}, subject, id);
    if (!connected) return tl::unexpected{connected.error()};
    const std::shared_ptr<bus::NatsPublisher> publisher = std::move(*connected);
    return Outlet{
        .endpoint = server,
        .send =
            [publisher](std::string_view payload) { return publisher->send(payload, unix_ms()).has_value(); },
        .flush = [publisher] { return publisher->flush().has_value(); }};
}

}  // namespace dynaplan::live
