// Takes a period out of a list of loads.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <vector>

namespace dynaplan::forecast {

// The period is in buckets before the end of the list. Each bucket that it touches gets a load on the line
// between its neighbors. Without a neighbor on either side, nothing is known, and the load is 0.
template <class Load>
void bridge(std::vector<Load>& loads, double from_back, double until_back) {
    const auto size = static_cast<double>(loads.size());
    const auto first = static_cast<std::size_t>(std::clamp(std::floor(size - from_back), 0.0, size));
    const auto end = static_cast<std::size_t>(std::clamp(std::ceil(size - until_back), 0.0, size));
    if (first >= end) return;
    const Load after = end < loads.size() ? loads[end] : first > 0 ? loads[first - 1] : Load{};
    const Load before = first > 0 ? loads[first - 1] : after;
    for (std::size_t i = first; i < end; ++i)
        loads[i] =
            std::lerp(before, after, static_cast<Load>(i - first + 1) / static_cast<Load>(end - first + 1));
}

}  // namespace dynaplan::forecast
