#include "model/recent_lengths.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace dynaplan::model {

double RecentLengths::bound(std::size_t bucket) {
    return std::exp2(static_cast<double>(bucket) / static_cast<double>(buckets_per_doubling));
}

void RecentLengths::add(const LengthBuckets& window) {
    if (window.up_to.empty()) return;
    if (counts_.empty()) counts_.resize(buckets);
    double lower = 0.0;
    for (std::size_t i = 0; i < std::min(window.up_to.size(), window.requests.size()); ++i) {
        // Where nothing bounds them they are taken to lie below twice the last bound, as buckets double.
        const double upper = std::isfinite(window.up_to[i]) ? window.up_to[i] : std::max(1.0, 2.0 * lower);
        const double requests = window.requests[i];
        if (std::isfinite(requests) && requests > 0.0 && upper >= lower) spread(lower, upper, requests);
        lower = std::max(lower, upper);
    }
    const double all = std::accumulate(counts_.begin(), counts_.end(), 0.0);
    if (!(all > 0.0)) return;
    if (all > requests_most) {
        for (double& count : counts_) count *= requests_most / all;
    }
    std::vector<LengthBucket> shape;
    for (std::size_t i = 0; i < buckets; ++i) shape.push_back({bound(i), counts_[i]});
    distribution_ = LengthDistribution::from_buckets(shape);
}

// Each bucket takes the part of the stretch that lies in it, the last one also what lies beyond.
void RecentLengths::spread(double lower, double upper, double requests) {
    const auto share_up_to = [&](double tokens) {
        if (upper > lower) return std::clamp((tokens - lower) / (upper - lower), 0.0, 1.0);
        return tokens >= lower ? 1.0 : 0.0;
    };
    double before = 0.0;
    for (std::size_t i = 0; i < buckets; ++i) {
        const double share = i + 1 == buckets ? 1.0 : share_up_to(bound(i));
        counts_[i] += requests * (share - before);
        before = share;
    }
}

}  // namespace dynaplan::model
