// How the times of the first rows of a request trace are spaced. Internal to RequestTraceReader.
#pragma once

#include <algorithm>
#include <cmath>
#include <vector>

#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

// Quartiles and the median gap, which a few outliers do not move.
struct SampleSpacing {
    explicit SampleSpacing(std::vector<double> times) : count{times.size()} {
        if (times.empty()) return;
        std::ranges::sort(times);
        low = times[count / 4];
        high = times[count - 1 - count / 4];
        fractional =
            2 * std::ranges::count_if(times, [](double t) { return t != std::floor(t); }) > std::ssize(times);
        std::vector<double> gaps;
        for (std::size_t i = 1; i < count; ++i) {
            if (times[i] > times[i - 1]) gaps.push_back(times[i] - times[i - 1]);
        }
        distinct = gaps.size() + 1;
        whole_minutes = std::ranges::all_of(times, [](double t) { return std::fmod(t, 60.0) == 0.0; });
        if (gaps.empty()) return;
        std::ranges::sort(gaps);
        gap = gaps[(gaps.size() - 1) / 2];
        regular = gaps.size() >= 4 && gaps[gaps.size() * 3 / 4] == gaps.front();
    }

    // The unit in which the times are Unix times of this century, or null.
    [[nodiscard]] const TimeUnit* unix_unit() const {
        for (const char* symbol : {"s", "ms", "us", "ns"}) {
            const TimeUnit* unit = find_time_unit(symbol);
            if (low >= 1e9 * unit->ticks && high < 4e9 * unit->ticks && high < 1.1 * low) return unit;
        }
        return nullptr;
    }

    std::size_t count;
    std::size_t distinct = 0;
    double low = 0.0;
    double high = 0.0;
    double gap = 0.0;
    bool fractional = false;
    bool regular = false;
    bool whole_minutes = false;  // if the times are in seconds
};

}  // namespace dynaplan::wire
