#include "bus/nats/nats_link.hpp"

#include <algorithm>
#include <utility>

#include "bus/nats/nats_session.hpp"

namespace dynaplan::bus {

namespace {

constexpr std::size_t reports_most = 64;
constexpr auto refused_again_after = std::chrono::seconds{5};
constexpr auto look_every = std::chrono::milliseconds{500};
// The server answers a ping every 2 s. Counting looks instead of time ignores a pause of this process.
constexpr int silent_looks_limit = 10;

std::string cause_of(natsStatus status) {
    switch (status) {
        case NATS_CONNECTION_AUTH_FAILED: return "login";
        case NATS_SSL_ERROR:
        case NATS_SECURE_CONNECTION_WANTED:
        case NATS_SECURE_CONNECTION_REQUIRED: return "tls";
        default: return "connect";
    }
}

// With TLS 1.3 a server rejects the client's certificate after the handshake, so the library reports only a
// failed read or an unexpected reply.
std::string certificate_hint(const NatsOptions& options, natsStatus status, const std::string& text) {
    const bool after_handshake =
        status == NATS_IO_ERROR || status == NATS_PROTOCOL_ERROR || status == NATS_CONNECTION_CLOSED;
    if (!options.server.starts_with("tls://") ||
        (!after_handshake && text.find("alert") == std::string::npos))
        return {};
    if (options.tls_client_cert_path)
        return "; check that the server trusts the client certificate " + *options.tls_client_cert_path;
    return "; if the server requires a client certificate, set bus.tls_client_cert and bus.tls_client_key";
}

}  // namespace

NatsLink::NatsLink(const NatsOptions& options, std::vector<std::string> subjects, std::size_t ring_bytes)
    : servers_{one_by_one(options)}, subjects_{std::move(subjects)}, reports_{reports_most} {
    for (std::size_t i = 0; i < subjects_.size(); ++i)
        rings_.push_back(std::make_unique<MessageRing>(ring_bytes));
}

void NatsLink::start() {
    std::promise<void> end;
    ended_ = end.get_future();
    thread_ = std::thread{[self = shared_from_this(), end = std::move(end)]() mutable {
        self->run();
        nats_ReleaseThreadMemory();
        self.reset();
        end.set_value();
    }};
}

void NatsLink::prepare_to_stop() {
    stopping_ = true;
    wake_->release();
}

void NatsLink::stop(std::chrono::milliseconds patience) {
    if (!thread_.joinable()) return;
    prepare_to_stop();
    if (ended_.wait_for(patience) == std::future_status::ready) {
        thread_.join();
    } else {
        thread_.detach();
    }
}

void NatsLink::run() {
    pause_ = options().retry_first;
    while (!stopping_) {
        const NatsReport ended = attempt();
        if (stopping_) return;
        report(ended);
        ++turn_;
        const auto until = std::chrono::steady_clock::now() + pause_;
        pause_ = std::min(pause_ * 2, options().retry_most);
        while (!stopping_ && std::chrono::steady_clock::now() < until) wake_->try_acquire_until(until);
    }
}

NatsReport NatsLink::failed(const std::string& why, std::string cause) const {
    NatsReport report;
    report.trouble = "NATS server " + shown(options().server) + ": " + why + "; retrying";
    report.error = std::move(cause);
    return report;
}

NatsReport NatsLink::state(NatsSession& session, std::string cause) const {
    NatsReport report{.linked = true, .trouble = {}, .error = std::move(cause), .refused = session.refused()};
    if (!report.refused.empty()) {
        report.trouble = "NATS server " + shown(options().server) + " denied the subscription to " +
                         subjects_[report.refused.front()] + ": " + session.refusal() + "; retrying";
    }
    return report;
}

// Returns when there is no connection, with the reason.
NatsReport NatsLink::attempt() {
    auto settings = NatsSettings::make(options());
    if (!settings) return failed(settings.error().message, "connect");
    std::vector<MessageRing*> rings;
    for (const auto& ring : rings_) rings.push_back(ring.get());
    NatsSession session{wake_, bell_, subjects_, std::move(rings)};
    const natsStatus connected = session.connect(*settings);
    if (connected != NATS_OK) {
        const std::string cause = cause_of(connected);
        const std::string with = cause == "login" ? " with " + shown(options().login) : "";
        const std::string text = text_of(connected);
        return failed(text + with + certificate_hint(options(), connected, text), cause);
    }
    if (session.subscribe_missing()) watch(session);
    const std::string lost = session.lost();
    return failed(lost.empty() ? "server is not responding" : lost, "connection_lost");
}

// Until the connection is of no more use, or stop().
void NatsLink::watch(NatsSession& session) {
    pause_ = options().retry_first;
    report(state(session, session.refused().empty() ? "" : "subscription"));
    auto again = std::chrono::steady_clock::now() + refused_again_after;
    std::uint64_t activity = session.activity();
    int silent_looks = 0;
    while (!stopping_) {
        if (!wake_->try_acquire_for(look_every)) ++silent_looks;
        if (const std::uint64_t latest = session.activity(); std::exchange(activity, latest) != latest)
            silent_looks = 0;
        if (silent_looks >= silent_looks_limit || !session.lost().empty()) return;
        const auto before = session.refused();
        session.note_errors();
        bool news = session.refused() != before;
        if (!session.refused().empty() && std::chrono::steady_clock::now() >= again) {
            if (!session.subscribe_missing()) return;
            again = std::chrono::steady_clock::now() + refused_again_after;
            news = true;
        }
        if (const std::string complaint = session.take_complaint(); !complaint.empty()) {
            NatsReport said = state(session, "server");
            said.trouble = "NATS server " + shown(options().server) + ": " + complaint;
            report(said);
        } else if (news) {
            report(state(session, session.refused().empty() ? "" : "subscription"));
        }
    }
}

// A loop that does not take its reports is waited for, since none may be lost; the thread has nothing else to
// do.
void NatsLink::report(const NatsReport& report) {
    constexpr auto look_again = std::chrono::milliseconds{50};
    while (!reports_.push(report)) {
        if (stopping_) return;
        wake_->try_acquire_for(look_again);
    }
    bell_.ring();
}

}  // namespace dynaplan::bus
