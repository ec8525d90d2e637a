// The `latency` and `unserved` events that `serve` makes of a frontend's page.
#pragma once

#include <cstdint>
#include <utility>

#include "core/evidence.hpp"
#include "core/role.hpp"
#include "core/units.hpp"
#include "sim/histogram.hpp"

namespace dynaplan::sim {

class FrontendMetrics {
public:
    static constexpr Seconds interval{1.0};  // between two scrapes

    void accepted() { ++pending_; }
    void rejected() { ++rejected_; }
    void failed_before_first_token() { --pending_; }
    void first_token(Millis ttft) {
        --pending_;
        observe(ttft_, ttft);
    }
    void next_tokens(double count, Millis itl) { observe(itl_, itl, count); }

    // These two end the window.
    LatencyObserved scrape_latency() {
        return {interval, std::exchange(ttft_, ttft_buckets()), std::exchange(itl_, itl_buckets()),
                static_cast<double>(pending_)};
    }
    UnservedObserved scrape_unserved(const PerRole<std::optional<double>>& waiting) {
        return {interval, waiting, static_cast<double>(std::exchange(rejected_, 0))};
    }

private:
    // Dynamo's defaults.
    static LatencyHistogram ttft_buckets() {
        return empty_histogram({2.2, 4.7, 10.0, 22.0, 47.0, 100.0, 220.0, 470.0, 1e3, 2.2e3, 4.7e3, 10e3,
                                22e3, 48e3, 100e3, 220e3, 480e3});
    }
    static LatencyHistogram itl_buckets() {
        return empty_histogram({1.9, 3.5, 6.7, 13.0, 24.0, 45.0, 84.0, 160.0, 300.0, 560.0, 1.1e3, 2e3});
    }

    LatencyHistogram ttft_ = ttft_buckets();
    LatencyHistogram itl_ = itl_buckets();
    std::int64_t pending_ = 0;  // requests without a first token
    std::int64_t rejected_ = 0;
};

}  // namespace dynaplan::sim
