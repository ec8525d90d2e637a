#include "core/event.hpp"

#include "core/text.hpp"

namespace dynaplan {

std::string_view to_string(OutcomeKind k) {
    return enum_name(k, {"acknowledged", "failed", "timed_out", "superseded"});
}

std::string_view to_string(Refusal r) {
    return enum_name(r, {"unchanged", "not_ready", "conflict", "store"});
}

std::string_view to_string(Series s) { return enum_name(s, {"num_req", "isl", "osl"}); }

std::string_view to_string(DecisionState s) {
    return enum_name(s, {"published", "acknowledged", "failed", "timed_out", "superseded"});
}

}  // namespace dynaplan
