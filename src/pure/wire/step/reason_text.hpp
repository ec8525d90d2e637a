// Reasons in plain words, for explanations.
#pragma once

#include <string_view>

#include "core/reasons.hpp"

namespace dynaplan::wire {

struct ReasonText {
    std::string_view cause;  // completes "because"; empty for reasons that need no explanation
    std::string_view end{};  // completes "This ends when"; empty for reasons that are no wait
    bool expires = false;    // the deadline of its hold is an end, and not only the next check
};

[[nodiscard]] ReasonText reason_text(Reason);

}  // namespace dynaplan::wire
