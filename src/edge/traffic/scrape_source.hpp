// Traffic without a Prometheus: the metrics pages of the frontends (or routers) themselves, read when the
// planner asks, and compared with what they said a window ago (scrape_history.hpp).
//
// Each process needs its own address: behind a balancer every reading is of another one. The first reading is
// made at the start, so that the first window has a beginning. The loop's thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "core/result.hpp"
#include "net/http/http_client.hpp"
#include "port/clock.hpp"
#include "port/traffic_source.hpp"
#include "traffic/scrape_history.hpp"

namespace dynaplan::traffic {

struct ScrapeOptions {
    ScrapeSettings pages;         // a process is "http://frontend:8000/metrics"; without a path, /metrics
    net::HttpClientOptions http;  // its certificates and headers
    std::chrono::milliseconds request_timeout{1000};
    std::function<double()> random;  // a number in [0, 1)
};

// Fails for an address or certificates that cannot be used. The clock must outlive the source.
Result<std::unique_ptr<port::TrafficSource>> open_scrape(boost::asio::io_context&, const port::Clock&,
                                                         ScrapeOptions);

}  // namespace dynaplan::traffic
