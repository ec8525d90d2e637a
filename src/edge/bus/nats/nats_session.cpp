#include "bus/nats/nats_session.hpp"

#include <utility>

namespace dynaplan::bus {

namespace {

constexpr std::int64_t flush_ms = 2000;
constexpr auto callbacks_end_within = std::chrono::milliseconds{2000};
constexpr std::size_t errors_most = 64;
constexpr auto refusal_within = std::chrono::milliseconds{100};

bool names(const std::string& error, const std::string& subject) {
    return error.find('"' + subject + '"') != std::string::npos;
}

}  // namespace

// What the connection's callbacks use. They come from one thread of the library. Whoever sees the last flag
// of a callback may free everything while that callback still wakes the thread: hence a share of its own in
// the semaphore.
struct NatsSession::Shared {
    std::shared_ptr<std::counting_semaphore<>> wake;
    boost::lockfree::spsc_queue<std::string> errors{errors_most};
    std::atomic<bool> closed{false};

    static void on_closed(natsConnection*, void* self) {
        auto& shared = *static_cast<Shared*>(self);
        const auto wake = shared.wake;
        shared.closed = true;
        wake->release();
    }
    static void on_error(natsConnection*, natsSubscription*, natsStatus error, void* self) {
        auto& shared = *static_cast<Shared*>(self);
        shared.errors.push(text_of(error));
        shared.wake->release();
    }
};

NatsSession::NatsSession(std::shared_ptr<std::counting_semaphore<>> wake, LoopBell& bell,
                         const std::vector<std::string>& subjects, std::vector<MessageRing*> rings)
    : wake_{std::move(wake)},
      subjects_{subjects},
      reader_{bell, std::move(rings)},
      shared_{new Shared{.wake = wake_}},
      subscriptions_(subjects.size(), Subscription::none) {}

// If the library's last callback is late, its state is leaked instead of being freed under it.
NatsSession::~NatsSession() {
    if (!connection_) return;
    reader_.close();
    if (!wait_for([&] { return shared_->closed.load(); }, callbacks_end_within))
        static_cast<void>(shared_.release());
    connection_.reset();
}

// True when the condition has come about in time. Other news for the thread is not lost: it looks at all
// flags whenever it wakes.
template <class Condition>
bool NatsSession::wait_for(const Condition& condition, std::chrono::milliseconds patience) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (!condition()) {
        const auto left = deadline - std::chrono::steady_clock::now();
        if (left <= left.zero()) return false;
        wake_->try_acquire_for(left);
    }
    return true;
}

natsStatus NatsSession::connect(const NatsSettings& settings) {
    natsOptions_SetClosedCB(settings.get(), &Shared::on_closed, shared_.get());
    natsOptions_SetErrorHandler(settings.get(), &Shared::on_error, shared_.get());
    natsConnection* made = nullptr;
    natsStatus status = reader_.install(settings.get());
    if (status == NATS_OK) status = natsConnection_Connect(&made, settings.get());
    if (status != NATS_OK) return status;
    connection_.reset(made);
    reader_.start(made);
    return NATS_OK;
}

void NatsSession::subscribe(std::size_t subject) {
    natsSubscription* made = nullptr;
    natsStatus status = natsConnection_SubscribeSync(&made, connection_.get(), subjects_[subject].c_str());
    NatsSubscriptionPtr handle{made};
    // No limit is needed: the reader empties the library's queue before each read.
    if (status == NATS_OK) status = natsSubscription_SetPendingLimits(made, -1, -1);
    if (status != NATS_OK) return refuse(subject, text_of(status));
    subscriptions_[subject] = Subscription::active;
    reader_.adopt(subject, std::move(handle));
}

// False if the server is gone or silent. An answer that waits behind a backlog is not a failure.
bool NatsSession::flush() {
    const std::uint64_t before = activity();
    const natsStatus status = natsConnection_FlushTimeout(connection_.get(), flush_ms);
    return status == NATS_OK || (status == NATS_TIMEOUT && activity() != before);
}

bool NatsSession::subscribe_missing() {
    for (std::size_t i = 0; i < subscriptions_.size(); ++i) {
        if (subscriptions_[i] == Subscription::active) continue;
        subscribe(i);
        // The server answers in order: a refusal comes before the answer to this.
        if (!flush()) return false;
        // The connection only says that something was refused, now or earlier; what, the callback does.
        if (!last_error(connection_.get()).empty())
            wait_for([&] { return shared_->errors.read_available() > 0; }, refusal_within);
        note_errors();
    }
    return true;
}

void NatsSession::note_errors() {
    for (std::string text; shared_->errors.pop(text);) {
        bool named = false;
        for (std::size_t i = 0; i < subjects_.size(); ++i) {
            if (!names(text, subjects_[i])) continue;
            refuse(i, text);
            named = true;
        }
        if (!named) complaint_ = text;
    }
}

void NatsSession::refuse(std::size_t subject, const std::string& why) {
    subscriptions_[subject] = Subscription::refused;
    refusal_ = why;
}

std::string NatsSession::lost() const {
    if (!shared_->closed) return {};
    const std::string why = last_error(connection_.get());
    return why.empty() ? "connection closed" : why;
}

std::vector<std::size_t> NatsSession::refused() const {
    std::vector<std::size_t> out;
    for (std::size_t i = 0; i < subscriptions_.size(); ++i) {
        if (subscriptions_[i] == Subscription::refused) out.push_back(i);
    }
    return out;
}

}  // namespace dynaplan::bus
