// Fetches one metrics page at a fixed interval over a keep-alive connection.
//
// A busy engine answers late. So a request that times out is reported as such, and stays open beside the
// next ones. The first answer to either counts.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/steady_timer.hpp>

#include "net/http/http_client.hpp"

namespace dynaplan::traffic {

inline constexpr std::size_t max_engine_page_bytes = std::size_t{8} << 20U;
// Clients have given up on an engine that takes longer.
inline constexpr std::chrono::seconds longest_page_wait{300};

enum class ScrapeResult : std::uint8_t {
    ok,
    refused,      // nothing listens on the port
    unreachable,  // no connection for another reason
    unavailable,  // HTTP 502 or 503: the engine is loading, or a proxy has no backend
    timeout,
    failed,   // another status, a broken connection or an oversized page
    invalid,  // not a usable engine page
    reset,    // counters decreased
    stalled,  // pages arrive, but do not show the load
};
std::string_view result_name(ScrapeResult);

// The path of the result is the whole request target: /metrics by default, and with the query, if any.
Result<net::Url> page_url(const std::string& text);
// A client for the server of a page. It never uses a proxy. `shared` keeps the certificates once they are
// loaded, and the owner of the pages' memory.
Result<net::HttpClient> page_client(boost::asio::io_context&, const net::Url& page,
                                    net::HttpClientOptions& shared);

struct ScrapeLoopOptions {
    std::chrono::milliseconds interval{1000};
    std::chrono::milliseconds timeout{2000};
    net::HttpClientOptions http{};         // its certificates and headers
    std::function<std::string()> token{};  // asked for each request
    std::function<double()> random{};      // in [0, 1)
};

class ScrapeLoop {
public:
    // `text` is the page, or the error. Returns whether the page was usable. Must not destroy the ScrapeLoop.
    using OnPage = std::function<bool(ScrapeResult, const std::string& text)>;

    // Starts at a random point of the interval. All loops share `options`, which must outlive them.
    static Result<std::unique_ptr<ScrapeLoop>> open(boost::asio::io_context&, const std::string& url,
                                                    ScrapeLoopOptions& options, OnPage);
    ScrapeLoop(boost::asio::io_context&, net::Url, net::HttpClient, const ScrapeLoopOptions&, OnPage);

private:
    using Clock = std::chrono::steady_clock;
    struct Request {
        net::HttpClient::CallId call = 0;
        Clock::time_point sent_at;
    };

    void wait_until(Clock::time_point, void (ScrapeLoop::*then)());
    void poll() { fetch(0); }
    void fetch(int redirects);
    void time_out();
    void take(const Result<net::HttpResponse>&, Clock::time_point sent_at, int redirects);
    [[nodiscard]] bool follow(std::string_view location);
    void fail(ScrapeResult, const std::string& cause);
    void finish(ScrapeResult, const std::string& text);

    boost::asio::io_context& io_;
    net::Url url_;
    std::string path_;  // after redirects
    net::HttpClient client_;
    const ScrapeLoopOptions& options_;
    OnPage on_page_;
    Clock::time_point due_;
    Clock::duration patience_;  // the timeout, or more while the pages are slow
    std::optional<Request> current_;
    std::optional<Request> late_;    // the oldest request that has timed out
    std::optional<bool> needs_tls_;  // empty until a page or a check has shown it
    std::optional<net::HttpClient> tls_check_;
    boost::asio::steady_timer timer_;
    std::shared_ptr<int> wait_;  // of the timer's present wait
};

}  // namespace dynaplan::traffic
