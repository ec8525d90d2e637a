// A bounded set of samples of one kind of pass. Half of the slots hold the newest samples. Older samples move
// to buckets by pass size, so that the current load does not push out what was seen at other loads.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "model/pass_fit.hpp"

namespace dynaplan::model {

class PassStore {
public:
    PassStore(std::int64_t capacity, std::int64_t buckets);

    // O(1); does not allocate.
    void add(const PassSample&);
    void clear();
    [[nodiscard]] std::int64_t size() const { return size_; }
    // Includes unused slots.
    [[nodiscard]] std::span<const PassSample> slots() const { return slots_; }
    // Likewise, in no order.
    [[nodiscard]] std::span<const PassSample> newest() const {
        return slots().subspan(next_in_bucket_.size() * bucket_size());
    }
    // Multiplies the times in each bucket, and in each equally long run of the newest samples, by `factor_of`
    // their slots.
    template <class Factor>
    void rescale(const Factor& factor_of) {
        const std::size_t size = std::max<std::size_t>(1, bucket_size());
        for (std::size_t first = 0; first < slots_.size(); first += size) {
            const std::span<PassSample> group =
                std::span{slots_}.subspan(first, std::min(size, slots_.size() - first));
            const double factor = factor_of(group);
            for (PassSample& sample : group) sample.seconds *= factor;
        }
    }

    // A store of other dimensions loads too: its samples are added one by one.
    template <class Archive>
    void archive(Archive& a) {
        const std::size_t capacity = slots_.size();
        const std::size_t buckets = next_in_bucket_.size();
        a(slots_, next_in_bucket_, added_, size_);
        if constexpr (Archive::reading) resize(capacity, buckets);
    }

private:
    [[nodiscard]] std::size_t bucket_size() const {
        return next_in_bucket_.empty() ? 0 : slots_.size() / 2 / next_in_bucket_.size();
    }
    void resize(std::size_t capacity, std::size_t buckets);

    std::vector<PassSample> slots_;  // the buckets, then the ring of the newest samples
    std::vector<std::uint32_t> next_in_bucket_;
    std::uint64_t added_ = 0;
    std::int64_t size_ = 0;
};

}  // namespace dynaplan::model
