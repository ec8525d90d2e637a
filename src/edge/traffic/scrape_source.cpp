#include "traffic/scrape_source.hpp"

#include <utility>

#include "net/http/http_client.hpp"
#include "net/http/http_status.hpp"
#include "net/http/url.hpp"
#include "traffic/fetch_round.hpp"
#include "traffic/scrape_history.hpp"

namespace dynaplan::traffic {

namespace {

constexpr std::size_t page_bytes_max = std::size_t{32} << 20U;
constexpr std::chrono::milliseconds first_reading_time{10'000};

struct Page {
    net::HttpClient client;
    std::string path;
};

class Scrape final : public port::TrafficSource {
public:
    Scrape(boost::asio::io_context& io, const port::Clock& clock, ScrapeOptions options,
           std::vector<Page> pages)
        : io_{io},
          clock_{clock},
          options_{std::move(options)},
          wanted_{wanted_metrics(options_.of)},
          history_{{options_.of, options_.urls, options_.series, options_.patience, options_.disaggregated}},
          pages_{std::move(pages)} {
        FetchTimes times;
        times.each = times.together = first_reading_time;
        read_pages(times, [] {});
    }

    void ask(const port::TrafficQuestion& question, Done done) override {
        FetchTimes times;
        times.each = options_.request_timeout;
        times.together = std::chrono::floor<std::chrono::milliseconds>(question.within);
        const TimePoint since = clock_.now();
        read_pages(times, [this, window = question.window, since, done = std::move(done)] {
            const port::TrafficAnswer answer = history_.read(clock_.now(), window);
            counts_.never_matched = history_.never_matched();
            counts_.answered_after(clock_.now() - since);
            done(answer);  // may ask again, or end this source
        });
    }

    [[nodiscard]] std::string description() const override {
        std::string out = "metrics of the " + std::string{to_string(options_.of)} + " at";
        for (const std::string& url : options_.urls) out += " " + url;
        return out;
    }
    [[nodiscard]] const port::TrafficCounts& counts() const override { return counts_; }

private:
    void read_pages(const FetchTimes& times, std::function<void()> then) {
        std::vector<FetchRound::Wanted> requests;
        for (Page& page : pages_) {
            FetchRound::Wanted& wanted = requests.emplace_back();
            wanted.from = &page.client;
            wanted.request.target = page.path;
            wanted.request.headers = {{"Accept", "text/plain;version=0.0.4"}};
        }
        round_ = std::make_unique<FetchRound>(
            io_, std::move(requests), times,
            FetchRound::Callbacks{
                options_.random, {}, [this, then = std::move(then)](std::vector<Fetched> fetched) {
                    const TimePoint now = clock_.now();
                    for (std::size_t i = 0; i < fetched.size(); ++i)
                        history_.add(i, now, page_of(fetched[i]));
                    round_.reset();
                    then();
                }});
    }

    Result<wire::MetricsPage> page_of(const Fetched& fetched) {
        if (fetched.outcome != Fetched::Outcome::answered) {
            counts_.request(fetched.outcome == Fetched::Outcome::late ? "late" : "unreachable");
            return failure(fetched.trouble);
        }
        if (fetched.answer.status != net::http_status::ok) {
            counts_.request("refused");
            return failure("HTTP status " + std::to_string(fetched.answer.status));
        }
        auto page = wire::parse_metrics_text(fetched.answer.body, wanted_);
        counts_.request(page ? "answered" : "unreadable");
        return page;
    }

    boost::asio::io_context& io_;
    const port::Clock& clock_;
    ScrapeOptions options_;
    wire::WantedMetrics wanted_;
    ScrapeHistory history_;
    std::vector<Page> pages_;
    port::TrafficCounts counts_;
    std::unique_ptr<FetchRound> round_;
};

}  // namespace

Result<std::unique_ptr<port::TrafficSource>> open_scrape(boost::asio::io_context& io,
                                                         const port::Clock& clock, ScrapeOptions options) {
    std::vector<Page> pages;
    for (const std::string& text : options.urls) {
        auto url = net::parse_url(text);
        if (!url) return tl::unexpected{url.error()};
        const std::string path = url->path.empty() ? "/metrics" : std::exchange(url->path, "");
        net::HttpClientOptions http;
        http.base_url = url->text();
        http.tls = options.tls;
        http.headers = options.headers;
        http.response_max = page_bytes_max;
        auto client = net::HttpClient::create(io, std::move(http));
        if (!client) return tl::unexpected{client.error()};
        pages.push_back({std::move(*client), path});
    }
    return std::unique_ptr<port::TrafficSource>{
        std::make_unique<Scrape>(io, clock, std::move(options), std::move(pages))};
}

}  // namespace dynaplan::traffic
