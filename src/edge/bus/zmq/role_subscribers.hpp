// The SUB sockets of a bus on whose messages no role is written: one for the publishers of each role, so that
// it is known whose a message is. Where a directory knows every worker's role one socket does for all.
//
// The loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>

#include "bus/zmq/zmq_subscriber.hpp"
#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::bus {

class RoleSubscribers {
public:
    using OnMessage = std::function<void(std::optional<Role>, std::span<const std::string_view> frames)>;

    // `roles_matter`: false where a directory tells the roles.
    RoleSubscribers(boost::asio::io_context& io, zmq::context_t& context, ZmqOptions options,
                    bool roles_matter, OnMessage on_message, ZmqSubscriber::OnLink on_link)
        : io_{io},
          context_{context},
          options_{std::move(options)},
          roles_matter_{roles_matter},
          on_message_{std::move(on_message)},
          on_link_{std::move(on_link)} {}

    // Whether publishers of both share a socket.
    [[nodiscard]] bool same(std::optional<Role> one, std::optional<Role> other) const {
        return !roles_matter_ || one == other;
    }
    // As ZmqSubscriber's.
    Result<void> connect(std::optional<Role>, std::string_view key, const std::string& url);
    void disconnect(std::optional<Role>, std::string_view key, const std::string& url);

private:
    boost::asio::io_context& io_;
    zmq::context_t& context_;
    ZmqOptions options_;
    bool roles_matter_;
    OnMessage on_message_;
    ZmqSubscriber::OnLink on_link_;
    std::map<std::optional<Role>, std::unique_ptr<ZmqSubscriber>> sockets_;
};

}  // namespace dynaplan::bus
