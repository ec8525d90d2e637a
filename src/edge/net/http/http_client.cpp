#include "net/http/http_client.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <system_error>
#include <utility>
#include <vector>

#include "net/http/http_transfer.hpp"
#include "net/http/idle_connections.hpp"
#include "net/http/line_splitter.hpp"

namespace dynaplan::net {

namespace {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;

// Printable, without line ends and other control characters.
bool is_header_text(std::string_view text) {
    return std::ranges::all_of(text, [](unsigned char c) { return (c >= 0x20 && c != 0x7f) || c == '\t'; });
}

bool is_header_word(std::string_view text) {
    return !text.empty() && is_header_text(text) && text.find_first_of(" \t") == std::string_view::npos;
}

}  // namespace

class HttpClient::Pool : public std::enable_shared_from_this<Pool> {
public:
    Pool(asio::io_context& loop, Destination to) : loop_{loop}, to_{std::move(to)} {}

    CallId submit(ClientRequest request, Done done, std::optional<Stream> stream) {
        request.headers.insert(request.headers.begin(), options_.headers.begin(), options_.headers.end());
        if (!authorization.empty()) request.headers.push_back({"Authorization", authorization});
        const auto deadline = Clock::now() + request.timeout.value_or(options_.request_timeout);
        const auto call = std::make_shared<Call>(Call{next_id_++, std::move(request), std::move(done),
                                                      std::move(stream), deadline, asio::steady_timer{loop_},
                                                      LineSplitter{options_.line_max}});
        call->refusal = problem_with(*call);
        calls_.emplace(call->id, call);
        pump();
        if (!call->transfer) arm(*call, call->refusal.empty() ? deadline : Clock::now());
        return call->id;
    }

    void cancel(CallId id) {
        const auto call = calls_.extract(id);
        if (!call) return;
        std::unique_ptr<Transfer>& transfer = call.mapped()->transfer;
        if (transfer && transfer->looking_up) outlast_lookup(std::move(transfer));
        transfer = nullptr;
        pump();
    }

    void shut_down() {
        for (const auto& [id, call] : std::exchange(calls_, {})) call->transfer.reset();
        own_idle_.clear();
        lookups_.clear();
    }

    [[nodiscard]] std::size_t connections() { return idle().size() + running(false) + running(true); }

    std::string authorization;

private:
    // One request or stream, from the call to its end.
    struct Call {
        CallId id;
        ClientRequest request;
        Done done;
        std::optional<Stream> stream;
        Clock::time_point deadline;
        asio::steady_timer timer;
        LineSplitter lines;
        std::string refusal{};                 // why it is never sent
        std::unique_ptr<Transfer> transfer{};  // null while it waits
        bool open = false;                     // the stream's on_open has been called
    };

    [[nodiscard]] IdleConnections& idle() {
        return options_.shares_connections ? IdleConnections::shared_by(to_) : own_idle_;
    }

    [[nodiscard]] std::size_t running(bool streams) const {
        return static_cast<std::size_t>(std::ranges::count_if(calls_, [&](const auto& entry) {
            return entry.second->transfer && entry.second->stream.has_value() == streams;
        }));
    }

    [[nodiscard]] std::string problem_with(const Call& call) const {
        const ClientRequest& request = call.request;
        if (!is_header_word(request.method)) return "invalid method";
        if (!request.target.starts_with('/') || !is_header_word(request.target))
            return "the target must begin with '/' and have no spaces";
        const auto is_clean = [](const Header& h) {
            return is_header_word(h.name) && is_header_text(h.value);
        };
        if (!std::ranges::all_of(request.headers, is_clean) || !is_header_text(request.content_type))
            return "a header contains a line break or other control character";
        if (calls_.size() - running(false) - running(true) >= options_.queue_max)
            return "more than " + std::to_string(options_.queue_max) + " requests are waiting";
        if (call.stream && running(true) >= options_.streams_max)
            return "more than " + std::to_string(options_.streams_max) + " streams are open";
        return "";
    }

    // A handler that runs `act` unless the call is over. It keeps the pool and the call alive meanwhile.
    auto handler(const Call& call, void (Pool::*act)(Call&)) {
        return [weak = weak_from_this(), id = call.id, act](auto&&...) {
            const auto self = weak.lock();
            if (!self || !self->calls_.contains(id)) return;
            const std::shared_ptr<Call> held = self->calls_.at(id);
            ((*self).*act)(*held);
        };
    }

    // A lookup's thread cannot be stopped. No new connection starts before it ends, or each timeout would
    // leave a thread behind while the name server is down.
    void outlast_lookup(std::unique_ptr<Transfer> transfer) {
        const auto resume = [weak = weak_from_this()] {
            const auto self = weak.lock();
            if (!self) return;
            std::erase_if(self->lookups_, [](const auto& lookup) { return !lookup->looking_up; });
            self->pump();
        };
        transfer->abandon([this, resume] { asio::post(loop_, resume); });
        lookups_.push_back(std::move(transfer));
    }

    // Streams begin at once; of the others the oldest that a connection is free for.
    void pump() {
        std::size_t busy = running(false);
        for (const auto& [id, call] : calls_) {
            if (call->transfer || !call->refusal.empty()) continue;
            if (!lookups_.empty() && (call->stream || idle().size() == 0)) continue;
            if (call->stream || busy++ < options_.connections_max) start(*call);
        }
    }

    void start(Call& call) {
        // A watch takes over the connection of its listing. Only a GET can be sent again if that is stale.
        const bool may_reuse = !call.stream || call.request.method == "GET";
        auto connection = may_reuse ? idle().take() : std::make_shared<Transfer::Connection>();
        call.transfer = std::make_unique<Transfer>(
            to_, call.request, call.stream.has_value(), std::move(connection),
            [this, advance = handler(call, &Pool::advance)] { asio::post(loop_, advance); });
        arm(call, std::min(call.deadline, Clock::now() + options_.connect_timeout));
    }

    void arm(Call& call, Clock::time_point at) {
        call.timer.expires_at(at);
        if (at != Clock::time_point::max()) call.timer.async_wait(handler(call, &Pool::on_timer));
    }

    void on_timer(Call& call) {
        // A response that arrived while the loop was busy is not late, nor is a timer that has been moved.
        if (call.transfer) advance(call);
        if (!calls_.contains(call.id) || call.timer.expiry() > Clock::now()) return;
        if (!call.refusal.empty()) return fail(call, call.refusal);
        if (call.open) return fail(call, "stream idle timeout");
        if (call.transfer ? !call.transfer->connected : !lookups_.empty())
            return fail(call, "connection timed out");
        if (Clock::now() >= call.deadline) return fail(call, "request timed out");
        arm(call, call.deadline);
    }

    void advance(Call& call) {
        if (!call.transfer->take_news()) return;
        if (call.stream && call.transfer->streaming && !deliver(call, *call.stream)) return;
        Transfer& transfer = *call.transfer;
        if (!transfer.result) return;
        if (!*transfer.result) return fail(call, transfer.result->error().message);
        if (!call.stream && transfer.connection->socket != CURL_SOCKET_BAD) idle().put(transfer.connection);
        finish(call, std::move(transfer.answer));
    }

    // Returns false when the call is over. Any callback may have cancelled it, which destroys the transfer.
    bool deliver(Call& call, const Stream& stream) {
        const std::string piece = std::exchange(call.transfer->answer.body, {});
        const bool complete = call.transfer->result && call.transfer->result->has_value();
        // A stream may last; only silence ends it, when that was asked for.
        arm(call,
            stream.silence_max.count() == 0 ? Clock::time_point::max() : Clock::now() + stream.silence_max);
        if (!std::exchange(call.open, true) && stream.on_open) stream.on_open();
        const auto on_line = [&](std::string_view line) {
            stream.on_line(line);
            return call.transfer != nullptr;
        };
        if (call.transfer && !call.lines.put(piece, on_line))
            fail(call, "response line exceeds " + std::to_string(options_.line_max) + " bytes");
        if (call.transfer && complete && !call.lines.rest().empty()) on_line(call.lines.rest());
        return call.transfer != nullptr;
    }

    void fail(Call& call, const std::string& what) {
        // The idle connections may be dead too, and so many can be shared that each retry would get another.
        if (options_.shares_connections && call.transfer && call.transfer->connected) idle().clear();
        finish(call,
               failure(call.request.method + " " + to_.base.text() + call.request.target + ": " + what));
    }

    void finish(Call& call, Result<HttpResponse> result) {
        cancel(call.id);
        call.done(std::move(result));
    }

    asio::io_context& loop_;
    Destination to_;
    const HttpClientOptions& options_ = to_.options;
    CallId next_id_ = 1;
    std::map<CallId, std::shared_ptr<Call>> calls_;
    IdleConnections own_idle_;
    std::vector<std::unique_ptr<Transfer>> lookups_;  // of calls that are over
};

ConnectFailure connect_failure(std::string_view message) {
    if (message.ends_with(std::make_error_code(std::errc::connection_refused).message()))
        return ConnectFailure::refused;
    for (const char* cause : {"failed to connect", "failed to resolve host", "connection timed out"}) {
        if (message.find(cause) != std::string_view::npos) return ConnectFailure::unreachable;
    }
    return ConnectFailure::none;
}

std::string failure_cause(const Error& error) { return error.message.substr(error.message.find(": ") + 2); }

Result<HttpClient> HttpClient::create(asio::io_context& loop, HttpClientOptions options) {
    const auto base = parse_url(options.base_url);
    if (!base) return tl::unexpected{base.error()};
    if (base->tls && !options.tls_context) {
        auto made = make_tls_context(options.tls);
        if (!made) return tl::unexpected{made.error()};
        options.tls_context = std::move(*made);
    }
    Proxy proxy = choose_proxy(*base, options.proxy);
    return HttpClient{std::make_shared<Pool>(
        loop, Destination{asio::use_service<CurlLoop>(loop), std::move(options), *base, std::move(proxy)})};
}

HttpClient::HttpClient(std::shared_ptr<Pool> pool) : pool_{std::move(pool)} {}
HttpClient::HttpClient(HttpClient&&) noexcept = default;
HttpClient& HttpClient::operator=(HttpClient&& other) noexcept {
    if (pool_ && pool_ != other.pool_) pool_->shut_down();
    pool_ = std::move(other.pool_);
    return *this;
}
HttpClient::~HttpClient() {
    if (pool_) pool_->shut_down();
}

HttpClient::CallId HttpClient::request(ClientRequest request, Done done) {
    return pool_->submit(std::move(request), std::move(done), std::nullopt);
}

HttpClient::CallId HttpClient::stream(ClientRequest request, Stream stream) {
    Done done = std::move(stream.on_end);
    return pool_->submit(std::move(request), std::move(done), std::move(stream));
}

void HttpClient::cancel(CallId id) { pool_->cancel(id); }

void HttpClient::set_bearer(std::string_view token) {
    pool_->authorization = token.empty() ? std::string{} : "Bearer " + std::string{token};
}

void HttpClient::set_authorization(std::string value) { pool_->authorization = std::move(value); }

std::size_t HttpClient::connections() const { return pool_->connections(); }

}  // namespace dynaplan::net
