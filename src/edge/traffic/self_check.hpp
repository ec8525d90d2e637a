// A selector that matches nothing looks like a fleet without traffic. This says which one it is: at once in
// the reason of an unknown reading, and after some windows without any match by the name of its configuration
// field (case A04). Once something has matched it is content for good.
//
// Text only.
#pragma once

#include <string>
#include <vector>

#include "traffic/metric_names.hpp"
#include "traffic/series_selector.hpp"
#include "wire/metrics/metric_labels.hpp"

namespace dynaplan::traffic {

class SelfCheck {
public:
    SelfCheck(SeriesSelector selector, MetricsOf of, std::int64_t windows)
        : selector_{std::move(selector)}, of_{of}, windows_{windows} {}

    // A window in which series were ours.
    void matched();
    // A window in which none was. `there`: the labels of all series of the metric, ours or not. Says in one
    // line what does not match, and what there is instead.
    std::string missed(const std::vector<wire::MetricLabels>& there);

    [[nodiscard]] bool ever_matched() const { return ever_matched_; }
    // Fields of the configuration; empty until `windows` have gone by without a match.
    [[nodiscard]] const std::vector<std::string>& never_matched() const { return never_matched_; }

private:
    SeriesSelector selector_;
    MetricsOf of_;
    std::int64_t windows_;
    std::int64_t missed_ = 0;
    bool ever_matched_ = false;
    std::vector<std::string> never_matched_;
};

}  // namespace dynaplan::traffic
