// One latency of a history: its target, and how many requests missed it in each window.
#pragma once

#include <optional>
#include <vector>

#include "engines/engine_history.hpp"
#include "plan/pipeline/measure/histogram.hpp"

namespace dynaplan::estimate {

class Latency {
public:
    struct Window {
        double requests = 0.0;  // 0 if their latencies are unknown
        double mean_ms = 0.0;
        double late = 0.0;           // their likely share
        bool is_overloaded = false;  // or it works off the queue of the window before
        bool is_calm = false;        // the replicas stayed, and the rate hardly changed
    };

    // `role` measures it. Without a target, it is the lowest bound of a bucket that all but `late_share` of
    // the requests usually meet.
    Latency(const engines::EngineHistory&, const std::vector<engines::LatencyWindow>&, Role role,
            std::optional<double> target_s, double late_share);

    // Empty if there is no histogram, and none was given.
    [[nodiscard]] std::optional<double> target_s() const { return target_s_; }
    [[nodiscard]] bool is_known() const { return requests_ > 0.0; }
    // The histograms count tokens, so the spread between requests is assumed.
    [[nodiscard]] bool is_per_token() const { return is_per_token_; }
    [[nodiscard]] double requests() const { return requests_; }
    [[nodiscard]] const std::vector<Window>& windows() const { return windows_; }
    // The median of the windows' means.
    [[nodiscard]] std::optional<double> usual_mean_s() const;
    // Shares of all requests. They differ if the target lies inside a bucket.
    [[nodiscard]] const plan::pipeline::Bounded& late() const { return late_; }
    // The share that is late at this mean, if the latencies spread around it as they did in calm windows.
    [[nodiscard]] double late_at_mean(double mean_ms) const { return share_above(calm_tail_, mean_ms); }

private:
    // The logarithm of a multiple of the mean, rising, and the share of the requests above that multiple.
    using Tail = std::vector<std::pair<double, double>>;

    [[nodiscard]] Tail tail_of(const std::vector<LatencyHistogram>&, bool only_calm) const;
    [[nodiscard]] double share_above(const Tail&, double mean_ms) const;
    void count_late(const std::vector<LatencyHistogram>&);

    std::optional<double> target_s_;
    std::vector<Window> windows_;
    double requests_ = 0.0;
    bool is_per_token_ = false;
    plan::pipeline::Bounded late_;
    Tail calm_tail_;
};

}  // namespace dynaplan::estimate
