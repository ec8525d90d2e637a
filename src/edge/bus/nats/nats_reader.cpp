#include "bus/nats/nats_reader.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <limits>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

// Library versions that have these functions leave closing the socket and releasing the connection to the
// event loop. In other versions the weak symbols are null.
// NOLINTBEGIN(readability-identifier-naming)
extern "C" [[gnu::weak]] void natsConnection_ProcessCloseEvent(natsSock*);
extern "C" [[gnu::weak]] void natsConnection_ProcessDetachedEvent(natsConnection*);
// NOLINTEND(readability-identifier-naming)

namespace dynaplan::bus {

namespace {

// Larger than a TLS record, so that a read leaves no decrypted bytes behind that poll() cannot see.
constexpr int read_buffer_bytes = 128 << 10;
// Shorter than the loop needs to empty a full ring.
constexpr auto full_ring_retry = std::chrono::microseconds{500};

}  // namespace

NatsReader::NatsReader(LoopBell& loop_bell, std::vector<MessageRing*> rings)
    : loop_bell_{loop_bell},
      rings_{std::move(rings)},
      incoming_(rings_.size()),
      subscriptions_(rings_.size()) {}

NatsReader::~NatsReader() {
    if (socket_ >= 0) ::close(socket_);
}

natsStatus NatsReader::install(natsOptions* options) {
    const auto attach = [](void** user_data, void* self, natsConnection*, natsSock descriptor) {
        auto& reader = *static_cast<NatsReader*>(self);
        *user_data = self;
        reader.library_socket_ = descriptor;
        reader.socket_ = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
        return reader.socket_ >= 0 ? NATS_OK : NATS_SYS_ERROR;
    };
    // Without automatic reconnects, reading only ends together with a detach.
    const auto watch_read = [](void*, bool) { return NATS_OK; };
    const auto watch_write = [](void* self, bool wanted) {
        auto& reader = *static_cast<NatsReader*>(self);
        reader.wants_write_ = wanted;
        if (wanted) reader.wake_.ring();
        return NATS_OK;
    };
    const auto detach = [](void* self) {
        static_cast<NatsReader*>(self)->stopping_ = true;
        return NATS_OK;
    };
    natsStatus status = natsOptions_SetEventLoop(options, this, attach, watch_read, watch_write, detach);
    if (status == NATS_OK) status = natsOptions_SetIOBufSize(options, read_buffer_bytes);
    // A PONG can wait behind a backlog, and the library's timer thread must not close the socket during a
    // read. The owner detects a silent server through activity().
    if (status == NATS_OK) status = natsOptions_SetMaxPingsOut(options, std::numeric_limits<int>::max());
    return status;
}

void NatsReader::start(natsConnection* connection) {
    connection_ = connection;
    thread_ = std::thread{[this] { run(); }};
}

void NatsReader::close() {
    stopping_ = true;
    ::shutdown(socket_, SHUT_RDWR);  // also ends a read that waits for the rest of a TLS record
    wake_.ring();
    thread_.join();
    natsConnection_Close(connection_);
    subscriptions_.clear();
    for (auto& slot : incoming_) natsSubscription_Destroy(slot.exchange(nullptr));
    if (natsConnection_ProcessCloseEvent != nullptr) natsConnection_ProcessCloseEvent(&library_socket_);
    if (natsConnection_ProcessDetachedEvent != nullptr) natsConnection_ProcessDetachedEvent(connection_);
}

void NatsReader::adopt(std::size_t ring, NatsSubscriptionPtr subscription) {
    natsSubscription_Destroy(incoming_[ring].exchange(subscription.release()));
    wake_.ring();
}

void NatsReader::run() {
    while (!stopping_) {
        process_socket();
        for (std::size_t i = 0; i < rings_.size(); ++i) {
            forward_queued(i);
            if (natsSubscription* next = incoming_[i].exchange(nullptr)) {
                subscriptions_[i].reset(next);
                forward_queued(i);
            }
        }
    }
    nats_ReleaseThreadMemory();
}

void NatsReader::process_socket() {
    const auto events = static_cast<short>(wants_write_ ? POLLIN | POLLOUT : POLLIN);
    std::array<pollfd, 2> watched{{{socket_, events, 0}, {wake_.native_handle(), POLLIN, 0}}};
    if (::poll(watched.data(), watched.size(), -1) <= 0 || stopping_) return;
    if (watched[1].revents != 0) wake_.heard();
    if ((watched[0].revents & POLLOUT) != 0) natsConnection_ProcessWriteEvent(connection_);
    if ((watched[0].revents & ~POLLOUT) != 0) {
        natsConnection_ProcessReadEvent(connection_);
        ++activity_;
    }
}

void NatsReader::forward_queued(std::size_t ring) {
    natsSubscription* subscription = subscriptions_[ring].get();
    std::uint64_t queued = 0;
    if (subscription == nullptr || natsSubscription_QueuedMsgs(subscription, &queued) != NATS_OK ||
        queued == 0)
        return;
    natsMsg* message = nullptr;
    for (; queued > 0 && natsSubscription_NextMsg(&message, subscription, 0) == NATS_OK; --queued) {
        const auto size = static_cast<std::size_t>(std::max(natsMsg_GetDataLength(message), 0));
        push_when_room(*rings_[ring], {natsMsg_GetData(message), size});
        natsMsg_Destroy(message);
    }
    loop_bell_.ring();
}

void NatsReader::push_when_room(MessageRing& ring, std::string_view message) {
    while (ring.must_wait(message.size()) && !stopping_) {
        loop_bell_.ring();
        ++activity_;
        std::this_thread::sleep_for(full_ring_retry);
    }
    ring.push(message);
}

}  // namespace dynaplan::bus
