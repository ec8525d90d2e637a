#include "runtime/decision_json.hpp"

#include <optional>

#include <nlohmann/json.hpp>

#include "runtime/removals.hpp"
#include "wire/base/date_time.hpp"

namespace dynaplan::runtime {

std::string decision_json(const decision::DecisionRecord& record) {
    using nlohmann::ordered_json;
    const auto count = [](const std::optional<Replicas>& n) {
        return n ? ordered_json(n->count()) : ordered_json(nullptr);
    };
    ordered_json out;
    out["decision_id"] = record.decision_id;
    out["state"] = to_string(record.state);
    out["prefill"] = count(record.prefill);
    out["decode"] = count(record.decode);
    for (const PoolCount& pool : record.pools) out["pools"][pool.name] = pool.replicas.count();
    out["reason"] = record.reason ? ordered_json(to_string(*record.reason)) : ordered_json(nullptr);
    out["published_at"] = record.published_wall_ms
                              ? ordered_json(wire::utc_text_ms(*record.published_wall_ms))
                              : ordered_json(nullptr);
    out["timeout_s"] = record.timeout.count();
    const Removals removals = removals_of(record);
    out[removals_key] = {{"prefill", removals.prefill}, {"decode", removals.decode}};
    ordered_json why = ordered_json::parse(record.why_json, nullptr, false);
    if (why.is_object()) why.erase(removals_key);
    out["why"] = why.is_discarded() ? ordered_json(nullptr) : std::move(why);
    return out.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

}  // namespace dynaplan::runtime
