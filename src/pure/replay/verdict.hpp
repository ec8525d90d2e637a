// The one answer to "on how many replicas do these targets hold?", for people and for pipelines.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "replay/sizing_run.hpp"

namespace dynaplan::replay {

// The most replicas that the targets may take.
struct AllowedReplicas {
    std::optional<Replicas> total;  // of all roles together
    PerRole<std::optional<Replicas>> role;

    [[nodiscard]] bool any() const { return total || role.prefill || role.decode; }
};

// If several apply, the verdict has the last one.
enum class VerdictKind : std::uint8_t {
    holds,
    too_many_replicas,
    unknown_capacity,
    no_load,
    unreachable,
    incomplete,  // a part of the recording is missing or unusable
};
[[nodiscard]] std::string_view to_string(VerdictKind);

struct Verdict {
    VerdictKind kind = VerdictKind::holds;
    // The recommended counts at the peak. Empty unless the targets are known to hold on them.
    PerRole<std::optional<Replicas>> replicas;
    std::string message;  // with the remedy

    [[nodiscard]] bool ok() const { return kind == VerdictKind::holds; }
};

// `sizing` is null if no planner ran. `faults` name what is missing from the recording.
[[nodiscard]] Verdict judge(const Sizing* sizing, const std::vector<std::string>& faults,
                            const AllowedReplicas&);

}  // namespace dynaplan::replay
