// A pause of a deployment's scaling, and its text in an annotation or in the decision store:
//
//     true    false    2030-01-31T18:00:00Z    replicas=4    prefill=2,decode=4,until=2030-01-31T18:00:00Z
//
// Any other text pauses too.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan::wire {

struct WorkerGraph;

struct Pause {
    std::string message{};  // one sentence
    bool unreadable = false;
    PerRole<std::optional<Replicas>> pinned{};  // a role without a count is left as it is
    std::optional<TimePoint> until{};           // Unix time

    [[nodiscard]] bool pins() const { return pinned.prefill || pinned.decode; }
    bool operator==(const Pause&) const = default;
};

// Empty for `false`, and for a pause that has ended. `replicas` counts the role `own`. `source` completes
// "Scaling is paused by".
std::optional<Pause> read_pause(std::string_view text, Role own, const std::string& source,
                                TimePoint unix_time);
std::string pause_text(const Pause&);

// What the annotations of all workloads say together.
std::optional<Pause> find_pause(const WorkerGraph&, TimePoint unix_time);

}  // namespace dynaplan::wire
