#include "traffic/scrape_loop.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace dynaplan::traffic {

namespace {

ScrapeResult classify_failure(const std::string& cause) {
    switch (net::connect_failure(cause)) {
        case net::ConnectFailure::refused: return ScrapeResult::refused;
        case net::ConnectFailure::unreachable: return ScrapeResult::unreachable;
        case net::ConnectFailure::none: break;
    }
    return cause == "request timed out" ? ScrapeResult::timeout : ScrapeResult::failed;
}

std::string describe_status(unsigned status) {
    std::string text = "HTTP status " + std::to_string(status);
    if (status == 401 || status == 403) text += "; check scrape.token_file";
    if (status == 404 || status == 501)
        text +=
            "; check the path (/v1/metrics for NIM), and start SGLang with --enable-metrics or llama.cpp "
            "with --metrics";
    if (status == 400) text += "; llama.cpp in router mode needs /metrics?model=NAME";
    if (status / 100 == 3) text += "; the redirect loops or leads to another server, so list the final URL";
    return text;
}

}  // namespace

std::string_view result_name(ScrapeResult result) {
    constexpr std::array names{"ok",     "refused", "unreachable", "unavailable", "timeout",
                               "failed", "invalid", "reset",       "stalled"};
    return names.at(static_cast<std::size_t>(result));
}

Result<net::Url> page_url(const std::string& text) {
    const std::string base = text.substr(0, text.find('?'));
    auto url = net::parse_url(base);
    if (url)
        url->path += (url->path.empty()     ? "/metrics"
                      : base.ends_with('/') ? "/"
                                            : "") +
                     text.substr(base.size());
    return url;
}

Result<net::HttpClient> page_client(boost::asio::io_context& io, const net::Url& page,
                                    net::HttpClientOptions& shared) {
    if (page.tls && !shared.tls_context) {
        const auto context = net::make_tls_context(shared.tls);
        if (!context) return tl::unexpected{context.error()};
        shared.tls_context = *context;
    }
    if (!shared.page_owner) shared.page_owner = std::make_shared<net::PageOwner>();
    net::HttpClientOptions http = shared;
    http.base_url = net::Url{page.tls, page.at, ""}.text();
    http.headers.push_back({"Accept", "text/plain;version=0.0.4"});
    http.proxy = "";  // a proxy would also hide whether a server is down or slow
    return net::HttpClient::create(io, std::move(http));
}

Result<std::unique_ptr<ScrapeLoop>> ScrapeLoop::open(boost::asio::io_context& io, const std::string& url,
                                                     ScrapeLoopOptions& options, OnPage on_page) {
    auto parsed = page_url(url);
    if (!parsed) return tl::unexpected{parsed.error()};
    options.http.connect_timeout = options.timeout;
    options.http.request_timeout = longest_page_wait;
    options.http.response_max = max_engine_page_bytes;
    auto client = page_client(io, *parsed, options.http);
    if (!client) return tl::unexpected{client.error()};
    return std::make_unique<ScrapeLoop>(io, std::move(*parsed), std::move(*client), options,
                                        std::move(on_page));
}

ScrapeLoop::ScrapeLoop(boost::asio::io_context& io, net::Url url, net::HttpClient client,
                       const ScrapeLoopOptions& options, OnPage on_page)
    : io_{io},
      url_{std::move(url)},
      path_{url_.path},
      client_{std::move(client)},
      options_{options},
      on_page_{std::move(on_page)},
      due_{std::chrono::steady_clock::now() +
           std::chrono::floor<std::chrono::microseconds>(options.interval * options.random())},
      patience_{options.timeout},
      timer_{io} {
    wait_until(due_, &ScrapeLoop::poll);
}

void ScrapeLoop::wait_until(Clock::time_point at, void (ScrapeLoop::*then)()) {
    wait_ = std::make_shared<int>();
    timer_.expires_at(at);
    timer_.async_wait([this, then, wait = std::weak_ptr{wait_}](const boost::system::error_code& error) {
        if (!error && !wait.expired()) (this->*then)();
    });
}

void ScrapeLoop::fetch(int redirects) {
    // A failure to connect is reported first, because it says more.
    constexpr std::chrono::milliseconds connect_lead{50};
    if (options_.token) client_.set_bearer(options_.token());
    const Clock::time_point now = Clock::now();
    const auto done = [this, now, redirects](const Result<net::HttpResponse>& answer) {
        take(answer, now, redirects);
    };
    current_ = {client_.request({.target = path_}, done), now};
    wait_until(now + patience_ + connect_lead, &ScrapeLoop::time_out);
}

void ScrapeLoop::time_out() {
    const std::optional<Request> request = std::exchange(current_, std::nullopt);
    if (late_ && request) client_.cancel(request->call);
    if (!late_) late_ = request;
    finish(ScrapeResult::timeout, "request timed out");
}

void ScrapeLoop::take(const Result<net::HttpResponse>& answer, Clock::time_point sent_at, int redirects) {
    if (!answer && late_ && late_->sent_at == sent_at) return late_.reset();  // it has been reported
    for (std::optional<Request>* request : {&current_, &late_}) {
        if (const auto open = std::exchange(*request, std::nullopt)) client_.cancel(open->call);
    }
    patience_ = std::max<Clock::duration>(options_.timeout,
                                          answer ? 2 * (Clock::now() - sent_at) : Clock::duration{});
    if (!answer) {
        const std::string cause = net::failure_cause(answer.error());
        const std::string host = url_.at.authority() + ": ";
        return fail(classify_failure(cause), cause.substr(cause.starts_with(host) ? host.size() : 0));
    }
    const unsigned status = answer->status;
    if (status == 400) return fail(ScrapeResult::failed, describe_status(status));
    needs_tls_ = false;
    if (status == 200) return finish(ScrapeResult::ok, answer->body);
    constexpr int max_redirects = 3;
    const std::string* location = net::find_header(answer->headers, "Location");
    if (status / 100 == 3 && location != nullptr && redirects < max_redirects && follow(*location))
        return fetch(redirects + 1);
    finish(status == 502 || status == 503 ? ScrapeResult::unavailable : ScrapeResult::failed,
           describe_status(status));
}

// A server that expects TLS closes the connection or answers 400. One request, without the token, tells
// whether that is the cause.
void ScrapeLoop::fail(ScrapeResult result, const std::string& cause) {
    if (result != ScrapeResult::failed || url_.tls) return finish(result, cause);
    if (needs_tls_)
        return finish(
            result, *needs_tls_ ? "the port serves only HTTPS, so list an https:// URL, or serve the metrics "
                                  "over HTTP on another port"
                                : cause);
    constexpr std::chrono::milliseconds longest_check{2000};
    net::HttpClientOptions http{net::Url{true, url_.at, ""}.text()};
    http.tls.insecure = true;                                     // nothing of the answer is used
    static const auto context = net::make_tls_context(http.tls);  // making one reads the system's authorities
    http.tls_context = context.value_or(nullptr);
    http.proxy = "";
    http.connect_timeout = http.request_timeout = longest_check;
    auto client = net::HttpClient::create(io_, std::move(http));
    if (!client) return finish(result, cause);
    wait_.reset();
    tls_check_ = std::move(*client);
    tls_check_->request({.method = "HEAD", .target = path_},
                        [this, cause](const Result<net::HttpResponse>& answer) {
                            needs_tls_ = answer.has_value();
                            fail(ScrapeResult::failed, cause);
                        });
}

// Only within the server, so that the token goes nowhere else. A query usually means a login page.
bool ScrapeLoop::follow(std::string_view location) {
    if (location.starts_with("//")) return false;
    const std::string origin = location.starts_with('/') ? net::Url{url_.tls, url_.at, ""}.text() : "";
    const auto to = net::parse_url(origin + std::string{location});
    if (!to || to->at != url_.at || to->tls != url_.tls || to->path.empty()) return false;
    path_ = to->path + (location.ends_with('/') ? "/" : "");
    return true;
}

void ScrapeLoop::finish(ScrapeResult result, const std::string& text) {
    const bool usable = on_page_(result, text);
    if (!usable) path_ = url_.path;
    // Skipping missed turns keeps the targets spread over the interval.
    due_ += options_.interval * ((std::chrono::steady_clock::now() - due_) / options_.interval + 1);
    wait_until(due_, &ScrapeLoop::poll);
}

}  // namespace dynaplan::traffic
