// Why a role is what it is, for people and for programs: what the last tick saw, what it was compared with,
// and which change would have made another outcome. Made from a diagnostics report alone, so that a running
// planner and a journal explain themselves in the same words. Nothing can fail.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/effect.hpp"
#include "core/units.hpp"

namespace dynaplan::wire {
class JsonWriter;
}

namespace dynaplan::explain {

// The stages and holds of a role in one line. With `now`, it says how long each wait lasts.
[[nodiscard]] std::string explanation_of(Role, const DiagnosticsReport&, std::optional<TimePoint> now = {});

// What a running planner knows in addition to the report.
struct ExplanationContext {
    bool advisory = false;
    std::optional<TimePoint> now;
    std::string wakes_on{};               // the series that would wake a fleet at zero; empty if none would
    std::optional<Seconds> quiet_for{};   // since they last showed a request
    std::optional<Seconds> pause_left{};  // of a pause that has an end
    bool is_unapplied = false;            // the last proposal was refused, or its decision has failed
};

// The result of the tick or the holds that prevent one: "Keeping 3 replicas, because ... (reason)."
[[nodiscard]] std::string conclusion_of(Role, const DiagnosticsReport&, const ExplanationContext&);
// The replica counts, then one line for each stage.
[[nodiscard]] std::vector<std::string> stage_lines(Role, const DiagnosticsReport&);
// A few words on what made a role change to `target`, and what clamped it: "63 > 20 queued requests [step]".
[[nodiscard]] std::string change_detail(Role, const RoleWhy&, Replicas target);
// "56% to 100%" if the histograms leave that much doubt, and else empty.
[[nodiscard]] std::string attainment_range(const MeasuredOutcomes&);
// The mean TTFT and ITL that are known, each after `separator`.
[[nodiscard]] std::string mean_latencies(const MeasuredOutcomes&, const std::string& separator);
// A clause that names RoleWhy::missing_capability and the setting that supplies it.
[[nodiscard]] std::string missing_capability_text(Role, const RoleWhy&);
// One text for a hot engine, for a slow engine, and for each symptom that scaling does not cure.
[[nodiscard]] std::vector<std::string> stage_findings(const Stages&, std::optional<TimePoint> now);

// Writes further members of a role, or of the whole explanation if no role is given.
using ExtraMembers = std::function<void(wire::JsonWriter&, std::optional<Role>)>;

// {"t": ..., "roles": {"decode": {"text": ..., "why": {...}}}, "holds": [...]}. `at` is the time of the
// report.
void append_explanation_json(std::string& out, TimePoint at, const DiagnosticsReport&,
                             const ExtraMembers& = {});

}  // namespace dynaplan::explain
