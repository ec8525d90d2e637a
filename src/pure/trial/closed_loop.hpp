// Drives a planner and a simulated fleet against each other in virtual time: the fleet's events go to the
// planner, the planner's effects to the fleet. Everything between them that a runtime would do is here in its
// simplest form: wake-ups, traffic questions, decision ids, time-outs. It checks after every step what must
// hold in every run (check()), and keeps what scores and tests are made of.
// Any type with `step(const Event&)` that gives a list of Effect will do for a planner, and any that Scales
// for a fleet.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/effect.hpp"
#include "core/event.hpp"
#include "core/reasons.hpp"
#include "sim/fleet.hpp"

namespace dynaplan::trial {

template <class P>
concept Steps = requires(P& planner, const Event& event) {
    planner.step(event).begin();
    planner.step(event).end();
};

// sim::Fleet describes these members.
template <class F>
concept Scales = requires(F& fleet, TimePoint now, std::vector<Event>& events, const ScaleTo& decision) {
    fleet.next_time().has_value();
    fleet.run_until(now, events);
    fleet.apply(decision, now, DecisionId{});
    fleet.ask_traffic(Seconds{}, now);
    has_role(fleet.mode(), Role{});
    fleet.target(Role{}) * fleet.gpus_of(Role{});
    fleet.pool_targets().empty();
};

struct LoopLimits {
    PerRole<Replicas> minimum{Replicas{1}, Replicas{1}};
    std::optional<Gpus> budget;        // none: unlimited
    Seconds decision_timeout{1800.0};  // then an open decision has timed out (DESIGN 6)
    bool explained = true;             // every change has to name its reason for the role
    PerRole<std::optional<Replicas>> maximum{};
    std::vector<PoolConfig> pools{};  // without `gpus`, a pool has those of its role
};

struct Decision {
    TimePoint at{};
    DecisionId id{};
    ScaleTo scale_to;
};

// What a tick had to say of each role.
struct TickNote {
    TimePoint at{};
    PerRole<std::optional<Reason>> load;
    PerRole<std::optional<Reason>> throughput;
    // A hold stood in the way of at least one role, or an empty engine misses the target already.
    bool held = false;
};

// How often a decision broke a rule.
struct Breaches {
    std::int64_t minimum = 0;
    std::int64_t budget = 0;
};

template <Steps P, Scales F = sim::Fleet>
class ClosedLoop {
public:
    ClosedLoop(P& planner, F& fleet, LoopLimits limits)
        : planner_{planner}, fleet_{fleet}, limits_{std::move(limits)} {}

    void run_until(TimePoint end) {
        while (!failed_) {
            // Plain numbers, since this runs for every pass.
            const double fleet_s = seconds_of(fleet_.next_time().value_or(sim::end_of_time));
            const double wake_s = seconds_of(wake_.value_or(sim::end_of_time));
            const double next_s = std::min(fleet_s, std::min(wake_s, seconds_of(timeout_at())));
            if (next_s > seconds_of(end) || next_s == seconds_of(sim::end_of_time)) break;
            const TimePoint next = at_seconds(next_s);
            // Events of a time come before the wake-up of that time (step protocol).
            if (fleet_s == next_s) {
                batch_.clear();
                fleet_.run_until(next, batch_);
                for (const Event& event : batch_) feed(event);
            } else if (timeout_at() == next) {
                const DecisionId id = open_->id;
                open_.reset();
                feed({next, DecisionOutcome{id, OutcomeKind::timed_out}});
            } else {
                wake_.reset();
                guard_against_standstill(next);
                feed({next, TickDue{}});
            }
        }
    }

    void feed(const Event& event) {
        step(event);
        while (!answers_.empty()) {
            const Event answer = std::move(answers_.front());
            answers_.pop_front();
            step(answer);
        }
    }

    [[nodiscard]] const std::vector<Decision>& decisions() const { return decisions_; }
    // What broke a rule of every run, one line each; the first few are kept.
    [[nodiscard]] const std::vector<std::string>& violations() const { return violations_; }
    [[nodiscard]] const Breaches& breaches() const { return breaches_; }
    [[nodiscard]] std::int64_t ticks() const { return ticks_; }
    [[nodiscard]] const std::vector<TickNote>& notes() const { return notes_; }
    [[nodiscard]] std::int64_t refusals() const { return refusals_; }
    [[nodiscard]] std::int64_t timeouts() const { return timeouts_; }
    // These two empty their lists, for long runs.
    std::vector<TickNote> take_notes() { return std::exchange(notes_, {}); }
    void forget_decisions() { decisions_.clear(); }

private:
    struct Open {
        DecisionId id{};
        TimePoint since{};
    };
    static constexpr std::size_t violations_kept = 20;
    static constexpr int wakes_at_one_time_most = 100;

    [[nodiscard]] TimePoint timeout_at() const {
        return open_ ? open_->since + limits_.decision_timeout : sim::end_of_time;
    }

    // A planner that asks for a wake-up at the time that it is would keep time from going on.
    void guard_against_standstill(TimePoint now) {
        wakes_here_ = now == last_wake_ ? wakes_here_ + 1 : 1;
        last_wake_ = now;
        if (wakes_here_ <= wakes_at_one_time_most) return;
        violate(now, "simulation stalled: a wake-up was rescheduled for the same time");
        failed_ = true;
    }

    void step(const Event& event) {
        if (const auto* outcome = std::get_if<DecisionOutcome>(&event.body)) {
            if (open_ && open_->id == outcome->decision_id) open_.reset();
            timeouts_ += outcome->outcome == OutcomeKind::timed_out;
        }
        for (const Effect& effect : planner_.step(event)) {
            if (effect.at != event.at) violate(event.at, "effect timestamp differs from its event");
            std::visit([&](const auto& body) { take(event.at, body); }, effect.body);
        }
    }

    void take(TimePoint now, const ScaleTo& s) {
        check(now, s);
        const PerRole<std::optional<Replicas>> wanted{s.prefill, s.decode};
        const auto changes = [&](Role role) { return wanted[role] && *wanted[role] != fleet_.target(role); };
        if (!changes(Role::prefill) && !changes(Role::decode) && s.pools == fleet_.pool_targets()) {
            refuse(now, s, Refusal::unchanged);
            return;
        }
        if (open_ && !s.cancels) {
            refuse(now, s, Refusal::conflict);
            return;
        }
        if (open_) answers_.push_back({now, DecisionOutcome{open_->id, OutcomeKind::superseded}});
        const DecisionId id = next_id_++;
        open_ = Open{id, now};
        answers_.push_back({now, DecisionPublished{s.proposal, id}});
        decisions_.push_back({now, id, s});
        fleet_.apply(s, now, id);
    }
    void take(TimePoint now, const TrafficWanted& wanted) { fleet_.ask_traffic(wanted.window, now); }
    void take(TimePoint now, const StudyWanted& wanted) {
        answers_.push_back({now, SeriesStudied{wanted.series}});
    }
    void take(TimePoint, const WakeAt& wake) { wake_ = wake.at; }
    void take(TimePoint now, const ConfigRefused& refused) {
        violate(now, "config refused: " + refused.message);
    }
    void take(TimePoint now, const DiagnosticsReport& report) {
        const Diagnostics& d = report.diagnostics;
        TickNote note{now, d.load_decision_reason_of, d.throughput_decision_reason_of,
                      !report.holds.empty() || report.best_reachable_ttft || report.best_reachable_itl};
        for (const Role role : all_roles) {
            if (!note.load[role]) note.load[role] = d.load_decision_reason;
            if (!note.throughput[role]) note.throughput[role] = d.throughput_decision_reason;
        }
        notes_.push_back(note);
        ++ticks_;
    }

    void refuse(TimePoint now, const ScaleTo& s, Refusal reason) {
        ++refusals_;
        answers_.push_back({now, DecisionRefused{s.proposal, reason}});
    }

    // Never below the minimum, never over the budget, nothing without a reason.
    void check(TimePoint now, const ScaleTo& s) {
        const PerRole<std::optional<Replicas>> wanted{s.prefill, s.decode};
        Gpus gpus{};
        for (const Role role : all_roles) {
            const std::string name{to_string(role)};
            if (!has_role(fleet_.mode(), role)) {
                if (wanted[role]) violate(now, name + ": role does not exist in this mode");
                continue;
            }
            const Replicas n = wanted[role].value_or(fleet_.target(role));
            gpus = gpus + n * fleet_.gpus_of(role);
            if (!wanted[role]) continue;
            if (n < limits_.minimum[role]) {
                ++breaches_.minimum;
                violate(now, name + ": target " + std::to_string(n.count()) + " is below the minimum");
            }
            if (n > limits_.maximum[role].value_or(n))
                violate(now, name + ": target " + std::to_string(n.count()) + " is above the maximum");
            if (n == fleet_.target(role) || !limits_.explained) continue;
            const auto& why = s.why.role[role];
            if (!why || (!why->load_reason && !why->throughput_reason && why->clamps.empty())) {
                violate(now, name + ": target changed without a reason");
            }
        }
        if (!limits_.pools.empty()) gpus = check_pools(now, s);
        if (limits_.budget && gpus > *limits_.budget) {
            ++breaches_.budget;
            violate(now,
                    "targets require " + std::to_string(gpus.count()) + " GPUs, which exceeds the budget");
        }
        if (s.reason == Reason::no_change || s.reason == Reason::disabled) {
            violate(now, "invalid decision reason " + std::string{to_string(s.reason)});
        }
    }

    // Every pool has a count within its bounds, and the roles have the sums. Returns the GPUs of all.
    Gpus check_pools(TimePoint now, const ScaleTo& s) {
        Gpus gpus{};
        PerRole<Replicas> sum;
        for (const PoolConfig& pool : limits_.pools) {
            const std::optional<Replicas> named = count_of(s.pools, pool.name);
            if (!named) violate(now, "pool " + pool.name + ": the decision has no count");
            const std::int64_t n = named.value_or(Replicas{}).count();
            breaches_.minimum += n < pool.min_replicas ? 1 : 0;
            if (n < pool.min_replicas || n > pool.max_replicas.value_or(n))
                violate(now, "pool " + pool.name + ": target " + std::to_string(n) + " is out of bounds");
            sum[pool.role] = sum[pool.role] + Replicas{n};
            gpus = gpus + Replicas{n} * (pool.gpus ? Gpus{*pool.gpus} : fleet_.gpus_of(pool.role));
        }
        if (s.prefill.value_or(sum.prefill) != sum.prefill || s.decode.value_or(sum.decode) != sum.decode)
            violate(now, "a role's target is not the sum of its pools");
        return gpus;
    }

    void violate(TimePoint now, const std::string& what) {
        if (violations_.size() < violations_kept) {
            violations_.push_back("t=" + std::to_string(seconds_of(now)) + ": " + what);
        }
    }

    P& planner_;
    F& fleet_;
    LoopLimits limits_;
    std::vector<Event> batch_;
    std::deque<Event> answers_;  // published, refused, superseded: fed after the step that caused them
    std::optional<TimePoint> wake_;
    std::optional<Open> open_;
    DecisionId next_id_ = 0;
    TimePoint last_wake_{};
    int wakes_here_ = 0;
    bool failed_ = false;

    std::vector<Decision> decisions_;
    std::vector<std::string> violations_;
    std::vector<TickNote> notes_;
    Breaches breaches_;
    std::int64_t ticks_ = 0;
    std::int64_t refusals_ = 0;
    std::int64_t timeouts_ = 0;
};

}  // namespace dynaplan::trial
