#include "wire/trace/time_extent.hpp"

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>

namespace dynaplan::wire {

namespace {

using GroupSpan = std::span<const TimeExtent::Group>;

// Sets aside up to `rows` rows at each end, then takes them back until a gap exceeds both `gap_min` and
// `factor` times the period of the others. `rows` is less than half of all rows.
GroupSpan without_far_ends(GroupSpan groups, std::uint64_t rows, Seconds gap_min, double factor) {
    std::size_t first = 0;
    std::size_t last = groups.size() - 1;
    for (std::uint64_t n = groups[first].rows; n <= rows && first < last;) n += groups[++first].rows;
    for (std::uint64_t n = groups[last].rows; n <= rows && first < last;) n += groups[--last].rows;
    const Seconds gap = std::max(gap_min, factor * (groups[last].end - groups[first].first));
    while (first > 0 && groups[first].first - groups[first - 1].end <= gap) --first;
    while (last + 1 < groups.size() && groups[last + 1].first - groups[last].end <= gap) ++last;
    return groups.subspan(first, last - first + 1);
}

double requests_in(GroupSpan groups) {
    double sum = 0.0;
    for (const TimeExtent::Group& group : groups) sum += group.requests;
    return sum;
}

}  // namespace

void TimeExtent::Group::merge(const Group& other) {
    if (rows == 0) {
        *this = other;
        return;
    }
    first = std::min(first, other.first);
    last = std::max(last, other.last);
    end = std::max(end, other.end);
    rows += other.rows;
    requests += other.requests;
}

std::uint64_t TimeExtent::few(std::uint64_t rows) {
    return std::max(rows / 100, std::min<std::uint64_t>(rows / 5, 3));
}

void TimeExtent::insert(const Group& group) {
    buckets_[static_cast<std::int64_t>(std::floor(seconds_of(group.first) / bucket_seconds_))].merge(group);
}

void TimeExtent::widen_buckets() {
    bucket_seconds_ *= 2.0;
    for (const auto& [key, group] : std::exchange(buckets_, {})) insert(group);
}

void TimeExtent::limit_buckets() {
    constexpr std::size_t buckets_max = 16'384;
    while (buckets_.size() > buckets_max) widen_buckets();
}

void TimeExtent::add(const Arrivals& row, std::size_t file, std::uint64_t line) {
    insert({row.at, row.at, row.at + row.length, 1, row.requests, file, line});
    limit_buckets();
}

void TimeExtent::merge(const TimeExtent& other) {
    while (bucket_seconds_ < other.bucket_seconds_) widen_buckets();
    for (const auto& [key, group] : other.buckets_) insert(group);
    limit_buckets();
}

TimeExtent::Split TimeExtent::split(bool keep_outliers) const {
    std::vector<Group> groups;
    groups.reserve(buckets_.size());
    std::uint64_t rows = 0;
    for (const auto& [key, group] : buckets_) {
        groups.push_back(group);
        rows += group.rows;
    }
    GroupSpan kept = groups;
    if (!keep_outliers && !groups.empty()) {
        kept = without_far_ends(kept, rows / 4, Seconds{30.0 * 86'400.0}, 100.0);
        const GroupSpan core = without_far_ends(kept, few(rows), Seconds{1800.0}, 1.0);
        // A few rows that hold much of the traffic are a burst after an idle period.
        if (requests_in(core) >= 0.8 * requests_in(kept)) kept = core;
    }
    Split out;
    for (const Group& group : groups) {
        if (group.first < kept.front().first || group.first > kept.back().first) {
            out.outliers.push_back(group);
            continue;
        }
        if (out.kept.rows > 0) out.longest_gap = std::max(out.longest_gap, group.first - out.kept.end);
        out.kept.merge(group);
    }
    return out;
}

}  // namespace dynaplan::wire
