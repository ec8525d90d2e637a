// How long capacity takes to start: from the order of a replica count to the moment at which so many are
// ready. Orders may follow each other before the first of them has started; each is measured by itself.
#pragma once

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::plan {

class StartupMeter {
public:
    // Times never go back. A lower count takes back what was ordered above it.
    void ordered(Replicas target, Replicas ready, TimePoint at) {
        TimePoint since = at;
        while (!open_.empty() && open_.back().first > target) {
            since = open_.back().second;
            open_.pop_back();
        }
        const bool more = open_.empty() ? target > ready : target > open_.back().first;
        if (more && open_.size() < open_most) open_.emplace_back(target, since);
    }
    // `started` is false where the count rose because engines are heard again.
    void counted(Replicas ready, bool started, TimePoint now) {
        while (!open_.empty() && open_.front().first <= ready) {
            if (started) measured_ = std::min(now - open_.front().second, most());
            open_.erase(open_.begin());
        }
    }
    void forget_orders() { open_.clear(); }
    [[nodiscard]] Replicas highest_order() const { return open_.empty() ? Replicas{0} : open_.back().first; }

    // Of the latest replicas that started; empty while none was seen.
    [[nodiscard]] std::optional<Seconds> measured() const { return measured_; }
    // How long the oldest order has been waiting.
    [[nodiscard]] Seconds waiting(TimePoint now) const {
        return open_.empty() ? Seconds{0.0} : now - open_.front().second;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(open_, measured_);
    }

private:
    // Replicas that waited for a free node for an hour say little about the next ones.
    [[nodiscard]] Seconds most() const {
        constexpr double jump = 4.0;
        constexpr Seconds least{600.0};
        return measured_ ? std::max(jump * *measured_, least)
                         : Seconds{std::numeric_limits<double>::infinity()};
    }
    static constexpr std::size_t open_most = 64;
    std::vector<std::pair<Replicas, TimePoint>> open_;  // counts and times rise
    std::optional<Seconds> measured_;
};

}  // namespace dynaplan::plan
