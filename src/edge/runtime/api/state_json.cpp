#include "runtime/api/state_json.hpp"

#include <cmath>

#include <nlohmann/json.hpp>

#include "runtime/api/outcomes_json.hpp"
#include "runtime/decision_json.hpp"
#include "runtime/engine_findings.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/json_units.hpp"

namespace dynaplan::runtime {

using nlohmann::ordered_json;

namespace {

template <class T>
ordered_json or_null(const std::optional<T>& value) {
    return value ? ordered_json(*value) : ordered_json(nullptr);
}

ordered_json time(std::optional<TimePoint> at) {
    if (!at) return nullptr;
    constexpr double ms_per_second = 1000.0;
    return wire::utc_text_ms(static_cast<std::int64_t>(std::floor(seconds_of(*at) * ms_per_second)));
}

ordered_json inventory(const Service& service) {
    const plan::Planner& planner = service.planner();
    ordered_json out = ordered_json::object();
    for (const Role role : all_roles) {
        if (!has_role(planner.config().mode, role)) continue;
        ordered_json& one = out[std::string{to_string(role)}];
        one["ready"] = planner.ready_at(role, service.now()).count();
        const plan::Inventory& told = planner.inventory(role);
        one["expected"] = or_null(wire::count_of(told.expected ? told.expected : planner.expected(role)));
        one["rolling"] = told.rolling;
        if (told.unready_removed_first) one["unready_removed_first"] = told.unready_removed_first->count();
    }
    return out;
}

ordered_json replicas(const Service& service) {
    const plan::Planner& planner = service.planner();
    ordered_json out = ordered_json::object();
    for (const Role role : all_roles) {
        if (!has_role(planner.config().mode, role)) continue;
        ordered_json& one = out[std::string{to_string(role)}];
        const plan::RoleFleet& fleet = planner.fleet(role);
        one["desired"] = fleet.desired().value_or(fleet.ready()).count();
        one["ready"] = fleet.ready().count();
        one["starting"] = fleet.starting(service.now()).count();
        one["starting_since"] = time(fleet.starting_since());
        one["overdue"] = fleet.overdue(service.now()).count();
        one["lost"] = fleet.lost().count();
        one["gpus_per_replica"] = or_null(wire::count_of(planner.policy().capabilities()[role].num_gpu));
        one["watts_per_replica"] = or_null(fleet.watts());
    }
    return out;
}

ordered_json engines(const Service& service) {
    const plan::Tracker& tracker = service.planner().engines();
    ordered_json out = ordered_json::array();
    for (const Role role : all_roles) {
        for (std::size_t i = 0; i < tracker.reported(role).size(); ++i) {
            const EngineKey key = tracker.key_of(role, i);
            const EngineObservation& seen = tracker.reported(role)[i];
            out.push_back({{"worker_id", key.worker_id},
                           {"dp_rank", key.dp_rank},
                           {"role", to_string(role)},
                           {"silent_s", std::max(0.0, (service.now() - seen.heard_at).count())}});
        }
    }
    return out;
}

ordered_json draining(const Service& service) {
    ordered_json out = ordered_json::array();
    for (const DrainStatus& worker : service.draining()) {
        out.push_back({{"worker_id", worker.worker_id},
                       {"role", to_string(worker.role)},
                       {"decision_id", worker.decision_id},
                       {"running_requests", or_null(worker.running)},
                       {"queued_requests", or_null(worker.queued)},
                       {"drained", worker.drained}});
    }
    return out;
}

ordered_json holds(const Service& service) {
    ordered_json out = ordered_json::array();
    const auto add = [&out](std::string_view role, std::string_view reason, const ordered_json& since,
                            const ordered_json& deadline) {
        out.push_back({{"role", role}, {"reason", reason}, {"since", since}, {"deadline", deadline}});
    };
    for (const Hold& hold : service.holds()) {
        add(to_string(hold.role), to_string(hold.reason), time(hold.since), time(hold.deadline));
    }
    // Before the store has been read the core has not heard of it: that hold ends when it can be.
    for (const Role role : all_roles) {
        if (!has_role(service.planner().config().mode, role)) continue;
        if (const auto retry = service.store_retry())
            add(to_string(role), to_string(Reason::store_unavailable), nullptr, time(*retry));
    }
    return out;
}

ordered_json discovery(const Service& service, const DiscoveryView& view) {
    ordered_json workers = ordered_json::object();
    for (const Role role : all_roles) {
        if (has_role(service.planner().config().mode, role))
            workers[std::string{to_string(role)}] = view.workers[role];
    }
    return {{"backend", view.backend}, {"state", view.stale ? "stale" : "ok"},
            {"reason", view.reason},   {"workers", workers},
            {"refused", view.refused}, {"remarks", view.remarks}};
}

// Of the last reading; its numbers are null while nothing is known. dump() writes null for one that is not
// finite.
ordered_json traffic(const Service& service) {
    const TrafficReadings& readings = service.traffic();
    const port::TrafficSource* source = service.traffic_source();
    const port::TrafficAnswer answer = readings.last ? readings.last->answer : port::TrafficAnswer{};
    std::optional<Traffic> known;
    if (answer.traffic.is_known()) known = answer.traffic.value();
    const EngineLengths lengths = known               ? EngineLengths{known->isl, known->osl}
                                  : source == nullptr ? engine_lengths(service.diagnostics())
                                                      : EngineLengths{};
    const auto value = [&known](auto member) {
        return known ? ordered_json((*known).*member) : ordered_json(nullptr);
    };
    return {
        {"source", source != nullptr ? ordered_json(source->description()) : ordered_json(nullptr)},
        {"state", to_string(answer.traffic.knowledge())},
        {"reason", answer.reason},
        {"window_s", readings.last ? ordered_json(readings.last->window.count()) : ordered_json(nullptr)},
        {"num_req", value(&Traffic::num_req)},
        {"isl", or_null(lengths.isl)},
        {"osl", or_null(lengths.osl)},
        {"kv_hit_rate", known ? or_null(known->kv_hit_rate) : ordered_json(nullptr)},
        {"accept_length", known ? or_null(known->accept_length) : ordered_json(nullptr)},
        {"read_at", time(readings.read_at)},
        {"never_matched", source != nullptr ? source->counts().never_matched : std::vector<std::string>{}},
        {"remarks", answer.remarks},
        {"forecast_by", ordered_json::object()}};
}

ordered_json frontend(const FrontendView& view) {
    const char* state = view.reason.empty() ? "ok" : "partial";
    if (view.read == 0) state = view.source.empty() ? "none" : "unavailable";
    return {{"source", view.source.empty() ? ordered_json(nullptr) : ordered_json(view.source)},
            {"state", state},
            {"frontends", view.read},
            {"reason", view.reason}};
}

}  // namespace

std::string missing_json(const std::vector<Missing>& missing) {
    ordered_json names = ordered_json::array();
    for (const Missing m : missing) names.push_back(to_string(m));
    return ordered_json{{"missing", names}}.dump();
}

std::string state_json(const Service& service, const Surroundings& around, const port::BusCounts& bus,
                       const port::Journal& journal) {
    ordered_json out;
    const std::vector<Missing> missing = service.missing();
    out["ready"] = missing.empty();
    out["missing"] = ordered_json::array();
    for (const Missing m : missing) out["missing"].push_back(to_string(m));
    out["leader"] = service.leading();
    out["listen"] = around.listen;
    out["token_needed"] = around.token_needed;
    out["inventory"] = inventory(service);
    out["replicas"] = replicas(service);
    out["measured"] = ordered_json::parse(measured_json(service.diagnostics()));
    out["attainment"] = ordered_json::parse(attainment_json(service.diagnostics()));
    if (const auto stages = stages_json(service.diagnostics())) out["stages"] = ordered_json::parse(*stages);
    out["engines"] = engines(service);
    out["draining"] = draining(service);
    out["holds"] = holds(service);
    const decision::DecisionRecord* current = service.coordinator().current();
    out["decision"] = current ? ordered_json::parse(decision_json(*current)) : ordered_json(nullptr);
    out["bus"] = {{"transport", around.bus},  {"connected", bus.connected}, {"reason", bus.trouble},
                  {"received", bus.received}, {"decoded", bus.decoded},     {"gaps", bus.gaps},
                  {"refused", bus.refused},   {"errors", bus.errors}};
    if (around.discovery) out["discovery"] = discovery(service, around.discovery());
    out["traffic"] = traffic(service);
    out["frontend"] = frontend(around.frontend ? around.frontend() : FrontendView{});
    out["gateway"] = frontend(around.gateway ? around.gateway() : FrontendView{});
    const std::string store_reason = service.store_reason ? service.store_reason() : "";
    const bool usable = service.coordinator().restored() && store_reason.empty();
    out["store"] = {
        {"kind", around.store}, {"state", usable ? "ok" : "unavailable"}, {"reason", store_reason}};
    if (around.fleet) {
        const FleetView fleet = around.fleet();
        out["fleet"] = {{"environment", fleet.environment},
                        {"place", fleet.place},
                        {"state", fleet.reason.empty() ? "ok" : "unavailable"},
                        {"reason", fleet.reason},
                        {"last", fleet.last}};
    }
    const port::JournalState kept = journal.state();
    out["journal"] = {{"state", kept.degraded ? "degraded" : "ok"},
                      {"reason", kept.reason},
                      {"dropped", journal.dropped()}};
    return out.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

}  // namespace dynaplan::runtime
