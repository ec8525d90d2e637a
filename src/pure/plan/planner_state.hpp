// Reads and writes planner checkpoints, and carries learned state over to other settings.
// proto/journal.md describes the format.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "plan/planner.hpp"

namespace dynaplan::plan {

struct LoadedState {
    Planner planner;
    // How this program differs from the one that wrote the checkpoint, such as in the policy revision.
    // If empty, the same events lead to the same effects.
    std::vector<std::string> differences;
};

struct CarriedState {
    Planner planner;
    std::vector<std::string> kept;  // for the log
    std::vector<std::string> lost;
};

class StoredState {
public:
    [[nodiscard]] static std::string write(Planner&);
    [[nodiscard]] static Result<LoadedState> read(std::string_view state);

    // Returns a planner for `config` that knows what `old` has learned. Call resume() before its first event.
    [[nodiscard]] static CarriedState carry_over(Planner& old, const PlannerConfig& config);

    // "classic" or "pipeline".
    [[nodiscard]] static std::string policy_name(const Planner&);

    // These two make a planner follow the decisions in a journal instead of its own.
    static void make_advisory(Planner&);
    static void adopt(Planner&, const ScaleTo&);

private:
    static Result<LoadedState> read_version_9(std::string_view body);
    static Result<LoadedState> read_version_10(std::string_view body);
    static void leave_removed_rules(LoadedState&);
    static void read_fleet_version_1(Planner&, StateReader&);
    static void copy_fleet(Planner& from, Planner& to);
};

}  // namespace dynaplan::plan
