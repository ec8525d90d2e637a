#include "backtest/relief.hpp"

#include <algorithm>
#include <cmath>

#include "backtest/doubling_wait.hpp"

namespace dynaplan::backtest {

namespace {

constexpr double planned_share = 0.5;            // of the budget; the rest is for surprises
constexpr double whole_relief_s = 6.0 * 3600.0;  // without any miss
constexpr double whole_relief_misses = 100.0;    // that the budget must have allowed in that time
constexpr double most_share = 0.9;               // an engine at its limit meets the targets only on average
constexpr double untried_share = 0.3;            // a step that is too far then costs only a few requests
constexpr double untried_pace = 0.25;            // beyond that; a small fleet can take no smaller step
constexpr double most_overspent = 2.0;           // times the plan; an outage is then paid off within a day
// After a breach, before headroom is given up again.
constexpr DoublingWait breach_wait{.first_s = 6.0 * 3600.0, .longest_s = 48.0 * 3600.0};
constexpr double trying_s = 600.0;  // queues and batches settle many times
constexpr double memory_s = 86400.0;

}  // namespace

void Relief::add(const Outcomes& outcomes, double seconds, double error_budget) {
    const double kept = std::exp(-seconds / memory_s);
    requests_ = kept * requests_ + outcomes.requests;
    missed_ = kept * missed_ + outcomes.missed * outcomes.requests;
    used_ += (std::clamp(outcomes.used, 0.0, 1.0) - used_) * std::min(1.0, seconds / trying_s);
    tried_ = std::max(kept * tried_, used_);
    wait_s_ *= std::sqrt(kept);
    waiting_s_ = std::max(0.0, waiting_s_ - seconds);
    if (outcomes.breach) {
        if (share_ > 0.0) waiting_s_ = wait_s_ = breach_wait.after(wait_s_);
        share_ = tried_ = used_ = 0.0;
    }

    const double planned = planned_share * error_budget;
    missed_ = std::min(missed_, most_overspent * planned * requests_);
    const double evidence =
        std::min(seconds / whole_relief_s, outcomes.requests * error_budget / whole_relief_misses);
    double change = evidence * (1.0 - outcomes.missed / planned);
    if (change > 0.0 && share_ > tried_ + untried_share) change *= untried_pace;
    if (change > 0.0 && !outcomes.follows && share_ >= tried_) change = 0.0;
    if (change > 0.0 && (waiting_s_ > 0.0 || missed_ > planned * requests_)) change = 0.0;
    share_ = std::clamp(share_ + change, 0.0, most_share);
}

}  // namespace dynaplan::backtest
