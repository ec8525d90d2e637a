// How long capacity takes to start: from the order of a replica count to the moment at which so many are
// ready. Orders may follow each other before the first of them has started; each is measured by itself.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::plan {

// An order whose replicas cannot be told from the replacements of lost ones.
struct UnclearOrder {
    Replicas ready{};  // at the last count
    TimePoint at{};
    Seconds usual{};
    template <class Archive>
    void archive(Archive& a) {
        a(ready, at, usual);
    }
};

class StartupMeter {
public:
    // Fewer starts may all have been lucky, as on a node that has the image.
    static constexpr std::size_t convincing_starts = 3;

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
    // Beside missing replicas, the ready count does not show which one has started. But the order has taken
    // at least until that count rises, which tells something if that is longer than `usual`.
    void ordered_beside_missing(Replicas ready, Seconds usual, TimePoint at) {
        open_.clear();
        if (!unclear_) unclear_ = UnclearOrder{ready, at, usual};
    }
    // `started` is false where the count rose because engines are heard again.
    void counted(Replicas ready, bool started, TimePoint now) {
        if (unclear_ && std::exchange(unclear_->ready, ready) < ready) {
            if (const Seconds least = now - unclear_->at; started && least > high().value_or(unclear_->usual))
                remember(least);
            unclear_.reset();
        }
        // Orders that complete together are one start, as long as the oldest.
        if (started && !open_.empty() && open_.front().first <= ready) remember(waiting(now));
        while (!open_.empty() && open_.front().first <= ready) {
            if (started) measured_ = std::min(now - open_.front().second, most(measured_));
            open_.erase(open_.begin());
        }
    }
    // Call after counted(), so that new starts get their time. Those of earlier releases get it here too.
    void expire(TimePoint now) {
        ended_at_.resize(recent_.size(), now);
        while (recent_.size() > convincing_starts && now - ended_at_.front() > oldest_start) forget_oldest();
    }
    void keep_latest_only() {
        if (measured_) recent_.assign(convincing_starts, *measured_);
    }
    void forget_orders() { open_.clear(); }
    void forget_unclear_order() { unclear_.reset(); }
    [[nodiscard]] Replicas highest_order() const { return open_.empty() ? Replicas{0} : open_.back().first; }

    // Of the latest replicas that started; empty while none was seen.
    [[nodiscard]] std::optional<Seconds> measured() const { return measured_; }
    // The time to plan with: the 90th percentile of the recent starts. A slow start counts at once, and until
    // enough quicker ones have followed it.
    [[nodiscard]] std::optional<Seconds> high() const {
        if (recent_.empty()) return std::nullopt;
        std::vector<Seconds> sorted = recent_;
        std::ranges::sort(sorted, std::greater{});
        const auto newest =
            recent_.end() - static_cast<std::ptrdiff_t>(std::min(convincing_starts, recent_.size()));
        return std::max(sorted[sorted.size() / starts_per_outlier], *std::max_element(newest, recent_.end()));
    }
    // The lower median of the recent starts, which a wait for stock does not move.
    [[nodiscard]] std::optional<Seconds> median() const {
        if (recent_.empty()) return std::nullopt;
        std::vector<Seconds> sorted = recent_;
        std::ranges::sort(sorted);
        return sorted[(sorted.size() - 1) / 2];
    }
    [[nodiscard]] std::size_t recent_starts() const { return recent_.size(); }
    // How long the oldest order has been waiting.
    [[nodiscard]] Seconds waiting(TimePoint now) const {
        return open_.empty() ? Seconds{0.0} : now - open_.front().second;
    }

    template <class Archive>
    void archive(Archive& a) {
        a(open_, measured_);
        a.added(recent_, ended_at_, unclear_);
        if constexpr (Archive::reading) {  // earlier releases planned with their last measurement
            if (recent_.empty()) keep_latest_only();
        }
    }

private:
    // Replicas that waited for a free node for an hour say little about the next ones.
    [[nodiscard]] static Seconds most(std::optional<Seconds> known) {
        constexpr double jump = 4.0;
        constexpr Seconds least{600.0};
        return known ? std::max(jump * *known, least) : Seconds{std::numeric_limits<double>::infinity()};
    }
    void remember(Seconds time) {
        recent_.push_back(std::min(time, most(high())));
        if (recent_.size() > starts_kept) forget_oldest();
    }
    void forget_oldest() {
        recent_.erase(recent_.begin());
        if (!ended_at_.empty()) ended_at_.erase(ended_at_.begin());
    }
    static constexpr Seconds oldest_start{6.0 * 3600.0};  // nodes have the image by then, or are other nodes
    static constexpr std::size_t open_most = 64;
    static constexpr std::size_t starts_kept =
        16;  // very likely includes a kind of start that occurs one time in five
    static constexpr std::size_t starts_per_outlier = 10;  // gives the 90th percentile
    std::vector<std::pair<Replicas, TimePoint>> open_;     // counts and times rise
    std::optional<UnclearOrder> unclear_;
    std::optional<Seconds> measured_;
    std::vector<Seconds> recent_;      // oldest first
    std::vector<TimePoint> ended_at_;  // of those, if they expire
};

}  // namespace dynaplan::plan
