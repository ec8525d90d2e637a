// The baseline of backlog.py: receives messages with the transport's client library and discards them.
//
//     bare_drain COUNT zmq URL...
//     bare_drain COUNT nats SERVER SUBJECT
//
// Prints `ready` after subscribing, then the monotonic time in ns after every COUNT messages. Runs until
// killed.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string_view>

#include <nats/nats.h>
#include <unistd.h>
#include <zmq.h>

namespace {

struct Counter {
    std::uint64_t period = 0;
    std::uint64_t received = 0;

    void add() {
        if (++received < period) return;
        received = 0;
        const std::chrono::nanoseconds now = std::chrono::steady_clock::now().time_since_epoch();
        std::printf("%lld\n", static_cast<long long>(now.count()));
        std::fflush(stdout);
    }
};

void announce_ready() {
    std::puts("ready");
    std::fflush(stdout);
}

// Returns only on an error.
const char* receive_zmq(std::span<char*> urls, Counter& counter) {
    constexpr int high_water = 100'000;  // as the planner's
    void* socket = zmq_socket(zmq_ctx_new(), ZMQ_SUB);
    zmq_setsockopt(socket, ZMQ_RCVHWM, &high_water, sizeof high_water);
    zmq_setsockopt(socket, ZMQ_SUBSCRIBE, "", 0);
    for (const char* url : urls) {
        if (zmq_connect(socket, url) != 0) return zmq_strerror(zmq_errno());
    }
    announce_ready();
    zmq_msg_t frame;
    zmq_msg_init(&frame);
    for (;;) {
        if (zmq_msg_recv(&frame, socket, 0) >= 0) {
            if (zmq_msg_more(&frame) == 0) counter.add();
        } else if (zmq_errno() != EINTR) {
            return zmq_strerror(zmq_errno());
        }
    }
}

// Returns only on an error.
const char* receive_nats(const char* server, const char* subject, Counter& counter) {
    const auto on_message = [](natsConnection*, natsSubscription*, natsMsg* message, void* state) {
        natsMsg_Destroy(message);
        static_cast<Counter*>(state)->add();
    };
    natsConnection* connection = nullptr;
    natsSubscription* subscription = nullptr;
    natsStatus status = natsConnection_ConnectTo(&connection, server);
    if (status == NATS_OK)
        status = natsConnection_Subscribe(&subscription, connection, subject, on_message, &counter);
    if (status == NATS_OK) status = natsSubscription_SetPendingLimits(subscription, -1, -1);
    if (status == NATS_OK) status = natsConnection_Flush(connection);
    if (status != NATS_OK) return natsStatus_GetText(status);
    announce_ready();
    for (;;) ::pause();
}

}  // namespace

int main(int argc, char** argv) {
    const std::span<char*> args{argv, static_cast<std::size_t>(argc)};
    const char* error = "expected COUNT zmq URL... or COUNT nats SERVER SUBJECT";
    if (args.size() >= 4) {
        Counter counter{std::strtoull(args[1], nullptr, 10)};
        const std::string_view transport = args[2];
        if (transport == "zmq") error = receive_zmq(args.subspan(3), counter);
        if (transport == "nats" && args.size() == 5) error = receive_nats(args[3], args[4], counter);
    }
    std::fprintf(stderr, "bare_drain: %s\n", error);
    return 1;
}
