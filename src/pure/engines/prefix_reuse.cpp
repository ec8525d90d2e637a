#include "engines/prefix_reuse.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace dynaplan::engines {

namespace {

// The smallest power of two with which the blocks cover the prompt, up to Mooncake's size. Fewer hashes than
// that needs describe only the beginning of the prompt.
double fitting_block_tokens(std::uint64_t blocks, double prompt_tokens) {
    constexpr double mooncake_block_tokens = 512.0;
    double size = 1.0;
    while (size < mooncake_block_tokens && size * static_cast<double>(blocks) < prompt_tokens) size *= 2.0;
    return size;
}

}  // namespace

void SampledCache::use(std::uint64_t key, double tokens) {
    if (key > highest_key_) return;
    const auto [entry, is_new] = places_.try_emplace(key);
    if (is_new) entry->second = blocks_.insert(blocks_.end(), {key, 0.0});
    blocks_.splice(blocks_.end(), blocks_, entry->second);
    // The last block of an earlier prompt may have been shorter.
    const double added = std::max(0.0, tokens - entry->second->tokens);
    entry->second->tokens += added;
    held_tokens_ += added;
    missed_tokens_ += weight_ * added;
}

void SampledCache::evict() {
    while (!blocks_.empty() && weight_ * held_tokens_ > capacity_tokens_) erase(blocks_.begin());
    while (blocks_.size() > blocks_max) {
        highest_key_ /= 2;
        weight_ *= 2.0;
        for (auto block = blocks_.begin(); block != blocks_.end();)
            block = block->key > highest_key_ ? erase(block) : std::next(block);
    }
}

SampledCache::Place SampledCache::erase(Place block) {
    held_tokens_ -= block->tokens;
    places_.erase(block->key);
    return blocks_.erase(block);
}

void PrefixReuse::add(const wire::PromptBlocks& prompt, double prompt_tokens) {
    constexpr std::size_t block_sizes_max = 64;
    tokens_ += prompt_tokens;
    if (prompt.prefixes.empty()) return;
    const double size =
        prompt.block_tokens.value_or(fitting_block_tokens(prompt.prefixes.back().blocks, prompt_tokens));
    const auto tokens_of_first = [&](std::size_t prefixes) {
        const std::uint64_t blocks = prefixes == 0 ? 0 : prompt.prefixes[prefixes - 1].blocks;
        return std::min(prompt_tokens, size * static_cast<double>(blocks));
    };
    hashed_tokens_ += tokens_of_first(prompt.prefixes.size());
    if (tokens_by_block_size_.size() < block_sizes_max) tokens_by_block_size_[size] += prompt_tokens;
    for (SampledCache* cache : {&unlimited_, &large_, &small_}) {
        // Backwards, because engines evict the end of a prompt before its beginning.
        for (std::size_t n = prompt.prefixes.size(); n > 0; --n)
            cache->use(prompt.prefixes[n - 1].key, tokens_of_first(n) - tokens_of_first(n - 1));
        cache->evict();
    }
}

std::optional<ReuseRates> PrefixReuse::rates() const {
    if (hashed_tokens_ <= 0.0) return std::nullopt;
    // Samples differ, but a smaller cache never has more hits.
    const auto hit_rate = [this](const SampledCache& cache, double most) {
        return std::clamp((hashed_tokens_ - cache.missed_tokens()) / tokens_, 0.0, most);
    };
    const double unlimited = hit_rate(unlimited_, 1.0);
    const double large = hit_rate(large_, unlimited);
    const auto usual =
        std::ranges::max_element(tokens_by_block_size_, {}, &std::pair<const double, double>::second);
    return ReuseRates{.unlimited = unlimited,
                      .large_cache = large,
                      .small_cache = hit_rate(small_, large),
                      .hashed_share = hashed_tokens_ / tokens_,
                      .block_tokens = usual->first};
}

}  // namespace dynaplan::engines
