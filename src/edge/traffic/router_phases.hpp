// Dynamo's prefill and decode routers share their metrics. They count a disaggregated request twice, once
// with one output token. The `phase` label of the input histogram tells how often that happened.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/traffic.hpp"
#include "wire/metrics/metric_labels.hpp"

namespace dynaplan::traffic {

class RouterPhases {
public:
    // `count` is the increase of one series of the input histogram.
    void add(const wire::MetricLabels& labels, double count) {
        if (!(count > 0.0)) return;
        const std::string_view phase = wire::label(labels, "phase");
        if (phase == "prefill") prefill_ += count;
        if (phase == "decode") decode_ += count;
        unlabelled_ = unlabelled_ || phase.empty();
    }

    [[nodiscard]] double requests(double counted) const { return std::max(counted - twice(), counted / 2.0); }

    // `outputs` is the number of observations behind `mean`. Empty if only prefills have finished.
    [[nodiscard]] std::optional<double> osl(std::optional<double> mean, std::optional<double> outputs) const {
        if (!mean || twice() == 0.0) return mean;
        if (!outputs || *outputs - twice() < 0.5) return std::nullopt;
        return std::max((*mean * *outputs - twice()) / (*outputs - twice()), 1.0);
    }

    void warn_if_unlabelled(std::vector<std::string>& remarks) const {
        if (!unlabelled_) return;
        remarks.emplace_back(
            "the router's metrics have no phase label, so a disaggregated request may count twice; set "
            "throughput_metrics_source to frontend");
    }

private:
    [[nodiscard]] double twice() const { return std::min(prefill_, decode_); }

    double prefill_ = 0.0;
    double decode_ = 0.0;
    bool unlabelled_ = false;
};

}  // namespace dynaplan::traffic
