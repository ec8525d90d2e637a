#include "core/length_histogram.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/assert.hpp"

namespace dynaplan {

namespace {

// A length with `digits` binary digits or fewer has a bucket of its own; of a longer one so many digits
// count, so that a bucket is 1/64 to 1/128 of its lengths wide.
constexpr int digits = 7;
constexpr std::size_t per_octave = std::size_t{1} << (digits - 1);
constexpr double length_max = 0x1p40;

std::size_t bucket_of(std::uint64_t length) {
    const int dropped = std::max(0, static_cast<int>(std::bit_width(length)) - digits);
    return static_cast<std::size_t>(dropped) * per_octave + static_cast<std::size_t>(length >> dropped);
}

// The shortest length of a bucket; that of the next one is one more than its longest.
double shortest_of(std::size_t bucket) {
    if (bucket < 2 * per_octave) return static_cast<double>(bucket);
    const std::size_t dropped = bucket / per_octave - 1;
    const std::size_t kept = per_octave + bucket % per_octave;
    return std::ldexp(static_cast<double>(kept), static_cast<int>(dropped));
}
double longest_of(std::size_t bucket) { return shortest_of(bucket + 1) - 1.0; }

}  // namespace

void LengthHistogram::add(double length) {
    DYNAPLAN_ASSERT(std::isfinite(length) && length >= 0.0);
    const std::size_t bucket = bucket_of(static_cast<std::uint64_t>(std::ceil(std::min(length, length_max))));
    if (bucket >= counts_.size()) counts_.resize(bucket + 1);
    ++counts_[bucket];
    ++requests_;
}

LengthBuckets LengthHistogram::buckets() const {
    LengthBuckets out;
    const auto add = [&out](double up_to, std::uint64_t requests) {
        out.up_to.push_back(up_to);
        out.requests.push_back(static_cast<double>(requests));
    };
    for (std::size_t i = 0; i < counts_.size(); ++i) {
        if (counts_[i] == 0) continue;
        if (i > 0 && (out.up_to.empty() || out.up_to.back() < longest_of(i - 1))) add(longest_of(i - 1), 0);
        add(longest_of(i), counts_[i]);
    }
    return out;
}

}  // namespace dynaplan
