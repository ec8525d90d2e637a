// Spaces out the decisions that a scheduler or a cluster keeps failing, and keeps the reason that it gave.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/event.hpp"

namespace dynaplan::runtime {

class FailureBackoff {
public:
    // The first failure is followed by no wait. From the second in a row on, the wait doubles.
    static constexpr Seconds first{5.0};
    static constexpr Seconds longest{20.0};  // with the next tick, an order still goes out within 30 s
    // After this time without a new failure, a model may take GPUs from others to try again.
    static constexpr Seconds cap_lifetime{300.0};

    // A decision counts once, however often its failure is reported.
    void failed(DecisionId id, std::string reason, TimePoint now) {
        reason_ = std::move(reason);
        if (std::exchange(counted_, id) == id) return;
        until_ = now + wait_;
        wait_ = std::clamp(wait_ * 2.0, first, longest);
    }
    // The scheduler has named the count that it can give.
    void capped(TimePoint now) { capped_until_ = now + cap_lifetime; }
    void end() { *this = {}; }

    [[nodiscard]] bool holds(TimePoint now) const { return until_ && now < *until_; }
    [[nodiscard]] bool is_capped(TimePoint now) const { return now < capped_until_; }
    [[nodiscard]] std::optional<TimePoint> until() const { return until_; }
    // Empty if none was given.
    [[nodiscard]] const std::string& reason() const { return reason_; }

private:
    std::optional<DecisionId> counted_;
    Seconds wait_{0.0};
    std::optional<TimePoint> until_;
    std::optional<TimePoint> capped_until_;
    std::string reason_;
};

}  // namespace dynaplan::runtime
