// A page of metrics as processes show them (`GET /metrics`, Prometheus' text format 0.0.4): the counters and
// histograms that somebody wants out of it.
//
// Strict about what it takes: a wanted line that is damaged, a value that no counter can have, a metric of
// another type, a series that stands there twice, or a page that breaks off make the whole page fail, since a
// number of which a digit is missing looks like any other. Tolerant about the rest, which is not looked at:
// other metrics, comments, timestamps and exemplars.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "wire/metrics/metric_labels.hpp"
#include "wire/metrics/metrics_line.hpp"

namespace dynaplan::wire {

struct CounterSeries {
    std::string name;
    MetricLabels labels;
    double value = 0.0;  // finite, not negative; of all series here
};

struct HistogramSeries {
    std::string name;  // without _bucket, _sum, _count
    MetricLabels labels;
    std::vector<double> bounds;  // upper bounds, rising; the last is usually infinite
    std::vector<double> up_to;   // for each, the values at or below it: never falling
    double sum = 0.0;
    double count = 0.0;
};

struct MetricsPage {
    std::vector<CounterSeries> counters;      // in the order of the page
    std::vector<HistogramSeries> histograms;  // by name and labels
    bool familiar = false;                    // some metric's name begins with the wanted prefix
};

struct WantedMetrics {
    std::vector<std::string> counters;
    std::vector<std::string> histograms;
    std::string prefix;  // "dynamo_frontend_": tells that the page is of the right kind, whatever it counts
    // Read like counters, but of any type: gauges, or the _sum or _count of a histogram. Sorted.
    // An invalid sample is left out.
    std::vector<std::string> samples{};
};

// Fails with the line and what is wrong there.
Result<MetricsPage> parse_metrics_text(std::string_view page, const WantedMetrics& wanted);
// The same for the samples of one target, as Prometheus has stored them.
Result<MetricsPage> page_of_samples(const std::vector<MetricsLine>& samples, const WantedMetrics& wanted);

}  // namespace dynaplan::wire
