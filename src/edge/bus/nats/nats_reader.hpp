// Reads one NATS connection on its own thread and copies each subscription's messages into its ring.
//
// The client library's reader thread never pauses: it drops what exceeds its queue. This class replaces it
// through the library's event loop interface and stops reading while a ring is full. The backlog then stays
// in the server, and this process holds at most the rings and one read buffer.
//
// All methods are called from the thread that owns the connection.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <thread>
#include <vector>

#include "bus/nats/loop_bell.hpp"
#include "bus/nats/message_ring.hpp"
#include "bus/nats/nats_library.hpp"

namespace dynaplan::bus {

class NatsReader {
public:
    NatsReader(LoopBell& loop_bell, std::vector<MessageRing*> rings);
    ~NatsReader();
    NatsReader(const NatsReader&) = delete;
    NatsReader& operator=(const NatsReader&) = delete;

    // Call before connecting with these options.
    natsStatus install(natsOptions*);
    // Call once connected. close() must follow before the connection is destroyed.
    void start(natsConnection*);
    // Stops the thread, closes the connection and destroys the subscriptions.
    void close();

    // Takes over a synchronous subscription, replacing the ring's previous one.
    void adopt(std::size_t ring, NatsSubscriptionPtr);
    // Increases whenever the server sends data, and while reading is paused.
    [[nodiscard]] std::uint64_t activity() const { return activity_; }

private:
    void run();
    void process_socket();
    void forward_queued(std::size_t ring);
    void push_when_room(MessageRing&, std::string_view message);

    LoopBell& loop_bell_;
    LoopBell wake_;
    std::vector<MessageRing*> rings_;
    std::vector<std::atomic<natsSubscription*>> incoming_;  // owned here until the thread takes them
    std::vector<NatsSubscriptionPtr> subscriptions_;        // reader thread only
    natsConnection* connection_ = nullptr;
    natsSock library_socket_ = -1;
    int socket_ = -1;  // a duplicate, which stays valid when the library closes its descriptor
    std::atomic<bool> wants_write_{false};
    std::atomic<bool> stopping_{false};
    std::atomic<std::uint64_t> activity_{0};
    std::thread thread_;
};

}  // namespace dynaplan::bus
