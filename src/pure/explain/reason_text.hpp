// Reasons in plain words, for explanations.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/effect.hpp"
#include "core/reasons.hpp"
#include "core/stages.hpp"

namespace dynaplan::explain {

struct ReasonText {
    std::string_view cause;  // completes "because"; empty for reasons that need no explanation
    std::string_view end{};  // completes "This ends when"; empty for reasons that are no wait
    bool expires = false;    // the deadline of its hold is an end, and not only the next check
};

// In the words of the classic policy, which do not change.
[[nodiscard]] ReasonText reason_text(Reason);
// In the words of the default policy, which docs/reference/reasons.md quotes. A trial and each safety limit
// have words of their own, although they share their reasons with other rules.
[[nodiscard]] ReasonText reason_text(Reason, const Stages&);
// The words for a hold, in the policy that `why` comes from.
[[nodiscard]] ReasonText hold_text(Reason, const RoleWhy& why);
// "Scale-down is blocked", or whatever else the hold prevents. `scaling`: the same tick changes the count.
[[nodiscard]] std::string hold_effect(Reason, bool scaling);
// Why a role keeps its count, if no hold says so.
[[nodiscard]] Reason unchanged_reason(const RoleWhy&);
// For programs: the reasons that a role's conclusion and findings give in words. Holds come first.
[[nodiscard]] std::vector<Reason> stated_reasons(Role, const DiagnosticsReport&);
// What was proposed, what was decided, and why. Completes "A safety limit".
[[nodiscard]] std::string safety_change(const SafetyResult&, Replicas decided);

}  // namespace dynaplan::explain
