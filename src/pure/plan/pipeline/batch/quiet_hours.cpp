#include "plan/pipeline/batch/quiet_hours.hpp"

#include <algorithm>
#include <cstddef>
#include <numeric>

#include "forecast/load/calendar.hpp"

namespace dynaplan::plan::pipeline {

std::vector<double> hourly_rises(std::span<const float> yesterday, double seconds) {
    constexpr double hour_s = 3600.0;
    constexpr auto buckets = static_cast<std::size_t>(hour_s / forecast::Calendar::bucket_s);
    std::vector<double> loads;
    for (; yesterday.size() >= buckets && seconds >= hour_s; yesterday = yesterday.subspan(buckets)) {
        loads.push_back(std::accumulate(yesterday.begin(), yesterday.begin() + buckets, 0.0) / buckets);
        seconds -= hour_s;
    }
    if (loads.empty()) return {0.0};
    const double first = loads.front();
    for (double& load : loads) load -= first;
    return loads;
}

double first_hour_load(std::span<const double> rises, double mean, double unused) {
    if (mean <= unused) return mean;
    std::vector<double> sorted{rises.begin(), rises.end()};
    std::ranges::sort(sorted);
    double filled = (mean - unused) * static_cast<double>(sorted.size());
    double level = 0.0;
    for (std::size_t hours = 0; hours < sorted.size() && (hours == 0 || sorted[hours] < level); ++hours) {
        filled += sorted[hours];
        level = filled / static_cast<double>(hours + 1);
    }
    return std::max(0.0, unused + level - rises.front());
}

}  // namespace dynaplan::plan::pipeline
