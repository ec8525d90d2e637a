#include "bus/zmq/zmq_publisher.hpp"

#include "wire/plane/zmq_frames.hpp"

namespace dynaplan::bus {

namespace {

constexpr int hop_send_high_water = 1000;       // ZeroMQ's default
constexpr int event_send_high_water = 100'000;  // event plane specification 5.5

}  // namespace

Result<void> ZmqOutlet::open(zmq::context_t& context, int high_water, bool drops) {
    try {
        socket_ = zmq::socket_t{context, zmq::socket_type::xpub};
        constexpr int linger_ms = 1000;
        socket_.set(zmq::sockopt::linger, linger_ms);
        socket_.set(zmq::sockopt::sndhwm, high_water);
        socket_.set(zmq::sockopt::xpub_nodrop, drops ? 0 : 1);
        // Without it only the first subscription to a prefix and the end of the last would be heard of.
        socket_.set(zmq::sockopt::xpub_verboser, 1);
        return {};
    } catch (const zmq::error_t& e) {
        return failure(std::string{"failed to create ZeroMQ socket: "} + e.what());
    }
}

Result<void> ZmqOutlet::bind_to(const std::string& url) {
    try {
        socket_.set(zmq::sockopt::ipv6, url.find('[') != std::string::npos);
        socket_.bind(url);
        endpoint_ = socket_.get(zmq::sockopt::last_endpoint);
        return {};
    } catch (const zmq::error_t& e) {
        return failure("failed to publish on '" + url + "': " + e.what() + "; check that the port is free");
    }
}

Result<void> ZmqOutlet::connect_to(const std::vector<std::string>& urls) {
    std::string problems;
    for (const std::string& url : urls) {
        try {
            socket_.set(zmq::sockopt::ipv6, url.find('[') != std::string::npos);
            socket_.connect(url);
        } catch (const zmq::error_t& e) {
            problems += (problems.empty() ? "" : "; ") + ("failed to publish to '" + url) + "': " + e.what() +
                        "; expected tcp://HOST:PORT";
        }
    }
    if (!problems.empty()) return failure(problems);
    return {};
}

bool ZmqOutlet::send_frames(std::span<const std::string> frames) {
    static_cast<void>(subscribers());  // what is not read piles up in the socket
    try {
        for (std::size_t i = 0; i < frames.size(); ++i) {
            // A message is taken whole or not at all: after its first frame the others find room.
            const auto flags = (i == 0 ? zmq::send_flags::dontwait : zmq::send_flags::none) |
                               (i + 1 < frames.size() ? zmq::send_flags::sndmore : zmq::send_flags::none);
            if (!socket_.send(zmq::buffer(frames[i]), flags)) return false;
        }
    } catch (const zmq::error_t&) {
        return false;
    }
    ++sequence_;
    return true;
}

int ZmqOutlet::subscribers() {
    try {
        zmq::message_t note;
        while (socket_.recv(note, zmq::recv_flags::dontwait)) {
            if (note.size() == 0) continue;
            const auto kind = *static_cast<const unsigned char*>(note.data());
            if (kind == 1) ++subscribers_;
            if (kind == 0) --subscribers_;
        }
    } catch (const zmq::error_t&) {
        // A context that has ended has no subscribers to tell of.
    }
    return subscribers_;
}

Result<std::unique_ptr<ZmqPublisher>> ZmqPublisher::bind(zmq::context_t& context, const std::string& url,
                                                         bool drops) {
    auto made = std::make_unique<ZmqPublisher>();
    Result<void> ready = made->open(context, hop_send_high_water, drops);
    if (ready) ready = made->bind_to(url);
    if (!ready) return tl::unexpected{ready.error()};
    return made;
}

bool ZmqPublisher::send(std::string_view payload) {
    wire::write_engine_hop(sequence_, payload, frames_);
    return send_frames(frames_);
}

Result<std::unique_ptr<EventPublisher>> EventPublisher::bind(zmq::context_t& context, const std::string& url,
                                                             EventPublisherOptions options) {
    std::unique_ptr<EventPublisher> made{new EventPublisher{std::move(options)}};
    Result<void> ready = made->open(context, event_send_high_water, made->options_.drops);
    if (ready) ready = made->bind_to(url);
    if (!ready) return tl::unexpected{ready.error()};
    return made;
}

Result<std::unique_ptr<EventPublisher>> EventPublisher::connect(zmq::context_t& context,
                                                                const std::vector<std::string>& xsub_urls,
                                                                EventPublisherOptions options) {
    if (xsub_urls.empty()) return failure("publishing to a broker requires an xsub endpoint");
    std::unique_ptr<EventPublisher> made{new EventPublisher{std::move(options)}};
    Result<void> ready = made->open(context, event_send_high_water, made->options_.drops);
    if (ready) ready = made->connect_to(xsub_urls);
    if (!ready) return tl::unexpected{ready.error()};
    return made;
}

bool EventPublisher::send(std::string_view payload, std::uint64_t published_at_ms) {
    const wire::Envelope envelope{options_.publisher_id, sequence_, published_at_ms, options_.topic, payload};
    wire::write_event(options_.routing_key.empty() ? options_.topic : options_.routing_key, envelope,
                      frames_);
    return send_frames(frames_);
}

}  // namespace dynaplan::bus
