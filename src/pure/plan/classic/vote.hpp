// What the engines of one role would have: more replicas, fewer, or no change, with the reason and the
// numbers behind it.
//
// sla:  up if all estimates are above the target, down if all are below target * sensitivity (core semantics
// 5). easy: up if any engine's queue or KV use passes a threshold, down if all are below another.
//
// Only preset dynamo has sla votes. Under the default preset, an easy vote also asks whether the survivors of
// a scale-down would stay below the threshold, and grows by as many replicas as the queue needs.
#pragma once

#include <optional>
#include <string_view>

#include "core/config.hpp"
#include "core/effect.hpp"
#include "core/tick.hpp"
#include "plan/classic/signal.hpp"
#include "plan/fleet/roster.hpp"

namespace dynaplan::plan {

struct Vote {
    Reason reason = Reason::insufficient_data;
    std::optional<Replicas> desired;  // empty: no opinion, for `reason`
    // Of the estimates, milliseconds; empty without one. Easy votes have none.
    std::optional<Millis> estimate_max;
    std::optional<Millis> estimate_min;
    std::optional<Millis> estimate_mean;
    std::int64_t engines = 0;             // that had an estimate
    std::optional<Room> room;             // of the survivors; empty where estimates say nothing of it
    std::string_view missing_capability;  // without which there is no vote
    Millis target{0.0};
    Millis threshold{0.0};
};

// A role as a vote sees it.
struct Electorate {
    Role role{};
    Replicas ready{};  // n
    Replicas base{};   // what growth adds to: n, or the standing target where that is larger
    Replicas minimum{};
    const Roster* roster = nullptr;
    SignalInput input;
};

class Voting {
public:
    explicit Voting(const PlannerConfig& config) : config_{config} {}
    [[nodiscard]] Vote sla(const Signal&, const Electorate&) const;
    [[nodiscard]] Vote easy(const Electorate&) const;

private:
    [[nodiscard]] double sensitivity() const {  // share of the target
        return static_cast<double>(config_.load_scaling_down_sensitivity) / 100.0;
    }
    [[nodiscard]] bool checks_survivors() const { return !config_.follows_dynamo(); }

    [[nodiscard]] Millis target_of(Latency) const;
    [[nodiscard]] Replicas step(const Electorate&) const;

    struct EasyRule;
    [[nodiscard]] std::optional<EasyRule> easy_rule(const Electorate&) const;

    const PlannerConfig& config_;
};

}  // namespace dynaplan::plan
