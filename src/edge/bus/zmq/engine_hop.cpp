#include "bus/zmq/engine_hop.hpp"

#include <boost/asio/post.hpp>

#include "wire/plane/zmq_frames.hpp"

namespace dynaplan::bus {

EngineHop::EngineHop(boost::asio::io_context& io, zmq::context_t& context,
                     const std::vector<HopEndpoint>& endpoints, port::EventSink& sink,
                     port::BusCounts& counts, const port::WorkerDirectory* directory)
    : io_{io},
      context_{context},
      counts_{counts},
      intake_{sink, counts, directory},
      links_{sink, counts},
      endpoints_{endpoints},
      self_{std::make_shared<EngineHop*>(this)} {
    if (endpoints.size() <= small_fleet_endpoints) return;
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
    std::unique_ptr<EngineHop> hop{new EngineHop{io, context, endpoints, sink, counts, directory}};
    std::string problems;
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
        const std::string key = std::to_string(i);
        hop->links_.add(key, endpoints[i].url);
        if (const auto connected = hop->connect(key, endpoints[i]); !connected)
            problems += (problems.empty() ? "" : "; ") + connected.error().message;
    }
    if (!problems.empty()) return failure(problems);
    return hop;
}

Result<void> EngineHop::connect(const std::string& key, const HopEndpoint& endpoint) {
    if (shared_) return shared_->connect(endpoint.role, key, endpoint.url);
    std::unique_ptr<ZmqSubscriber>& socket = separate_[endpoint.url];
    if (!socket) {
        auto opened = ZmqSubscriber::open(
            io_, context_, {.counts = &counts_},
            [this, role = endpoint.role, name = WorkerName{endpoint.url, endpoint.worker_id}](
                std::span<const std::string_view> frames) mutable { take(role, frames, &name); },
            [this](std::string_view link, bool up) { links_.set(link, up); });
        if (!opened) return tl::unexpected{opened.error()};
        socket = std::move(*opened);
    }
    return socket->connect(key, endpoint.url);
}

void EngineHop::separate_sockets() {
    if (!shared_) return;
    shared_.reset();
    for (std::size_t i = 0; i < endpoints_.size(); ++i) {
        const std::string key = std::to_string(i);
        const auto connected = connect(key, endpoints_[i]);
        links_.add(key, endpoints_[i].url, connected ? "" : connected.error().message);
    }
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
