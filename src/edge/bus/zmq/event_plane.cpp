#include "bus/zmq/event_plane.hpp"

#include <utility>

namespace dynaplan::bus {

EventPlane::EventPlane(boost::asio::io_context& io, zmq::context_t& context, port::EventSink& sink,
                       port::BusCounts& counts, const port::WorkerDirectory* directory)
    : counts_{counts},
      intake_{sink, counts, directory},
      links_{sink, counts},
      sockets_{io,
               context,
               {.topics = {std::string{wire::fpm_topic}}, .counts = &counts},
               directory == nullptr,
               [this](std::optional<Role> role, std::span<const std::string_view> frames) {
                   if (const auto* event = intake_.read(frames)) intake_.take(role, event->envelope);
               },
               [this](std::string_view key, bool up) { links_.set(key, up); }} {}

Result<std::unique_ptr<EventPlane>> EventPlane::open(boost::asio::io_context& io, zmq::context_t& context,
                                                     const std::vector<EventEndpoint>& endpoints,
                                                     port::EventSink& sink, port::BusCounts& counts,
                                                     const port::WorkerDirectory* directory) {
    std::unique_ptr<EventPlane> plane{new EventPlane{io, context, sink, counts, directory}};
    std::string problems;
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
        // No discovery record has such a key: all of them hold slashes.
        const std::string key = "configured " + std::to_string(i);
        Connection& connection = plane->connections_[key];
        connection.channel = {key, endpoints[i].url, endpoints[i].role};
        plane->links_.add(key, endpoints[i].url);
        const std::string problem = plane->connect(connection);
        if (!problem.empty()) problems += (problems.empty() ? "" : "; ") + problem;
    }
    if (!problems.empty()) return failure(problems);
    return plane;
}

// Empty, or why the address cannot be used.
std::string EventPlane::connect(Connection& connection) {
    const auto connected =
        sockets_.connect(connection.channel.role, connection.channel.key, connection.channel.url);
    connection.usable = connected.has_value();
    return connected ? std::string{} : connected.error().message;
}

void EventPlane::disconnect(Connection& connection) {
    if (std::exchange(connection.usable, false))
        sockets_.disconnect(connection.channel.role, connection.channel.key, connection.channel.url);
}

void EventPlane::channel_added(const port::Channel& channel) {
    const auto [place, is_new] = connections_.try_emplace(channel.key);
    Connection& connection = place->second;
    if (!is_new && connection.channel.url == channel.url &&
        sockets_.same(connection.channel.role, channel.role))
        return;
    disconnect(connection);
    connection.channel = channel;
    const std::string problem = connect(connection);
    if (!problem.empty()) counts_.error("channel_address");
    links_.add(channel.key, channel.url, problem);
}

void EventPlane::channel_removed(std::string_view key) {
    const auto place = connections_.find(key);
    if (place == connections_.end()) return;
    disconnect(place->second);
    const std::string gone = place->first;  // `key` may be the record's own
    connections_.erase(place);
    links_.remove(gone);
}

}  // namespace dynaplan::bus
