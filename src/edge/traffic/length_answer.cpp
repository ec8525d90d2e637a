#include "traffic/length_answer.hpp"

#include <algorithm>
#include <cmath>
#include <map>

#include "wire/metrics/metric_value.hpp"

namespace dynaplan::traffic {

LengthBuckets buckets_of(const wire::PrometheusAnswer& answer) {
    std::map<double, double> up_to;
    for (const wire::PrometheusSeries& series : answer.series) {
        const auto bound = wire::parse_metric_value(wire::label(series.labels, "le"));
        if (!bound || !(*bound >= 0.0) || !std::isfinite(series.value) || series.value < 0.0) return {};
        up_to[*bound] += series.value;
    }
    LengthBuckets out;
    double counted = 0.0;
    for (const auto& [bound, requests] : up_to) {
        out.up_to.push_back(bound);
        out.requests.push_back(std::max(requests - counted, 0.0));
        counted = std::max(counted, requests);
    }
    if (!(counted > 0.0)) return {};
    return out;
}

}  // namespace dynaplan::traffic
