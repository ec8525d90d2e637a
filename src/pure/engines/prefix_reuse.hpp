// The share of a trace's prompt tokens that one prefix cache would hold, in bounded memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <list>
#include <map>
#include <optional>
#include <unordered_map>

#include "wire/trace/prompt_blocks.hpp"

namespace dynaplan::engines {

// A cache that evicts the least recently used block. When it has too many blocks, it follows only a sample of
// their keys, and counts each for several. Misses are then within about 1%.
class SampledCache {
public:
    static constexpr std::size_t blocks_max = std::size_t{1} << 16U;

    explicit SampledCache(double capacity_tokens) : capacity_tokens_{capacity_tokens} {}
    // A copy would point into the list of the original.
    SampledCache(const SampledCache&) = delete;
    SampledCache& operator=(const SampledCache&) = delete;
    SampledCache(SampledCache&&) = default;
    SampledCache& operator=(SampledCache&&) = default;
    ~SampledCache() = default;

    void use(std::uint64_t key, double tokens);
    // Call after each prompt.
    void evict();
    [[nodiscard]] double missed_tokens() const { return missed_tokens_; }
    [[nodiscard]] std::size_t blocks() const { return blocks_.size(); }

private:
    struct Block {
        std::uint64_t key = 0;
        double tokens = 0.0;
    };
    using Place = std::list<Block>::iterator;
    Place erase(Place);

    double capacity_tokens_;
    std::uint64_t highest_key_ = std::numeric_limits<std::uint64_t>::max();  // of the sample
    double weight_ = 1.0;                                                    // of a block in the sample
    std::list<Block> blocks_;                                                // the next to be evicted first
    std::unordered_map<std::uint64_t, Place> places_;
    double held_tokens_ = 0.0;  // of the sample
    double missed_tokens_ = 0.0;
};

struct ReuseRates {
    static constexpr double small_cache_tokens = 1e6;  // about what one replica has
    static constexpr double large_cache_tokens = 1e7;

    double unlimited = 0.0;  // these three are hit rates
    double large_cache = 0.0;
    double small_cache = 0.0;
    double hashed_share = 0.0;  // of the prompt tokens; the others count as misses
    double block_tokens = 0.0;  // the most common size
};

class PrefixReuse {
public:
    // Call for every request, also for one without hashes.
    void add(const wire::PromptBlocks&, double prompt_tokens);
    // Empty if no request had hashes.
    [[nodiscard]] std::optional<ReuseRates> rates() const;

private:
    SampledCache unlimited_{std::numeric_limits<double>::infinity()};
    SampledCache large_{ReuseRates::large_cache_tokens};
    SampledCache small_{ReuseRates::small_cache_tokens};
    double tokens_ = 0.0;
    double hashed_tokens_ = 0.0;
    std::map<double, double> tokens_by_block_size_;  // of the first few sizes
};

}  // namespace dynaplan::engines
