// The keep-alive connections that no request uses. Only the HTTP client uses this.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

#include "net/http/http_transfer.hpp"

namespace dynaplan::net {

class IdleConnections {
public:
    using Connection = std::shared_ptr<Transfer::Connection>;

    // Those that all clients of this thread share if they have the same server, certificates and proxy.
    // The reference is valid until the next call.
    static IdleConnections& shared_by(const Destination&);

    // Also closes those that were not needed for a minute.
    void put(Connection);
    // The newest one that is still open, or else a new one.
    [[nodiscard]] Connection take();
    void clear() { idle_.clear(); }
    [[nodiscard]] std::size_t size() const { return idle_.size(); }

private:
    struct Idle {
        Connection connection;
        std::chrono::steady_clock::time_point since;
    };
    void close_old();

    std::vector<Idle> idle_;  // the oldest first
};

}  // namespace dynaplan::net
