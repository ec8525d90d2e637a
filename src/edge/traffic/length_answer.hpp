// Requests by length out of a histogram's buckets as Prometheus answers them: one series for each bound,
// whose value counts everything up to it.
#pragma once

#include "core/traffic.hpp"
#include "wire/metrics/prometheus_answer.hpp"

namespace dynaplan::traffic {

// Empty where the answer has no such buckets, or values that are none. Where increase() has made a longer
// bucket a little smaller than a shorter one, the difference counts as nobody.
[[nodiscard]] LengthBuckets buckets_of(const wire::PrometheusAnswer&);

}  // namespace dynaplan::traffic
