// One ZeroMQ SUB socket in the loop with its monitor: messages of all its connections, and what becomes of
// each. Only for bus/zmq/zmq_subscriber, which decides who shares one. ZeroMQ's errors come as zmq::error_t.
//
// The loop's thread.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <zmq.hpp>

#include "bus/zmq/zmq_subscriber.hpp"
#include "bus/zmq/zmq_watched.hpp"

namespace dynaplan::bus {

class SubSocket : public std::enable_shared_from_this<SubSocket> {
public:
    enum class News : std::uint8_t {
        up,
        down,         // lost; ZeroMQ tries again, or has given the address up and does not say so
        tries_again,  // after `down`
        ended,        // the socket is of no more use, its context has ended; without an address
    };
    // The address as ZeroMQ writes it.
    using OnNews = std::function<void(const std::string& address, News)>;

    static std::shared_ptr<SubSocket> open(boost::asio::io_context&, zmq::context_t&, const ZmqOptions&,
                                           ZmqSubscriber::OnMessage, OnNews);
    ~SubSocket();
    SubSocket(const SubSocket&) = delete;
    SubSocket& operator=(const SubSocket&) = delete;

    void connect(const std::string& url);
    // Never for an address that ZeroMQ has given up: it ends somebody else's connection then. So hear()
    // first.
    void disconnect(const std::string& url);
    // The news that there are, now.
    void hear();
    // No callback after this; it may be called from one.
    void close() { closed_ = true; }

private:
    friend class ZmqWatched;

    // The frames of one message.
    class Message {
    public:
        bool receive(zmq::socket_t&);  // false: there is none
        [[nodiscard]] std::span<const std::string_view> frames() const { return {views_.data(), count_}; }

    private:
        static constexpr std::size_t frames_most = 16;  // no format has more than four
        std::array<zmq::message_t, frames_most> frames_;
        std::array<std::string_view, frames_most> views_;
        std::size_t count_ = 0;
    };

    SubSocket(boost::asio::io_context&, zmq::context_t&, zmq::socket_t data, zmq::socket_t monitor,
              const port::BusCounts*, ZmqSubscriber::OnMessage, OnNews);
    int drain_data();
    int drain_monitor();
    void end();

    zmq::context_t& context_;
    ZmqWatched data_;
    ZmqWatched monitor_;
    ZmqSubscriber::OnMessage on_message_;
    OnNews on_news_;
    std::array<Message, 2> messages_;
    bool closed_ = false;
};

// Whether ZeroMQ writes the address in its news as it is written here, also after a reconnect. It does not
// for names, which it replaces by what they stand for.
bool keeps_its_spelling(std::string_view url);

}  // namespace dynaplan::bus
