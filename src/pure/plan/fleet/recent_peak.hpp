// The largest replica count that was named within a while: what a shrinking must not go below, since the next
// forecasts are as likely as the last ones to name it again.
//
// A count that a later one reaches or passes is forgotten at once, so that what is kept falls strictly from
// the oldest to the newest: as many entries as there are different counts.
#pragma once

#include <cmath>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::plan {

class RecentPeak {
public:
    // Times never go back.
    void add(TimePoint at, Replicas count) {
        while (!kept_.empty() && kept_.back().second <= count) kept_.pop_back();
        kept_.emplace_back(at, count);
    }
    // The same with at most 64 entries, which can understate a peak. Classic journals were written with it.
    void add_bounded(TimePoint at, Replicas count) {
        constexpr std::size_t max_entries = 64;
        if (kept_.size() >= max_entries && kept_.back().second > count) kept_.pop_back();
        add(at, count);
    }
    void scale(double factor) {
        for (auto& [at, count] : kept_)
            count =
                Replicas{static_cast<std::int64_t>(std::ceil(factor * static_cast<double>(count.count())))};
    }
    void forget_before(TimePoint oldest) {
        while (!kept_.empty() && kept_.front().first < oldest) kept_.erase(kept_.begin());
    }
    // Of those that are not older.
    [[nodiscard]] std::optional<Replicas> largest(TimePoint oldest) const {
        for (const auto& [at, count] : kept_) {
            if (at >= oldest) return count;
        }
        return std::nullopt;
    }
    // When this count or a larger one was last named.
    [[nodiscard]] std::optional<TimePoint> last_at_least(Replicas count) const {
        std::optional<TimePoint> last;
        for (const auto& [at, kept] : kept_) {
            if (kept >= count) last = at;
        }
        return last;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(kept_);
    }

private:
    std::vector<std::pair<TimePoint, Replicas>> kept_;
};

}  // namespace dynaplan::plan
