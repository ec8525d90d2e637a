#include "bus/zmq/role_subscribers.hpp"

#include <utility>

namespace dynaplan::bus {

Result<void> RoleSubscribers::connect(std::optional<Role> role, std::string_view key,
                                      const std::string& url) {
    if (!roles_matter_) role.reset();
    std::unique_ptr<ZmqSubscriber>& socket = sockets_[role];
    if (!socket) {
        auto opened = ZmqSubscriber::open(
            io_, context_, options_,
            [this, role](std::span<const std::string_view> frames) { on_message_(role, frames); }, on_link_);
        if (!opened) return tl::unexpected{opened.error()};
        socket = std::move(*opened);
    }
    return socket->connect(key, url);
}

void RoleSubscribers::disconnect(std::optional<Role> role, std::string_view key, const std::string& url) {
    if (!roles_matter_) role.reset();
    if (const auto place = sockets_.find(role); place != sockets_.end() && place->second)
        place->second->disconnect(key, url);
}

}  // namespace dynaplan::bus
