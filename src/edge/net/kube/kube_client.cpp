#include "net/kube/kube_client.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <nlohmann/json.hpp>

#include "core/printable.hpp"
#include "net/http/http_status.hpp"
#include "net/kube/kube_session.hpp"

namespace dynaplan::net {

namespace {

using std::chrono::milliseconds;

constexpr std::size_t answer_bytes_max = std::size_t{64} << 20U;
// Longer than that nobody is made to wait by a header.
constexpr milliseconds retry_after_max{10'000};

// The server's own words: the message of its Status object, else the beginning of the body on one line.
std::string words_of(std::string_view body) {
    constexpr std::size_t shown_max = 400;
    const auto status = nlohmann::json::parse(body, nullptr, false);
    std::string text;
    if (status.is_object() && status.contains("message") && status.at("message").is_string()) {
        text = status.at("message").get<std::string>();
    } else {
        text = std::string{body.substr(0, 2 * shown_max)};
    }
    return printable_prose(text, shown_max);
}

// "nvidia.com" of "/apis/nvidia.com/v1beta1/..."; empty for the core group.
std::string group_of(std::string_view path) {
    constexpr std::string_view named = "/apis/";
    if (!path.starts_with(named)) return {};
    path.remove_prefix(named.size());
    return std::string{path.substr(0, path.find('/'))};
}

std::string place_of(const wire::KubeCall& call) { return call.method + ' ' + call.path; }

}  // namespace

std::string refusal_text(const wire::KubeCall& call, unsigned status, std::string_view body) {
    const std::string words = words_of(body);
    std::string text = place_of(call) + ": " + std::to_string(status) + ": " + words;
    if (status == http_status::unauthorized) {
        text += ": the API server rejected the token or certificate";
    } else if (status == http_status::forbidden && !wire::is_admission_failure(words)) {
        text += ": the role of the service account must allow the verb '" + call.verb +
                "' on the resource '" + call.resource + "' of the API group '" + group_of(call.path) + "'";
    }
    return text;
}

class KubeClient::Impl : public std::enable_shared_from_this<Impl> {
public:
    Impl(boost::asio::io_context& loop, KubeClientOptions options, std::shared_ptr<KubeSession> session)
        : loop_{loop}, options_{std::move(options)}, session_{std::move(session)} {}

    struct Call {
        Call(boost::asio::io_context& loop, wire::KubeCall c, Done d, Backoff b)
            : call{std::move(c)}, done{std::move(d)}, backoff{std::move(b)}, timer{loop} {}
        wire::KubeCall call;
        Done done;
        Backoff backoff;
        boost::asio::steady_timer timer;
        bool unauthorized_before = false;
    };

    void begin(wire::KubeCall call, Done done) {
        attempt(std::make_shared<Call>(loop_, std::move(call), std::move(done),
                                       Backoff{options_.backoff, options_.random}));
    }

    StreamId stream(const wire::KubeCall& call, Lines lines) {
        KubeSession::Exchange exchange = exchange_of(call);
        exchange.on_unsent = [on_end = lines.on_end](unsigned status, const std::string& why) {
            on_end(tl::unexpected{KubeFailure{status, why}});
        };
        HttpClient::Stream& stream = exchange.handlers;
        stream.on_open = std::move(lines.on_open);
        stream.on_line = std::move(lines.on_line);
        stream.silence_max = lines.silence_max;
        stream.on_end = [weak = weak_from_this(), call,
                         on_end = std::move(lines.on_end)](const Result<HttpResponse>& answer) {
            const auto self = weak.lock();
            if (!self) return;
            self->count(answer);
            if (!answer) return on_end(tl::unexpected{KubeFailure{0, answer.error().message}});
            if (answer->status / 100 == 2) return on_end({});
            on_end(tl::unexpected{
                KubeFailure{answer->status, refusal_text(call, answer->status, answer->content())}});
        };
        return session_->send(std::move(exchange));
    }
    void cancel(StreamId id) { session_->cancel(id); }
    [[nodiscard]] const KubeAccess& access() const { return session_->access(); }

    KubeCounts counts;

private:
    [[nodiscard]] KubeSession::Exchange exchange_of(const wire::KubeCall& call) const {
        KubeSession::Exchange exchange;
        ClientRequest& request = exchange.request;
        request.method = call.method;
        request.target = call.path;
        request.body = call.body;
        if (!call.content_type.empty()) request.content_type = call.content_type;
        request.headers.push_back({"Accept", "application/json"});
        if (call.method != "GET") exchange.may_send = options_.may_write;
        request.repeatable =
            !exchange.may_send;  // a guarded write is repeated by attempt(), which asks again
        return exchange;
    }

    void count(const Result<HttpResponse>& answer) {
        ++(!answer ? counts.unanswered : answer->status / 100 == 2 ? counts.answered : counts.refused);
    }

    void attempt(const std::shared_ptr<Call>& call) {
        KubeSession::Exchange exchange = exchange_of(call->call);
        exchange.handlers.on_end = [weak = weak_from_this(), call](Result<HttpResponse> answer) {
            if (const auto self = weak.lock()) self->answered(call, std::move(answer));
        };
        exchange.on_unsent = [call](unsigned status, const std::string& why) {
            call->done(tl::unexpected{KubeFailure{status, place_of(call->call) + ": " + why}});
        };
        session_->send(std::move(exchange));
    }

    void answered(const std::shared_ptr<Call>& call, Result<HttpResponse> answer) {
        count(answer);
        if (answer && answer->status / 100 == 2) return call->done(std::string{answer->content()});
        const unsigned status = answer ? answer->status : 0;
        std::string text =
            answer ? refusal_text(call->call, status, answer->content()) : answer.error().message;
        // A webhook that is down may take its whole timeout at each attempt, while other writes wait.
        if (!wire::is_admission_failure(text) && may_repeat(*call, answer)) {
            if (auto delay = call->backoff.next()) {
                if (answer) delay = std::max(*delay, asked_to_wait(*answer));
                ++counts.repeated;
                if (options_.on_retry) options_.on_retry(text);
                call->timer.expires_after(*delay);
                call->timer.async_wait(
                    [weak = weak_from_this(), call](const boost::system::error_code& error) {
                        const auto self = weak.lock();
                        if (self && !error) self->attempt(call);
                    });
                return;
            }
        }
        call->done(tl::unexpected{KubeFailure{status, std::move(text)}});
    }

    static bool may_repeat(Call& call, const Result<HttpResponse>& answer) {
        if (answer && answer->status == http_status::not_implemented) return false;
        if (!answer || answer->status == http_status::too_many_requests || answer->status / 100 == 5)
            return true;
        return answer->status == http_status::unauthorized && !std::exchange(call.unauthorized_before, true);
    }
    static milliseconds asked_to_wait(const HttpResponse& answer) {
        const std::string* text = find_header(answer.headers, "Retry-After");
        std::int64_t seconds = 0;
        if (text != nullptr) std::from_chars(text->data(), text->data() + text->size(), seconds);
        return std::clamp(milliseconds{std::clamp<std::int64_t>(seconds, 0, 3600) * 1000}, milliseconds{0},
                          retry_after_max);
    }

    boost::asio::io_context& loop_;
    KubeClientOptions options_;
    std::shared_ptr<KubeSession> session_;
};

Result<KubeClient> KubeClient::create(boost::asio::io_context& loop, KubeAccess access,
                                      KubeClientOptions options) {
    HttpClientOptions http;
    http.base_url = access.server;
    http.tls = access.tls;
    if (!access.proxy_url.empty()) http.proxy = access.proxy_url;
    http.request_timeout = options.request_timeout;
    http.connect_timeout = std::min(http.connect_timeout, options.request_timeout);
    http.response_max = answer_bytes_max;
    http.shares_connections = true;  // each model has several clients
    auto client = HttpClient::create(loop, http);
    if (!client) return tl::unexpected{client.error()};
    auto session =
        std::make_shared<KubeSession>(loop, std::move(access), std::move(http), std::move(*client));
    return KubeClient{std::make_shared<Impl>(loop, std::move(options), std::move(session))};
}

KubeClient::KubeClient(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}
KubeClient::KubeClient(KubeClient&&) noexcept = default;
KubeClient& KubeClient::operator=(KubeClient&&) noexcept = default;
KubeClient::~KubeClient() = default;

void KubeClient::call(wire::KubeCall call, Done done) { impl_->begin(std::move(call), std::move(done)); }
KubeClient::StreamId KubeClient::stream(const wire::KubeCall& call, Lines lines) {
    return impl_->stream(call, std::move(lines));
}
void KubeClient::cancel(StreamId id) { impl_->cancel(id); }
const std::string& KubeClient::server() const { return impl_->access().server; }
const KubeCounts& KubeClient::counts() const { return impl_->counts; }

}  // namespace dynaplan::net
