#include "net/http/idle_connections.hpp"

#include <map>
#include <string>
#include <tuple>
#include <utility>

namespace dynaplan::net {

IdleConnections& IdleConnections::shared_by(const Destination& to) {
    using Route =
        std::tuple<std::string, std::shared_ptr<TlsContext>, bool, std::string, std::string, std::string>;
    thread_local std::map<Route, IdleConnections> by_route;
    const TlsOptions& tls = to.options.tls;
    const Route route{to.base.text(),  to.options.tls_context, tls.insecure,
                      tls.server_name, to.proxy.url,           to.proxy.login};
    if (const auto known = by_route.find(route); known != by_route.end()) return known->second;
    // Each rotation of a certificate leaves a route behind.
    for (auto& [other, connections] : by_route) connections.close_old();
    std::erase_if(by_route, [](const auto& entry) { return entry.second.size() == 0; });
    return by_route[route];
}

void IdleConnections::put(Connection connection) {
    close_old();
    idle_.push_back({std::move(connection), std::chrono::steady_clock::now()});
}

IdleConnections::Connection IdleConnections::take() {
    while (!idle_.empty()) {
        Connection newest = std::move(idle_.back().connection);
        idle_.pop_back();
        if (newest->is_reusable()) return newest;
    }
    return std::make_shared<Transfer::Connection>();
}

void IdleConnections::close_old() {
    const auto oldest_kept = std::chrono::steady_clock::now() - std::chrono::minutes{1};
    std::erase_if(idle_, [oldest_kept](const Idle& idle) { return idle.since < oldest_kept; });
}

}  // namespace dynaplan::net
