// Delivers the pages of the frontends to a FrontendMeter, by direct scrapes or through Prometheus.
// Runs on the loop's thread. Events come from the loop, never from within a call.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "port/clock.hpp"
#include "traffic/frontend_meter.hpp"
#include "traffic/prometheus_source.hpp"
#include "traffic/scrape_loop.hpp"

namespace dynaplan::traffic {

class FrontendSource {
public:
    FrontendSource(FrontendSettings settings, port::EventSink& sink) : meter_{std::move(settings), sink} {}
    virtual ~FrontendSource() = default;
    FrontendSource(const FrontendSource&) = delete;
    FrontendSource& operator=(const FrontendSource&) = delete;

    // Empty while discovery has found no frontend.
    [[nodiscard]] virtual std::string description() const = 0;
    [[nodiscard]] FrontendStatus status() const { return meter_.status(); }

protected:
    FrontendMeter& meter() { return meter_; }

private:
    FrontendMeter meter_;
};

struct FrontendTargets {
    std::vector<std::string> urls{};
    // Asked once per interval for addresses that may be frontends. One is accepted when its page shows our
    // model, and dropped when it is no longer listed and fails.
    std::function<std::vector<std::string>()> candidates{};
};

// Both fail for an address or certificates that cannot be used. The clock and the sink must outlive them.
Result<std::unique_ptr<FrontendSource>> scrape_frontends(boost::asio::io_context&, const port::Clock&,
                                                         FrontendTargets, ScrapeLoopOptions, FrontendSettings,
                                                         port::EventSink&);
Result<std::unique_ptr<FrontendSource>> query_frontends(boost::asio::io_context&, PrometheusOptions,
                                                        std::chrono::milliseconds interval, FrontendSettings,
                                                        port::EventSink&);

}  // namespace dynaplan::traffic
