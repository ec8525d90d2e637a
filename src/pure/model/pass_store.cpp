#include "model/pass_store.hpp"

#include <cmath>
#include <utility>

namespace dynaplan::model {

namespace {

// The size of a pass on a logarithmic scale from 0 to 1: 32 to 32,768 prompt tokens, or 1 to 1,024 requests.
double position_of(const PassShape& shape) {
    constexpr double octaves = 10.0;
    constexpr double smallest_prompt = 32.0;
    const double size = shape.has_prefill() ? shape.tokens / smallest_prompt : shape.batch;
    return std::min(1.0, std::log2(std::max(1.0, size)) / octaves);
}

}  // namespace

PassStore::PassStore(std::int64_t capacity, std::int64_t buckets)
    : slots_(static_cast<std::size_t>(capacity)),
      next_in_bucket_(static_cast<std::size_t>(std::min(buckets, capacity / 2))) {}

void PassStore::add(const PassSample& sample) {
    const std::size_t buckets = next_in_bucket_.size();
    const std::size_t per_bucket = bucket_size();
    const std::size_t ring = buckets * per_bucket;
    PassSample displaced = std::exchange(slots_[ring + added_++ % (slots_.size() - ring)], sample);
    if (displaced.seconds > 0.0 && per_bucket > 0) {
        const auto scaled =
            static_cast<std::size_t>(position_of(displaced.shape) * static_cast<double>(buckets));
        const std::size_t bucket = std::min(scaled, buckets - 1);
        std::swap(displaced, slots_[bucket * per_bucket + next_in_bucket_[bucket]++ % per_bucket]);
    }
    if (!(displaced.seconds > 0.0)) ++size_;
}

void PassStore::clear() {
    std::ranges::fill(slots_, PassSample{});
    size_ = 0;
}

void PassStore::resize(std::size_t capacity, std::size_t buckets) {
    if (capacity == slots_.size() && buckets == next_in_bucket_.size()) return;
    PassStore resized{static_cast<std::int64_t>(capacity), static_cast<std::int64_t>(buckets)};
    for (const PassSample& sample : slots_) {
        if (sample.seconds > 0.0) resized.add(sample);
    }
    *this = std::move(resized);
}

}  // namespace dynaplan::model
