#include "plan/pipeline/reserves/loss_reserve.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/pipeline/measure/scales.hpp"
#include "plan/pipeline/measure/selection.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr std::size_t most_losses = 48;
constexpr Seconds same_loss{60.0};       // the pods of a node do not all fail at one tick
constexpr double slowest_starts = 3.0;   // startup times; a replica that is gone for longer is replaced
constexpr double harmless_s = 60.0;      // the prior for the misses during a loss
constexpr double most_lost_share = 0.5;  // the reserve then doubles the fleet
constexpr double outage_share = 0.75;    // too little of any reserve would survive a larger loss
constexpr double share_step = 1.0 / 64.0;
constexpr double quiet_gaps = 8.0;         // times the median gap; 1 in 250 random gaps is longer
constexpr double unseen_factor = 2.0;      // on the largest loss so far
constexpr double loss_budget_share = 0.5;  // of the error budget; the load needs the rest

}  // namespace

void LossRecord::observe(const RoleTick& tick, double missed, bool reserved) {
    if (tick.restraint.ready_unknown) return;
    const double elapsed =
        std::clamp((tick.now - std::exchange(now_, tick.now)).count(), 0.0, same_loss.count());
    since_ = std::clamp(since_.value_or(now_), now_ - Seconds{day_s}, now_);
    const double kept = losses_.empty() ? 0.0 : std::exp(-elapsed / day_s);
    bare_s_ *= kept;
    missed_s_ *= kept;
    const double longest_s = std::max(replacement_s, slowest_starts * tick.startup.count());
    if (missing_ > Replicas{0} && !losses_.empty() && (now_ - losses_.back().at).count() <= longest_s) {
        losses_.back().seconds += elapsed;
        // Behind a reserve, only misses tell something.
        const double telling_s = !losses_.back().reserved || missed > harm() ? elapsed : 0.0;
        bare_s_ += telling_s;
        missed_s_ += missed * telling_s;
    }
    had_ = std::min(std::max(had_, tick.ready), tick.desired());
    const Replicas before =
        std::exchange(missing_, std::max(Replicas{0}, had_ - tick.ready - tick.restraint.updating));
    if (missing_ > before && !tick.is_left_out) {
        if (losses_.empty() || now_ - losses_.back().at > same_loss)
            losses_.push_back({.at = now_, .reserved = reserved});
        Loss& loss = losses_.back();
        loss.share = std::max(
            loss.share, ratio(static_cast<double>(missing_.count()), static_cast<double>(had_.count())));
        // A single replica may have lost just its node.
        loss.is_outage = loss.is_outage || (had_ > Replicas{1} && loss.share > outage_share);
    }
    if (losses_.size() > most_losses) since_ = losses_[1].at;
    std::erase_if(losses_, [&](const Loss& loss) { return loss.at < *since_ || loss.at > now_; });
}

void LossRecord::forget(TimePoint from, TimePoint until) {
    std::erase_if(losses_, [&](const Loss& loss) { return loss.at >= from && loss.at <= until; });
}

// Behind a reserve, the evidence fades, so the role finds out again whether it needs one.
double LossRecord::harm() const { return missed_s_ / (bare_s_ + harmless_s); }

// Outages alone ask for no reserve. Among smaller losses, they are the largest of their kind.
bool LossRecord::losses_go_on() const {
    if (std::ranges::count(losses_, false, &Loss::is_outage) < 2) return false;
    std::vector<double> gaps;
    for (std::size_t i = 1; i < losses_.size(); ++i)
        gaps.push_back((losses_[i].at - losses_[i - 1].at).count());
    return (now_ - losses_.back().at).count() <= quiet_gaps * nth_smallest(gaps, gaps.size() / 2);
}

// A reserve that covers a part of a loss prevents that part of its misses.
double LossRecord::missed_s(double covered_share) const {
    const auto uncovered = [&](double share) { return std::max(0.0, 1.0 - covered_share / share); };
    double sum = 0.0;
    double largest = 0.0;
    double mean_s = 0.0;
    for (const Loss& loss : losses_) {
        sum += loss.seconds * uncovered(loss.share);
        largest = std::max(largest, loss.share);
        mean_s += loss.seconds / static_cast<double>(losses_.size());
    }
    // The next loss is larger than all of these as often as any of them is the largest.
    return harm() * (sum + mean_s * uncovered(unseen_factor * largest));
}

LossNeed LossRecord::need(double error_budget) const {
    if (!losses_go_on()) return {};
    const Seconds watched = now_ - *since_;
    double share = 0.0;
    while (share < most_lost_share && missed_s(share) > loss_budget_share * error_budget * watched.count())
        share += share_step;
    return {std::min(share, most_lost_share), std::ssize(losses_), watched};
}

}  // namespace dynaplan::plan::pipeline
