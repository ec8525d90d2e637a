#include "plan/pipeline/pools/pool_record.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double forgotten_count = 0.3;  // one event counts for a little more than a day
constexpr Seconds short_memory{1800.0};  // for a pool that is no longer asked
constexpr Seconds same_loss{60.0};       // replicas that go within this time are one loss

}  // namespace

void PoolRecord::observe(const PoolFacts& facts, Replicas stuck, bool speed_known, double elapsed,
                         TimePoint now) {
    const bool rose = facts.ready > ready;
    if (facts.lost > lost) {
        const auto gone = static_cast<double>(facts.lost.count());
        const double share = gone / (gone + static_cast<double>(facts.ready.count()));
        lost_share = std::max(share, at_risk());
        if (lost == Replicas{0} || now - steady_since > same_loss) losses += 1.0;
        steady_since = now;
    }
    if (facts.lost + facts.overdue + stuck > Replicas{0}) {
        short_since = short_since.value_or(now);
        asked_at = now;
        const bool stays_away = facts.startup && now - *short_since > 2.0 * *facts.startup;
        if (stays_away) stock_outs = 1.0;
    } else if (short_since && (rose || now - asked_at > short_memory)) {
        short_since.reset();
        if (rose) steady_since = now;
    }
    if (rose || facts.desired <= facts.ready) starting_since = now;
    ready = facts.ready;
    lost = facts.lost;

    const double kept = 1.0 / (1.0 + elapsed / day_s);
    stock_outs *= kept;
    losses *= kept;
    lost_share = at_risk();
    used_s = kept * used_s + (ready > Replicas{0} ? elapsed : 0.0);
    if (ready > Replicas{0} && !speed_known) unmeasured_s += elapsed;
}

bool PoolRecord::runs_out() const { return stock_outs > forgotten_count; }

double PoolRecord::at_risk() const { return losses > forgotten_count ? lost_share : 0.0; }

std::optional<double> PoolRecord::losses_per_day() const {
    constexpr double least_used_s = 3600.0;  // a loss in the first minutes is no rate
    return used_s > 0.0 ? std::optional{losses * day_s / std::max(used_s, least_used_s)} : std::nullopt;
}

bool PoolRecord::unmeasurable() const { return unmeasured_s >= measuring_limit_s; }

}  // namespace dynaplan::plan::pipeline
