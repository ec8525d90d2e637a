#include "bus/zmq/sub_socket.hpp"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <utility>

#include <boost/asio/ip/address.hpp>
#include <boost/system/system_error.hpp>

#include "core/text.hpp"

namespace dynaplan::bus {

namespace {

constexpr int reconnect_first_ms = 100;
constexpr int reconnect_most_ms = 5000;
constexpr int handshake_ms = 5000;
constexpr std::int64_t message_bytes_most = std::int64_t{1} << 20;
// A peer that vanished without a word is noticed after a minute; the system's own idle time is two hours.
constexpr int keepalive_idle_s = 30;
constexpr int keepalive_interval_s = 10;
constexpr int keepalive_probes = 3;

std::string monitor_address() {
    static std::atomic<std::uint64_t> number{0};
    return "inproc://dynaplan-monitor-" + std::to_string(++number);
}

constexpr std::string_view tcp = "tcp://";

// The host as an address; none when it is a name, or no tcp at all.
std::optional<boost::asio::ip::address> number_of(std::string_view url) {
    if (!url.starts_with(tcp)) return std::nullopt;
    std::string_view host = url.substr(tcp.size());
    host = host.substr(0, host.rfind(':'));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address(host, error);
    if (error) return std::nullopt;
    return address;
}

// ZeroMQ asks for names on the thread that also reads, and waits for the answer. So addresses with a name
// share the context's second thread, where it has one: who is slow to answer holds up no other publisher.
std::uint64_t threads_for(std::string_view url, zmq::context_t& context) {
    constexpr std::uint64_t first = 1;
    constexpr std::uint64_t second = 2;
    const bool has_name = url.starts_with(tcp) && !number_of(url);
    return has_name && context.get(zmq::ctxopt::io_threads) > 1 ? second : first;
}

// A signal may interrupt between two frames, and what has been read so far must not be lost by that.
bool receive_frame(zmq::socket_t& socket, zmq::message_t& frame) {
    for (;;) {
        try {
            return socket.recv(frame, zmq::recv_flags::dontwait).has_value();
        } catch (const zmq::error_t& e) {
            if (e.num() != EINTR) throw;
        }
    }
}

void fetch(std::string_view bytes) {
    constexpr std::size_t line = 64;
    constexpr std::size_t report_bytes = 512;  // about
    for (std::size_t at = 0; at < std::min(bytes.size(), report_bytes); at += line)
        __builtin_prefetch(bytes.data() + at);
}

}  // namespace

bool keeps_its_spelling(std::string_view url) {
    if (!url.starts_with(tcp)) return true;
    const auto address = number_of(url);
    if (!address) return false;
    const auto port = parse_exact<std::uint16_t>(url.substr(url.rfind(':') + 1));
    if (!port) return false;
    const std::string host = address->is_v6() ? "[" + address->to_string() + "]" : address->to_string();
    return url == std::string{tcp} + host + ":" + std::to_string(*port);
}

// Frames beyond the limit are read and only counted.
bool SubSocket::Message::receive(zmq::socket_t& socket) {
    count_ = 0;
    for (bool more = true; more;) {
        zmq::message_t& frame = frames_[std::min(count_, frames_most - 1)];
        if (!receive_frame(socket, frame)) return false;
        more = frame.more();
        if (count_ < frames_most) views_[count_] = {static_cast<const char*>(frame.data()), frame.size()};
        ++count_;
    }
    count_ = std::min(count_, frames_most);
    fetch(views_[count_ - 1]);
    return true;
}

SubSocket::SubSocket(boost::asio::io_context& io, zmq::context_t& context, zmq::socket_t data,
                     zmq::socket_t monitor, const port::BusCounts* bus, ZmqSubscriber::OnMessage on_message,
                     OnNews on_news)
    : context_{context},
      data_{io, std::move(data), bus},
      monitor_{io, std::move(monitor)},
      on_message_{std::move(on_message)},
      on_news_{std::move(on_news)} {}

// The monitor's reader goes first. ZeroMQ's thread would wait for ever to tell it one thing more.
SubSocket::~SubSocket() { zmq_socket_monitor(data_.socket().handle(), nullptr, 0); }

std::shared_ptr<SubSocket> SubSocket::open(boost::asio::io_context& io, zmq::context_t& context,
                                           const ZmqOptions& options, ZmqSubscriber::OnMessage on_message,
                                           OnNews on_news) {
    zmq::socket_t data{context, zmq::socket_type::sub};
    data.set(zmq::sockopt::linger, 0);
    data.set(zmq::sockopt::rcvhwm, options.receive_high_water);
    data.set(zmq::sockopt::reconnect_ivl, reconnect_first_ms);
    data.set(zmq::sockopt::reconnect_ivl_max, reconnect_most_ms);
    data.set(zmq::sockopt::handshake_ivl, handshake_ms);
    data.set(zmq::sockopt::tcp_keepalive, 1);
    data.set(zmq::sockopt::tcp_keepalive_idle, keepalive_idle_s);
    data.set(zmq::sockopt::tcp_keepalive_intvl, keepalive_interval_s);
    data.set(zmq::sockopt::tcp_keepalive_cnt, keepalive_probes);
    data.set(zmq::sockopt::maxmsgsize, message_bytes_most);
    for (const std::string& topic : options.topics) data.set(zmq::sockopt::subscribe, topic);
    const std::string address = monitor_address();
    constexpr int watched = ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECTED |
                            ZMQ_EVENT_CONNECT_DELAYED | ZMQ_EVENT_CONNECT_RETRIED;
    if (zmq_socket_monitor(data.handle(), address.c_str(), watched) != 0) throw zmq::error_t{};
    zmq::socket_t monitor{context, zmq::socket_type::pair};
    monitor.set(zmq::sockopt::linger, 0);
    monitor.set(zmq::sockopt::rcvhwm, 0);  // ZeroMQ's threads would wait for us, and we may for them
    monitor.connect(address);
    std::shared_ptr<SubSocket> opened;
    try {
        opened.reset(new SubSocket{io, context, std::move(data), std::move(monitor), options.counts,
                                   std::move(on_message), std::move(on_news)});
    } catch (const boost::system::system_error& e) {  // the loop cannot watch one more
        throw zmq::error_t{e.code().value()};
    }
    opened->monitor_.begin(opened->weak_from_this(), &SubSocket::drain_monitor);
    opened->data_.begin(opened->weak_from_this(), &SubSocket::drain_data);
    return opened;
}

void SubSocket::connect(const std::string& url) {
    zmq::socket_t& socket = data_.socket();
    socket.set(zmq::sockopt::affinity, threads_for(url, context_));
    // Only for a literal address: a name would then be looked up as IPv6 first, where few listen.
    socket.set(zmq::sockopt::ipv6, url.find('[') != std::string::npos);
    data_.look();  // whatever comes of it, it may take the wake-up of a message
    socket.connect(url);
}

void SubSocket::disconnect(const std::string& url) {
    data_.look();
    try {
        data_.socket().disconnect(url);
    } catch (const zmq::error_t&) {  // the context has ended: so has the connection
    }
}

void SubSocket::hear() {
    monitor_.look();  // this may take a wake-up
    try {
        while (drain_monitor() == ZmqWatched::batch_most) {
        }
    } catch (const zmq::error_t&) {  // the loop's next look finds it too, and ends us
    }
}

// Each message is handed over after the next one has been received, whose bytes come from ZeroMQ's thread
// on another core: they are on their way while this one is worked on.
int SubSocket::drain_data() {
    Message* now = &messages_[0];
    Message* next = &messages_[1];
    if (closed_ || !now->receive(data_.socket())) return 0;
    for (int count = 1;; ++count) {
        const bool more = count < ZmqWatched::batch_most && next->receive(data_.socket());
        on_message_(now->frames());
        if (closed_ || !more) return count;
        std::swap(now, next);
    }
}

int SubSocket::drain_monitor() {
    for (int count = 0; count < ZmqWatched::batch_most; ++count) {
        zmq::message_t event;
        if (closed_ || !monitor_.socket().recv(event, zmq::recv_flags::dontwait)) return count;
        zmq::message_t address;
        while (event.more() && monitor_.socket().recv(address, zmq::recv_flags::dontwait) && address.more()) {
        }
        std::uint16_t kind = 0;
        if (event.size() < sizeof kind) continue;
        std::memcpy(&kind, event.data(), sizeof kind);
        on_news_(address.to_string(), kind == ZMQ_EVENT_DISCONNECTED          ? News::down
                                      : kind == ZMQ_EVENT_HANDSHAKE_SUCCEEDED ? News::up
                                                                              : News::tries_again);
    }
    return ZmqWatched::batch_most;
}

void SubSocket::end() {
    if (!std::exchange(closed_, true)) on_news_({}, News::ended);
}

}  // namespace dynaplan::bus
