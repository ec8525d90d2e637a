// A loop over a large fleet mostly waits for memory. Its body is too long for the processor to read ahead.
#pragma once

#include <cstddef>
#include <iterator>

namespace dynaplan::plan::pipeline {

// Starts to load the element that a loop, which is now at `position`, will need soon.
template <class Range>
[[gnu::always_inline]] inline void prefetch_ahead(const Range& elements, std::size_t position) {
    constexpr std::size_t ahead = 6;
    constexpr std::size_t cache_line = 64;
    if (position + ahead >= std::size(elements)) return;
    const char* bytes = static_cast<const char*>(static_cast<const void*>(&elements[position + ahead]));
#pragma GCC unroll 16
    for (std::size_t offset = 0; offset < sizeof elements[0]; offset += cache_line)
        __builtin_prefetch(bytes + offset);
}

}  // namespace dynaplan::plan::pipeline
