#include "connector/decision_record_json.hpp"

#include <string_view>

#include "wire/base/pool_counts.hpp"

namespace dynaplan::connector {

using nlohmann::json;
using port::DecisionRecord;

namespace {

std::optional<DecisionState> state_from(std::string_view name) {
    for (const DecisionState s :
         {DecisionState::published, DecisionState::acknowledged, DecisionState::failed,
          DecisionState::timed_out, DecisionState::superseded}) {
        if (to_string(s) == name) return s;
    }
    return std::nullopt;
}

PoolCounts read_pools(Members& record) {
    const json* object = record.find("pools");
    if (object == nullptr) return {};
    PoolCounts pools;
    bool valid = object->is_object() && object->size() <= PoolConfig::max_pools;
    for (const auto& [name, count] : object->items()) {
        valid = valid && count.is_number_unsigned() && count.get<std::uint64_t>() <= std::uint64_t{INT32_MAX};
        if (valid) pools.push_back({name, Replicas{count.get<std::int64_t>()}});
    }
    if (!valid) record.wrong("pools");
    return pools;
}

}  // namespace

std::string shortened_why(const std::string& why_json) {
    constexpr const char* kept = "remove_workers";
    const auto keep = [](int depth, json::parse_event_t event, const json& parsed) {
        constexpr int depth_of_ids = 3;
        return event == json::parse_event_t::key && depth == 1 ? parsed == kept : depth <= depth_of_ids;
    };
    const json why = json::parse(why_json, keep, false);
    return why.contains(kept) ? why.dump() : "";
}

void write_record(wire::JsonWriter& w, const DecisionRecord& r) {
    w.begin_object().member("decision_id", r.decision_id).member("proposal", r.proposal);
    w.member_if("prefill", count_of(r.prefill)).member_if("decode", count_of(r.decode));
    wire::write_pools(w, r.pools);
    if (r.reason) w.member("reason", to_string(*r.reason));
    w.member("state", to_string(r.state)).member_if("published_wall_ms", r.published_wall_ms);
    w.member("timeout_s", r.timeout.count()).member("forced", r.forced);
    if (!r.why_json.empty()) w.member("why", std::string_view{r.why_json});
    w.end_object();
}

std::string read_record(const json& object, DecisionRecord& r) {
    Members m{object};
    r.decision_id = m.needed("decision_id");
    r.proposal = m.number("proposal").value_or(0);
    r.prefill = m.replicas("prefill");
    r.decode = m.replicas("decode");
    r.pools = read_pools(m);
    r.reason = reason_from(m.text("reason"));  // one that this version does not know is left absent
    if (const auto state = state_from(m.text("state"))) {
        r.state = *state;
    } else {
        m.wrong("state");
    }
    r.published_wall_ms = m.number("published_wall_ms");
    r.timeout = Seconds{std::numeric_limits<double>::infinity()};  // null: none
    if (const json* timeout = m.find("timeout_s")) {
        if (!timeout->is_number()) m.wrong("timeout_s");
        if (timeout->is_number()) r.timeout = Seconds{timeout->get<double>()};
    }
    const json* forced = m.find("forced");
    if (forced != nullptr && !forced->is_boolean()) m.wrong("forced");
    r.forced = forced != nullptr && forced->is_boolean() && forced->get<bool>();
    r.why_json = m.text("why");
    return m.problem();
}

}  // namespace dynaplan::connector
