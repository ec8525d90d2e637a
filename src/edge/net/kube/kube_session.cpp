#include "net/kube/kube_session.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

#include "net/http/http_status.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::net {

namespace {

using std::chrono::steady_clock;

constexpr std::uint64_t token_bytes_max = 65'536;
constexpr std::chrono::milliseconds poll_interval{10};
constexpr std::chrono::seconds run_interval_min{1};
constexpr Seconds refresh_margin{60.0};

TimePoint unix_time() { return TimePoint{std::chrono::system_clock::now().time_since_epoch()}; }

}  // namespace

KubeSession::KubeSession(boost::asio::io_context& loop, KubeAccess given, HttpClientOptions options,
                         HttpClient client)
    : loop_{loop},
      access_{std::move(given)},
      options_{std::move(options)},
      client_{std::make_shared<HttpClient>(std::move(client))},
      timer_{loop} {}

KubeSession::Id KubeSession::send(Exchange exchange) {
    const Id id = ++last_id_;
    Entry& entry = entries_.emplace(id, Entry{std::move(exchange)}).first->second;
    const TimePoint now = unix_time();
    if (access_.exec && now >= refresh_at_ && !std::exchange(refreshing_, true)) poll_plugin_at(next_run_);
    if (!access_.exec || now < expires_at_) dispatch(id, entry);
    return id;
}

void KubeSession::cancel(Id id) {
    const auto entry = entries_.extract(id);
    if (entry && entry.mapped().client) entry.mapped().client->cancel(entry.mapped().call);
}

// If the token file is unreadable, the request goes without a token and the server's 401 reports it.
std::string KubeSession::token() const {
    if (access_.token_file.empty()) return access_.token;
    std::string text;
    (void)port::read_file(access_.token_file, token_bytes_max, text);
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    return text;
}

void KubeSession::dispatch(Id id, Entry& entry) {
    if (entry.exchange.may_send && !entry.exchange.may_send())
        return refuse(id, entry, 0, "not sent: this planner is not the leader");
    ClientRequest request = std::move(entry.exchange.request);
    if (const std::string bearer = token(); !bearer.empty())
        request.headers.push_back({"Authorization", "Bearer " + bearer});
    HttpClient::Stream handlers = entry.exchange.handlers;
    handlers.on_end = [this, id, generation = generation_](Result<HttpResponse> answer) {
        if (answer && answer->status == http_status::unauthorized && generation == generation_)
            expires_at_ = refresh_at_ = {};
        if (const auto ended = entries_.extract(id))
            ended.mapped().exchange.handlers.on_end(std::move(answer));
    };
    entry.waiting = false;
    entry.client = client_;
    if (handlers.on_line) {
        entry.call = client_->stream(std::move(request), std::move(handlers));
    } else {
        entry.call = client_->request(std::move(request), std::move(handlers.on_end));
    }
}

void KubeSession::refuse(Id id, Entry& entry, unsigned status, std::string why) {
    entry.waiting = false;
    boost::asio::post(loop_, [weak = weak_from_this(), id, status, why = std::move(why)] {
        const auto self = weak.lock();
        if (!self) return;
        if (const auto ended = self->entries_.extract(id)) ended.mapped().exchange.on_unsent(status, why);
    });
}

void KubeSession::poll_plugin_at(steady_clock::time_point at) {
    timer_.expires_at(at);
    timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
        if (const auto self = weak.lock(); self && !error) self->poll_plugin();
    });
}

void KubeSession::poll_plugin() {
    if (!process_) {
        process_ = std::make_unique<ExecProcess>(*access_.exec);
        next_run_ = steady_clock::now() + run_interval_min;
    }
    auto result = process_->poll();
    if (!result) return poll_plugin_at(steady_clock::now() + poll_interval);
    process_.reset();
    refreshing_ = false;
    const Result<void> adopted = adopt(std::move(*result));
    for (auto& [id, entry] : entries_) {
        if (!entry.waiting) continue;
        if (adopted) {
            dispatch(id, entry);
        } else {
            refuse(
                id, entry, http_status::unauthorized,
                "credential plugin '" + access_.exec->command + "': " + adopted.error().message +
                    "; make it work without a terminal, or give the kubeconfig's user a token or tokenFile");
        }
    }
}

Result<void> KubeSession::adopt(Result<ExecCredential> credential) {
    if (!credential) return tl::unexpected{credential.error()};
    if (credential->client_certificate != options_.tls.client_certificate) {
        HttpClientOptions options = options_;
        options.tls.client_certificate = credential->client_certificate;
        options.tls.client_key = credential->client_key;
        auto client = HttpClient::create(loop_, options);
        if (!client) return tl::unexpected{client.error()};
        client_ = std::make_shared<HttpClient>(std::move(*client));
        options_ = std::move(options);
    }
    ++generation_;
    access_.token = std::move(credential->token);
    expires_at_ = credential->expires_at.value_or(TimePoint::max());
    // A plugin may return its cached credential until that expires, so the margin shrinks with the time left.
    refresh_at_ = expires_at_ - std::clamp((expires_at_ - unix_time()) / 2, Seconds{0.0}, refresh_margin);
    return {};
}

}  // namespace dynaplan::net
