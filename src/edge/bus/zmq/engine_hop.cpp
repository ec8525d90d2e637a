#include "bus/zmq/engine_hop.hpp"

#include <boost/asio/post.hpp>

#include "wire/plane/zmq_frames.hpp"

namespace dynaplan::bus {

EngineHop::EngineHop(boost::asio::io_context& io, zmq::context_t& context, port::EventSink& sink,
                     port::BusCounts& counts, const port::WorkerDirectory* directory)
    : io_{io},
      context_{context},
      counts_{counts},
      intake_{sink, counts, directory},
      links_{sink, counts},
      self_{std::make_shared<EngineHop*>(this)} {
    shared_.emplace(
        io, context, ZmqOptions{.counts = &counts}, directory == nullptr,
        [this](std::optional<Role> role, std::span<const std::string_view> frames) {
            take(role, frames, nullptr);
        },
        [this](std::string_view key, bool up) { links_.set(key, up); });
}

Result<std::unique_ptr<EngineHop>> EngineHop::open(boost::asio::io_context& io, zmq::context_t& context,
                                                   const std::vector<HopEndpoint>& endpoints,
                                                   port::EventSink& sink, port::BusCounts& counts,
                                                   const port::WorkerDirectory* directory) {
    std::unique_ptr<EngineHop> hop{new EngineHop{io, context, sink, counts, directory}};
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
        const std::string key = std::to_string(i);
        hop->channels_[key] = {key, endpoints[i].url, endpoints[i].role, endpoints[i].worker_id};
    }
    std::string problems;
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
        const port::Channel& channel = hop->channels_[std::to_string(i)];
        hop->links_.add(channel.key, channel.url);
        if (const auto connected = hop->connect(channel); !connected)
            problems += (problems.empty() ? "" : "; ") + connected.error().message;
    }
    if (!problems.empty()) return failure(problems);
    return hop;
}

Result<void> EngineHop::connect(const port::Channel& channel) {
    if (shared_ && channels_.size() > small_fleet_endpoints)
        return shared_->connect(channel.role, channel.key, channel.url);
    std::unique_ptr<ZmqSubscriber>& socket = separate_[channel.url];
    if (!socket) {
        auto opened = ZmqSubscriber::open(
            io_, context_, {.counts = &counts_},
            [this, role = channel.role, name = WorkerName{channel.url, channel.worker_id}](
                std::span<const std::string_view> frames) mutable { take(role, frames, &name); },
            [this](std::string_view link, bool up) { links_.set(link, up); });
        if (!opened) return tl::unexpected{opened.error()};
        socket = std::move(*opened);
    }
    return socket->connect(channel.key, channel.url);
}

void EngineHop::link(const port::Channel& channel) {
    const auto connected = connect(channel);
    if (!connected) counts_.error("channel_address");
    links_.add(channel.key, channel.url, connected ? "" : connected.error().message);
}

void EngineHop::channel_added(const port::Channel& channel) {
    if (const auto known = channels_.find(channel.key); known != channels_.end() && known->second == channel)
        return;
    channel_removed(channel.key);
    link(channels_[channel.key] = channel);
}

void EngineHop::channel_removed(std::string_view key) {
    const auto place = channels_.find(key);
    if (place == channels_.end()) return;
    const port::Channel gone = std::move(channels_.extract(place).mapped());
    if (separate_.erase(gone.url) == 0 && shared_) shared_->disconnect(gone.role, gone.key, gone.url);
    links_.remove(gone.key);
}

void EngineHop::separate_sockets() {
    if (!shared_) return;
    shared_.reset();
    std::vector<port::Channel> sharing;
    for (const auto& [key, channel] : channels_) {
        if (!separate_.contains(channel.url)) sharing.push_back(channel);
    }
    for (const port::Channel& channel : sharing) link(channel);
}

// Topic and sequence are not looked at: the payload's own counter tells what was lost.
void EngineHop::take(std::optional<Role> role, std::span<const std::string_view> frames, WorkerName* sender) {
    ++counts_.received;
    wire::EngineHopMessage message;
    if (!wire::read_engine_hop(frames, message)) {
        counts_.refuse("frame_count");
        return;
    }
    const std::string_view refusal = intake_.take(role, message.payload, sender);
    if (refusal.empty() || refusal != wire::to_string(wire::FpmError::empty_worker_id)) return;
    // Posted, because this call runs inside a socket that will be closed.
    boost::asio::post(io_, [weak = std::weak_ptr{self_}] {
        if (const auto self = weak.lock()) (*self)->separate_sockets();
    });
}

}  // namespace dynaplan::bus
