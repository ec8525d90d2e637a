#include "app/serve/serve_parts.hpp"

#include <optional>

namespace dynaplan::app {

decision::CoordinatorConfig coordinator_config(const AppConfig& c) {
    return {c.decisions.timeout_from == TimeoutFrom::publication ? decision::TimeoutFrom::publication
                                                                 : decision::TimeoutFrom::first_refusal,
            c.decisions.timeout};
}

std::string foreign_change(const decision::StoredState& known, const decision::StoredState& seen) {
    const auto text = [](const decision::StoredState& s) {
        const auto count = [](const std::optional<Replicas>& n) {
            return n ? std::to_string(n->count()) : "unset";
        };
        return "decision " + (s.current ? std::to_string(*s.current) : "unset") + ", prefill " +
               count(s.prefill) + ", decode " + count(s.decode);
    };
    const bool same =
        known.revision == seen.revision && known.prefill == seen.prefill && known.decode == seen.decode;
    if (same) return {};
    return "another process has written to the store: " + text(seen) + " (before: " + text(known) +
           "); using the stored values";
}

std::optional<PredictedLoad> predicted_load(const runtime::TickValues& found) {
    if (!found.predicted_num_req) return std::nullopt;
    return PredictedLoad{*found.predicted_num_req, found.predicted_isl.value_or(0.0),
                         found.predicted_osl.value_or(0.0)};
}

}  // namespace dynaplan::app
