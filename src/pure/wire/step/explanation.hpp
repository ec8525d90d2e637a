// Why a role is what it is, for people and for programs: what the last tick saw, what it was compared with,
// and which change would have made another outcome. Made from a diagnostics report alone, so that a running
// planner and a journal explain themselves in the same words. Nothing can fail.
#pragma once

#include <string>

#include "core/effect.hpp"
#include "core/units.hpp"

namespace dynaplan::wire {

// Some sentences: "3 ready. Load scaling: no_change; ITL is estimated at 28.1 to 35.2 ms: more when every
// engine is above 50 ms, fewer when every engine is below 40 ms."
[[nodiscard]] std::string explanation_of(Role, const DiagnosticsReport&);

// {"t": ..., "roles": {"decode": {"text": ..., "why": {...}}}, "holds": [...]}. `at` is the time of the
// report.
void append_explanation_json(std::string& out, TimePoint at, const DiagnosticsReport&);

}  // namespace dynaplan::wire
