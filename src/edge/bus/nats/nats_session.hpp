// One connection to NATS with its subscriptions, from connecting to the last callback. Only for
// nats_link.cpp, whose thread owns it; the library's threads call into it until its destructor has ended.
//
// A subscription that the server refuses is an error that comes later, on another thread, and is told apart
// only by the subject in its text (event plane specification 4.1: an asynchronous -ERR is a failed
// subscription).
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <semaphore>
#include <string>
#include <utility>
#include <vector>

#include <boost/lockfree/spsc_queue.hpp>

#include "bus/nats/loop_bell.hpp"
#include "bus/nats/message_ring.hpp"
#include "bus/nats/nats_library.hpp"
#include "bus/nats/nats_reader.hpp"

namespace dynaplan::bus {

class NatsSession {
public:
    NatsSession(std::shared_ptr<std::counting_semaphore<>> wake, LoopBell& bell,
                const std::vector<std::string>& subjects, std::vector<MessageRing*> rings);
    ~NatsSession();
    NatsSession(const NatsSession&) = delete;
    NatsSession& operator=(const NatsSession&) = delete;

    // Blocks for the time-out of the settings at most.
    natsStatus connect(const NatsSettings&);
    // Subscribes to what is not, and asks the server for its opinion. False: it gives no answer.
    [[nodiscard]] bool subscribe_missing();
    // Takes up what the server has said since.
    void note_errors();

    // Why the connection is no more; empty while it is.
    [[nodiscard]] std::string lost() const;
    [[nodiscard]] std::vector<std::size_t> refused() const;
    [[nodiscard]] const std::string& refusal() const { return refusal_; }
    // What it has said about none of the subjects, since the last call.
    [[nodiscard]] std::string take_complaint() { return std::exchange(complaint_, {}); }
    // See NatsReader::activity().
    [[nodiscard]] std::uint64_t activity() const { return reader_.activity(); }

private:
    struct Shared;
    enum class Subscription : std::uint8_t { none, active, refused };

    void subscribe(std::size_t subject);
    [[nodiscard]] bool flush();
    void refuse(std::size_t subject, const std::string& why);
    template <class Condition>
    bool wait_for(const Condition&, std::chrono::milliseconds patience);

    std::shared_ptr<std::counting_semaphore<>> wake_;
    const std::vector<std::string>& subjects_;
    NatsReader reader_;
    std::unique_ptr<Shared> shared_;
    NatsConnectionPtr connection_;
    std::vector<Subscription> subscriptions_;
    std::string refusal_;
    std::string complaint_;
};

}  // namespace dynaplan::bus
