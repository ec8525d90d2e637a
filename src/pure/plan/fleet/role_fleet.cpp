#include "plan/fleet/role_fleet.hpp"

#include <algorithm>

namespace dynaplan::plan {

namespace {

constexpr Seconds deadline_unmeasured{1800.0};
constexpr Seconds deadline_least{600.0};
constexpr double deadline_startups = 3.0;
constexpr Seconds memory{3600.0};
// Workers that fall silent together drop out of the count over several ticks.
constexpr Seconds fading{15.0};
constexpr Replicas none{0};
// A scheduler may report a rolling update this long after its first replicas have gone.
constexpr Seconds rollout_notice{10.0};
// Kubernetes replaces a quarter of the replicas at a time by default. A larger loss does not wait for that
// report.
constexpr std::int64_t rollout_steps = 4;

// Subtracts as much as possible of `count` from `pool`, and leaves the rest in `count`.
void deduct(Replicas& pool, Replicas& count) {
    const Replicas taken = std::min(pool, count);
    pool = pool - taken;
    count = count - taken;
}

}  // namespace

// Some schedulers set `rolling` whenever the counts differ. It then comes with an ordinary change of the
// count, which takes no wanted replica away.
void RoleFleet::follow_rolling_flag(const InventoryRead& read) {
    if (!read.ready || !read.expected) return;
    if (read.rolling != (read.ready != read.expected)) {
        rolling_is_any_change_ = false;
        rolling_is_update_ = true;
    } else if (read.rolling && !inventory_.rolling && inventory_.expected &&
               inventory_.expected != read.expected &&
               read.ready >= std::min(inventory_.ready, read.expected)) {
        rolling_is_any_change_ = true;
    }
}

void RoleFleet::take(const InventoryRead& read, TimePoint now) {
    if (!settings_.classic) {
        follow_rolling_flag(read);
        if ((inventory_.rolling || read.rolling) && !rolling_is_any_change_) rolled_at_ = now;
    }
    // Replicas that go after a notice are lost at once: no rolling update is replacing them.
    if (read.ready && read.ready < ready_ && read.disrupted < inventory_.constraints.disrupted) {
        const Replicas replaced = replaced_;
        follow_ready(*read.ready, now);
        replaced_ = std::min(replaced, replaced_);
    }
    const TimePoint missing_since = inventory_.workload.missing_since.value_or(now);
    inventory_ = {read.ready, read.expected, read.rolling, now, read.unready_removed_first, read.terminating};
    if (read.missing) {
        inventory_.workload.missing_since = missing_since;
        accepted_.reset();  // the order has gone with its workload
    }
    if (!settings_.classic) {
        const auto bounded = [](Replicas count) { return std::clamp(count, none, Replicas{1'000'000}); };
        inventory_.constraints = {bounded(read.unschedulable), bounded(read.disrupted), read.obstacle,
                                  bounded(read.min_replicas), bounded(read.min_available)};
        const auto gpus = [](std::optional<Gpus> count) {
            return count ? std::optional{std::clamp(*count, Gpus{0}, Gpus{1'000'000})} : std::nullopt;
        };
        inventory_.workload.expected_gpus = read.expected ? gpus(read.expected_gpus) : std::nullopt;
        inventory_.workload.terminating_gpus = gpus(read.terminating_gpus);
    }
    const bool withdrawn = !read.ready && !read.expected && !read.gpus && !read.watts;
    if (read.gpus || withdrawn) gpus_ = read.gpus;
    if (read.watts || withdrawn) watts_ = read.watts;
    if (open_ && open_ == read.expected) open_confirmed_ = true;
    if (accepted_ == read.expected) accepted_.reset();
}

void RoleFleet::set_open(std::optional<Replicas> target, TimePoint at) {
    if (std::exchange(open_, target) == target) return;
    open_confirmed_ = false;
    // Beside unavailable replicas, the ready count does not show which one started.
    if (target && ready_ && lost() + replaced_ + overdue(at) == none) {
        startup_.ordered(*target, *ready_, at);
    } else if (target > goal_ && ready_ && !settings_.classic && overdue(at) + blocked() == none) {
        startup_.ordered_beside_missing(*ready_, settings_.startup_time, at);
    } else if (target) {
        startup_.forget_orders();
    }
    follow_goal(at);
}

void RoleFleet::accept(Replicas target, TimePoint at) {
    const bool confirmed = inventory_.expected == target || (open_ == target && open_confirmed_);
    accepted_ = confirmed ? std::nullopt : std::optional{target};
    accepted_at_ = at;
    const bool foreign = open_ != target;
    if (ready() > target && !draining_since_) draining_since_ = at;
    follow_goal(at);
    // The target of another leader may have been reached before the takeover.
    if (foreign && ready_peak_.largest(at) >= target && !starting_.empty() && !inventory_.expected) {
        starting_.clear();
        lost_ = lost_ + unaccounted();
        lost_at_ = served_at_;
    }
    if (foreign && lost_ == none && starting_since() >= at && goal_ == target && served_at_ < at + deadline())
        startup_.ordered(target, ready(), at);
}

void RoleFleet::reject(TimePoint now) {
    accepted_.reset();
    startup_.forget_orders();
    startup_.forget_unclear_order();
    follow_goal(now);
}

void RoleFleet::forget_targets(TimePoint now) {
    inventory_ = {};
    reject(now);
}

void RoleFleet::drop_stale_inventory(Replicas running) {
    const auto told = inventory_.ready ? inventory_.ready : inventory_.expected;
    if (!accepted_ || !told || inventory_.at > accepted_at_) return;
    const bool grown = *told < std::min(running, *accepted_);
    const bool shrunk = *accepted_ <= running && running < *told;
    if (grown || shrunk) inventory_ = {};
}

bool RoleFleet::reconcile(Replicas ready, bool complete, TimePoint now) {
    if (inventory_.expected && inventory_.at > accepted_at_ &&
        now >= accepted_at_ + std::min(inventory_lag, deadline()))
        accepted_.reset();
    if (!ready_) {
        ready_ = ready;
        watched_since_ = now;
    }
    follow_goal(now);
    const bool grew = follow_ready(complete ? ready : std::max(ready, this->ready()), now);

    replaced_ = awaits_replacements(now) ? std::min(replaced_, lost_) : none;
    rolling_since_ = inventory_.rolling ? std::optional{rolling_since_.value_or(now)} : std::nullopt;
    // Extra workers may be draining or part of a surge. If they stay, someone else has scaled the role up.
    if (!goal_ || ready_ <= goal_) {
        draining_since_.reset();
    } else if (!draining_since_ && accepted_) {
        draining_since_ = now;
    } else if (draining_since_ && now >= *draining_since_ + deadline()) {
        draining_since_.reset();
        if (accepted_) goal_ = accepted_ = ready_;
    }
    // An order that was due before the first observation was probably met, and its replicas lost since.
    if (std::erase_if(starting_, [this](const auto& order) {
            return order.second + deadline() <= watched_since_;
        }) > 0) {
        lost_ = lost_ + unaccounted();
        lost_at_ = now;
    }

    ready_peak_.forget_before(now - memory);
    ready_peak_.add_bounded(now, this->ready());
    if (ready > none) {
        served_ = ready_peak_.largest(now - fading).value_or(ready);
        served_at_ = now;
    }
    return grew;
}

void RoleFleet::write_off_unavailable(TimePoint now) {
    if (!accepted_ || open_) return;
    goal_ = accepted_ = *accepted_ - lost() - overdue(now);
    lost_ = replaced_;
    std::erase_if(starting_, [&](const auto& order) { return now >= order.second + deadline(); });
    if (accepted_ == none) goal_ = accepted_ = std::nullopt;
}

Replicas RoleFleet::missing() const { return std::max(none, desired().value_or(none) - ready()); }

// Replicas that were ordered after the inventory was read are the first to go.
Replicas RoleFleet::unready_kept() const {
    if (!inventory_.unready_removed_first) return none;
    const Replicas listed = inventory_.expected.value_or(ready() + missing());
    return std::clamp(listed - ready() - *inventory_.unready_removed_first, none, missing());
}

// Replicas of the goal that are not ready, starting or lost. Negative if too many are listed.
Replicas RoleFleet::unaccounted() const {
    Replicas count = std::max(none, goal_.value_or(none) - ready()) - lost_;
    for (const auto& order : starting_) count = count - order.first;
    return count;
}

// A higher goal starts replicas. A lower one removes those that are not ready first, newest first.
void RoleFleet::follow_goal(TimePoint at) {
    const std::optional<Replicas> goal = std::max(open_, settled());
    if (goal < goal_) startup_.ordered(std::min(goal.value_or(none), startup_.highest_order()), ready(), at);
    if (goal <= ready_ || blocked() > none) startup_.forget_unclear_order();
    if (goal && goal < goal_ && ready_ > goal) draining_since_ = at;
    if (std::exchange(goal_, goal) != goal) goal_at_ = at;
    if (!ready_) return;
    if (unaccounted() > none) starting_.emplace_back(unaccounted(), goal_at_);
    Replicas surplus = none - unaccounted();
    while (!starting_.empty() && surplus > none) {
        deduct(starting_.back().first, surplus);
        if (starting_.back().first == none) starting_.pop_back();
    }
    deduct(lost_, surplus);
}

// Counts do not show which replica became ready. It is taken to be one that was still expected.
bool RoleFleet::follow_ready(Replicas ready, TimePoint now) {
    const bool rose = std::exchange(ready_, ready) < ready;
    if (unaccounted() > none) {
        if (!settings_.classic) {
            replaced_ = replaced_ + unaccounted();
            replaced_at_ = now;
        }
        lost_ = lost_ + unaccounted();
        lost_at_ = now;
        startup_.forget_orders();
    }
    const bool grew = rose && (!starting_.empty() || !goal_);
    Replicas started = none - unaccounted();
    for (auto& [count, since] : starting_) {
        if (now < since + deadline()) deduct(count, started);
    }
    for (auto& order : starting_) deduct(order.first, started);
    replaced_ = replaced_ - std::clamp(started, none, std::max(none, replaced_));
    deduct(lost_, started);
    std::erase_if(starting_, [](const auto& order) { return order.first == none; });
    return grew;
}

// An inventory stops showing an update once the last old replica has gone, before the new ones are ready.
// If the update makes no progress for a whole deadline, its missing replicas are lost after all.
bool RoleFleet::awaits_replacements(TimePoint now) const {
    if (settings_.classic || rolling_is_any_change_) return false;
    if (inventory_.rolling || rolled_at_ >= replaced_at_ - inventory_lag)
        return now < replaced_at_ + deadline();
    const bool like_a_step = (replaced_.count() - 1) * rollout_steps < goal_.value_or(none).count();
    return like_a_step && (inventory_.ready || inventory_.expected) && now < replaced_at_ + rollout_notice;
}

void RoleFleet::heard_new_engine(TimePoint now) {
    if (inventory_.rolling && replaced_ > none) replaced_at_ = now;
}

Replicas RoleFleet::overdue(TimePoint now) const {
    Replicas late{0};
    for (const auto& [count, since] : starting_) {
        if (now >= since + deadline()) late = late + count;
    }
    return std::min(late, missing() - lost());
}

std::optional<TimePoint> RoleFleet::starting_since() const {
    return starting_.empty() ? std::nullopt : std::optional{starting_.front().second};
}

std::optional<TimePoint> RoleFleet::changing_since() const {
    return starting_.empty() ? draining_since_ : std::optional{starting_.back().second};
}

Replicas RoleFleet::last_size(TimePoint now) const { return now < served_at_ + memory ? served_ : none; }

Seconds RoleFleet::deadline() const {
    if (settings_.deadline > Seconds{0.0}) return settings_.deadline;
    const std::optional<Seconds> measured = settings_.classic ? startup_.measured() : startup_.high();
    const Seconds stated = settings_.classic ? Seconds{0.0} : settings_.startup_time;
    return std::max(deadline_startups * std::max(measured.value_or(stated), stated),
                    measured ? deadline_least : deadline_unmeasured);
}

}  // namespace dynaplan::plan
