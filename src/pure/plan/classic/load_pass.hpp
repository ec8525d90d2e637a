// The load pass of a tick: what the engines' own reports ask for, before any clamp.
//
// Gates come first (an earlier change in progress, no reports, a count that does not match), then the votes,
// then the votes are combined to one load value per role. Under preset dynamo, the two sides of a deployment
// combine as in core semantics 6 and 7. Otherwise no unknown side silences the other.
#pragma once

#include <optional>

#include "core/config.hpp"
#include "core/tick.hpp"
#include "model/role_model.hpp"
#include "plan/classic/role_facts.hpp"
#include "plan/classic/vote.hpp"
#include "plan/fleet/roster.hpp"

namespace dynaplan::plan {

struct LoadInput {
    TimePoint now{};
    PerRole<RoleFacts> roles;
    FpmSnapshot fpm;
    LastTraffic traffic;
};

struct LoadProposal {
    bool decided = false;  // false: nothing is proposed, for `reason`
    PerRole<std::optional<Replicas>>
        value;  // load values; without an opinion of its own a role may have none
    std::optional<Reason> reason;
    PerRole<std::optional<Reason>> reason_of;
    PerRole<std::optional<Room>> room;  // of the survivors of a scale-down; empty where nothing is known
    std::optional<Vote> ttft;           // the votes behind it; easy votes stand under their role's latency
    std::optional<Vote> itl;
    PerRole<std::int64_t> silent{};  // engines left out
    PerRole<std::int64_t> stuck{};
};

class LoadPass {
public:
    explicit LoadPass(const PlannerConfig& config) : config_{config}, roster_rule_{config} {}
    [[nodiscard]] LoadProposal run(const LoadInput&);

private:
    void combine_single(const LoadInput&, LoadProposal&);
    void combine_disagg(const LoadInput&, LoadProposal&);
    void combine_agg(const LoadInput&, LoadProposal&);
    void combine_per_role(const LoadInput&, LoadProposal&);
    void decide_side(const LoadInput&, Role, LoadProposal&);

    // The gates that a role's votes stand behind; empty when they may vote.
    [[nodiscard]] std::optional<Reason> gate(const LoadInput&, Role);
    [[nodiscard]] Electorate electorate(const LoadInput&, Role) const;
    [[nodiscard]] Vote vote(const LoadInput&, Role, const Signal&) const;
    Vote& side_vote(const LoadInput&, Role, LoadProposal&) const;

    PlannerConfig config_;
    RosterRule roster_rule_;
    PerRole<Roster> rosters_;
};

}  // namespace dynaplan::plan
