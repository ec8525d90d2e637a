// One line of a page of metrics: name{label="value",...} number [timestamp] [# exemplar].
#pragma once

#include <string_view>

#include "core/result.hpp"
#include "wire/metrics/metric_labels.hpp"

namespace dynaplan::wire {

struct MetricsLine {
    std::string_view name;
    MetricLabels labels;
    double value = 0.0;
};

// The name that a sample's line begins with; empty for a comment or an empty line. Looks at nothing else.
std::string_view metric_name_of(std::string_view line);

// A sample's line. The name is a part of `line`.
Result<MetricsLine> parse_metrics_line(std::string_view line);

}  // namespace dynaplan::wire
