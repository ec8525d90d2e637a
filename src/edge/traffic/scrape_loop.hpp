// Fetches one metrics page at a fixed interval over a keep-alive connection, one request at a time.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "net/http/url.hpp"
#include "traffic/fetch_round.hpp"

namespace dynaplan::traffic {

inline constexpr std::size_t max_engine_page_bytes = std::size_t{8} << 20U;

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

struct ScrapeLoopOptions {
    std::chrono::milliseconds interval{1000};
    std::chrono::milliseconds timeout{2000};
    std::string tls_ca{};
    std::shared_ptr<net::TlsContext> tls{};  // created for the first https target
    std::string token{};
    std::function<double()> random{};  // in [0, 1)
    net::Headers headers{};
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
    void schedule();
    void fetch(int redirects);
    void take(const Fetched&, int redirects);
    [[nodiscard]] bool follow(std::string_view location);
    void finish(ScrapeResult, const std::string& text);

    boost::asio::io_context& io_;
    net::Url url_;
    std::string path_;  // after redirects
    net::HttpClient client_;
    const ScrapeLoopOptions& options_;
    OnPage on_page_;
    std::chrono::steady_clock::time_point due_;
    boost::asio::steady_timer timer_;
    std::unique_ptr<FetchRound> round_;
    std::shared_ptr<int> alive_ = std::make_shared<int>();
};

}  // namespace dynaplan::traffic
