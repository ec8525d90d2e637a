// Scrapes the pages of one replica. If they can be in several places, it finds the one that has an engine's
// series.
//
// It starts at the place that has last worked for a sibling. If that fails while the pod is ready, it tries
// the places one after another, and again after a wait that grows. A place that has shown an engine stays.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "port/scrape_targets.hpp"
#include "traffic/scrape_loop.hpp"

namespace dynaplan::traffic {

// The port and path at which an engine of a workload was last found.
using KnownPlace = std::pair<std::int64_t, std::string>;

class ReplicaScraper {
public:
    // Neither may destroy the scraper.
    struct Callbacks {
        std::function<bool(std::size_t page, ScrapeResult, const std::string& text)> on_page;  // as OnPage
        std::function<void(const port::ScrapeTarget&)> on_moved;  // it has other URLs now
    };

    // `options` and `known` must outlive it.
    ReplicaScraper(boost::asio::io_context&, port::ScrapeTarget, ScrapeLoopOptions& options,
                   KnownPlace& known, Callbacks);
    ReplicaScraper(const ReplicaScraper&) = delete;
    ReplicaScraper& operator=(const ReplicaScraper&) = delete;

    // Fails for a URL that cannot be used.
    Result<void> start();
    [[nodiscard]] const port::ScrapeTarget& target() const { return target_; }
    void set_state(port::PodState state) { target_.state = state; }

private:
    using Clock = std::chrono::steady_clock;
    struct Search {
        ScrapeLoopOptions options;
        boost::asio::steady_timer timer;
        std::size_t place = 0;
        std::unique_ptr<ScrapeLoop> probe{};
        std::vector<std::pair<std::string, std::string>>
            failures{};  // URLs that share a cause, and the cause
    };

    bool take(std::size_t page, ScrapeResult, const std::string& text);
    bool take_failure(ScrapeResult, const std::string& text);
    void confirm();
    void probe();
    void take_probe(ScrapeResult, const std::string& text);
    void end_search(bool found);
    void after_probe(std::function<void()> step);

    boost::asio::io_context& io_;
    port::ScrapeTarget target_;
    ScrapeLoopOptions& options_;
    KnownPlace& known_;
    Callbacks callbacks_;
    std::vector<std::unique_ptr<ScrapeLoop>> loops_;  // one for each page
    std::size_t place_ = 0;
    bool confirmed_ = false;
    std::shared_ptr<Search> search_;
    std::optional<ScrapeResult> searched_after_;  // the failure that began the last search
    std::chrono::seconds search_wait_{1};
    Clock::time_point next_search_{};
    std::string not_found_;  // the outcome of the last search
};

}  // namespace dynaplan::traffic
