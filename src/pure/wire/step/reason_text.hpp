// Reasons in plain words, for explanations.
#pragma once

#include <string>
#include <string_view>

#include "core/reasons.hpp"
#include "core/stages.hpp"

namespace dynaplan::wire {

struct ReasonText {
    std::string_view cause;  // completes "because"; empty for reasons that need no explanation
    std::string_view end{};  // completes "This ends when"; empty for reasons that are no wait
    bool expires = false;    // the deadline of its hold is an end, and not only the next check
};

[[nodiscard]] ReasonText reason_text(Reason);
// A trial uses the reasons of other rules for its order and its wait. This gives its own words for them,
// and those of the safety limit that acts.
[[nodiscard]] ReasonText reason_text(Reason, const Stages&);
// One sentence on what was proposed, what was decided, and why.
[[nodiscard]] std::string safety_finding(const SafetyResult&, Replicas decided);

}  // namespace dynaplan::wire
