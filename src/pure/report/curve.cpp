#include "report/curve.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace dynaplan::report {

void Curve::add(TimePoint at, double value) {
    if (!std::isfinite(value)) return add_unknown(at);
    const double t = seconds_of(at);
    if (t - heard_at_ > settings_.silence.count() && last_) add_unknown(at_seconds(heard_at_));
    heard_at_ = t;
    lowest_ = std::min(lowest_, value);
    highest_ = std::max(highest_, value);
    last_ = value;
    Bucket& bucket = bucket_at(t);
    const Sample sample{t, value};
    if (bucket.samples++ == 0) {
        bucket.first = bucket.low = bucket.high = bucket.last = sample;
        const auto is_level = [value](const Bucket& other) {
            return other.samples > 0 && !other.unknown_at && other.low.value == value &&
                   other.high.value == value;
        };
        // A constant stretch needs only the buckets at its ends.
        if (buckets_.size() > 2 && std::all_of(buckets_.end() - 3, buckets_.end(), is_level))
            buckets_.erase(buckets_.end() - 2);
        return;
    }
    if (value < bucket.low.value) bucket.low = sample;
    if (value > bucket.high.value) bucket.high = sample;
    bucket.last = sample;
}

// Only a line that there is can break.
void Curve::add_unknown(TimePoint at) {
    if (!last_) return;
    last_.reset();
    const double t = seconds_of(at);
    bucket_at(t).unknown_at = t;
}

Curve::Bucket& Curve::bucket_at(double t) {
    const auto number = static_cast<std::int64_t>(std::floor(t / width_));
    if (!buckets_.empty() && number <= buckets_.back().number) return buckets_.back();
    if (buckets_.size() < settings_.buckets_most) {
        constexpr std::size_t of_constant_line = 3;
        buckets_.reserve(buckets_.size() < of_constant_line ? of_constant_line : settings_.buckets_most);
        buckets_.emplace_back().number = number;
        return buckets_.back();
    }
    coarsen(buckets_, width_);
    return bucket_at(t);
}

void Curve::merge(Bucket& into, const Bucket& later) {
    if (later.unknown_at) into.unknown_at = later.unknown_at;
    if (later.samples == 0) return;
    if (into.samples == 0) {
        into.first = later.first;
        into.low = later.low;
        into.high = later.high;
    } else {
        if (later.low.value < into.low.value) into.low = later.low;
        if (later.high.value > into.high.value) into.high = later.high;
    }
    into.last = later.last;
    into.samples += later.samples;
}

void Curve::coarsen(std::vector<Bucket>& buckets, double& width) {
    width *= 2.0;
    std::size_t kept = 0;
    for (std::size_t i = 0; i < buckets.size(); ++i) {
        Bucket bucket = buckets[i];
        bucket.number >>= 1;  // rounds down, also before time 0
        if (kept > 0 && buckets[kept - 1].number == bucket.number) {
            merge(buckets[kept - 1], bucket);
        } else {
            buckets[kept++] = bucket;
        }
    }
    buckets.resize(kept);
}

void Curve::append(std::vector<Point>& out, const Bucket& b) {
    std::array<Sample, 4> samples{b.first, b.low, b.high, b.last};
    const std::size_t count = b.samples == 0 ? 0 : samples.size();
    std::stable_sort(samples.begin(), samples.end(),
                     [](const Sample& a, const Sample& c) { return a.t < c.t; });
    bool broken = !b.unknown_at;
    for (std::size_t i = 0; i < count; ++i) {
        const Sample& s = samples[i];
        if (i > 0 && samples[i - 1].t == s.t && samples[i - 1].value == s.value) continue;
        if (!broken && s.t > *b.unknown_at) {
            out.push_back({*b.unknown_at, std::nullopt});
            broken = true;
        }
        // In the middle of a constant stretch a point tells nothing.
        const std::size_t n = out.size();
        if (n > 1 && out[n - 1].value == s.value && out[n - 2].value == s.value) out.pop_back();
        out.push_back({s.t, s.value});
    }
    if (!broken) out.push_back({*b.unknown_at, std::nullopt});
}

Seconds Curve::width(Seconds width_least) const {
    double width = width_;
    while (width < width_least.count()) width *= 2.0;
    return Seconds{width};
}

std::vector<Curve::Bucket> Curve::merged(Seconds width_least) const {
    std::vector<Bucket> buckets = buckets_;
    for (double width = width_; width < width_least.count();) coarsen(buckets, width);
    return buckets;
}

std::vector<Point> Curve::points(Seconds width_least) const {
    std::vector<Point> out;
    for (const Bucket& b : merged(width_least)) append(out, b);
    return out;
}

bool Curve::thinned(Seconds width_least) const {
    return std::ranges::any_of(merged(width_least),
                               [](const Bucket& b) { return b.samples > 4 && b.low.value < b.high.value; });
}

}  // namespace dynaplan::report
