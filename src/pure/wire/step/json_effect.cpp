#include "wire/step/json_effect.hpp"

#include <variant>

#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::wire {

namespace {

std::optional<std::string_view> name_of(const std::optional<Reason>& r) {
    return r ? std::optional{to_string(*r)} : std::nullopt;
}

void write_stage(JsonWriter& w, std::string_view name, const StageResult& stage) {
    w.key(name).begin_object().member("replicas", stage.replicas.count());
    w.member("reason", to_string(stage.reason)).end_object();
}

void write_engine(JsonWriter& w, std::string_view name, const std::optional<EngineKey>& engine) {
    if (!engine) return;
    w.key(name).begin_object().member("worker_id", std::string_view{engine->worker_id});
    w.member("dp_rank", engine->dp_rank).end_object();
}

void write_stages(JsonWriter& w, const Stages& s) {
    w.key("stages").begin_object();
    w.key("demand").begin_object().member("basis", to_string(s.demand.basis));
    w.member_if("load", s.demand.load).member_if("forecast", s.demand.forecast);
    w.member_if("margin", s.demand.margin);
    w.member("horizon_s", s.demand.horizon.count());
    w.member("traffic_disagrees", s.demand.traffic_disagrees);
    w.member_if("waiting", s.demand.waiting).member_if("rejected_rps", s.demand.rejected_rps).end_object();
    w.key("capacity").begin_object().member("bottleneck", to_string(s.capacity.bottleneck));
    w.member_if("utilization", s.capacity.utilization);
    w.member_if("attainment", s.capacity.attainment);
    w.member("attainment_source", to_string(s.capacity.attainment_source));
    w.member_if("estimated_attainment", s.capacity.estimated_attainment).end_object();
    write_stage(w, "recommend", s.recommend);
    write_stage(w, "stabilize", s.stabilize);
    write_stage(w, "hold", s.hold);
    write_stage(w, "limit", s.limit);
    write_engine(w, "hot_engine", s.hot_engine);
    write_engine(w, "slow_engine", s.slow_engine);
    if (s.scale_down_at) w.member("scale_down_at", seconds_of(*s.scale_down_at));
    if (const auto& breach = s.breach) {
        w.key("breach").begin_object().member("kind", to_string(breach->kind));
        w.member("value", breach->value).member("limit", breach->limit).end_object();
    }
    if (const auto& range = s.schedule) {
        w.key("schedule").begin_object().member("name", range->name);
        w.member("replicas", range->replicas.count()).member("begins_in_s", range->begins_in.count());
        w.member("ends_in_s", range->ends_in.count()).member_if("rps", range->rps);
        if (range->capacity_unknown) w.member("capacity_unknown", true);
        w.end_object();
    }
    w.end_object();
}

void write_role_why(JsonWriter& w, const RoleWhy& y) {
    w.begin_object().member("ready", y.ready.count()).member_if("expected", count_of(y.expected));
    w.member("engines", y.engines).member("engines_left_out", y.engines_left_out);
    if (y.engines_untrusted > 0) w.member("engines_untrusted", y.engines_untrusted);
    w.member_if("estimate_max_ms", count_of(y.estimate_max))
        .member_if("estimate_min_ms", count_of(y.estimate_min));
    w.member_if("target_ms", count_of(y.target)).member_if("threshold_ms", count_of(y.threshold));
    w.member_if("best_reachable_ms", count_of(y.best_reachable));
    w.member_if("load_reason", name_of(y.load_reason));
    w.member_if("throughput_reason", name_of(y.throughput_reason));
    w.member_if("load_desired", count_of(y.load_desired));
    w.member_if("throughput_desired", count_of(y.throughput_desired));
    w.member_if("demand_rps", y.demand_rps).member_if("engine_rps", y.engine_rps);
    w.member_if("minimum", count_of(y.minimum)).member_if("floor", count_of(y.floor));
    w.member_if("maximum", count_of(y.maximum));
    if (!y.clamps.empty()) {
        w.key("clamps").begin_array();
        for (const ClampStage s : y.clamps) w.value(to_string(s));
        w.end_array();
    }
    w.member_if("held", name_of(y.held)).member_if("needed", count_of(y.needed));
    if (y.unavailable > Replicas{0}) w.member("unavailable", y.unavailable.count());
    if (!y.missing_capability.empty()) w.member("missing_capability", y.missing_capability);
    if (y.stages) write_stages(w, *y.stages);
    w.end_object();
}

void write_why(JsonWriter& w, const Why& why) {
    w.begin_object();
    for (const Role role : all_roles) {
        if (!why.role[role]) continue;
        w.key(to_string(role));
        write_role_why(w, *why.role[role]);
    }
    w.end_object();
}

void write_body(JsonWriter& w, const ScaleTo& e, const ProposalFate& fate) {
    w.member("effect", "scale_to");
    if (fate.decision_id) {
        w.member("decision_id", *fate.decision_id);
    } else {
        w.member("proposal", e.proposal);
        if (fate.refused) w.member("refused", to_string(*fate.refused));
    }
    w.member_or_null("prefill", count_of(e.prefill)).member_or_null("decode", count_of(e.decode));
    w.member("reason", to_string(e.reason));
    if (e.cancels) w.member("cancels", true);
    w.key("why");
    write_why(w, e.why);
}

void write_body(JsonWriter& w, const TrafficWanted& e, const ProposalFate&) {
    w.member("effect", "traffic_wanted").member("window_s", e.window.count());
}

void write_reasons(JsonWriter& w, const Diagnostics& d) {
    w.member_or_null("load_decision_reason", name_of(d.load_decision_reason));
    w.member_or_null("throughput_decision_reason", name_of(d.throughput_decision_reason));
    w.member_or_null("load_decision_reason_prefill", name_of(d.load_decision_reason_of.prefill));
    w.member_or_null("load_decision_reason_decode", name_of(d.load_decision_reason_of.decode));
    w.member_or_null("throughput_decision_reason_prefill", name_of(d.throughput_decision_reason_of.prefill));
    w.member_or_null("throughput_decision_reason_decode", name_of(d.throughput_decision_reason_of.decode));
}

void write_holds(JsonWriter& w, const std::vector<Hold>& holds) {
    w.begin_array();
    for (const Hold& h : holds) {
        w.begin_object().member("role", to_string(h.role)).member("reason", to_string(h.reason));
        w.member("since", seconds_of(h.since));
        w.member_or_null("deadline", h.deadline ? std::optional{seconds_of(*h.deadline)} : std::nullopt);
        w.end_object();
    }
    w.end_array();
}

void write_measured(JsonWriter& w, const MeasuredOutcomes& m) {
    w.begin_object().member("window_s", m.window.count()).member("requests", m.requests);
    w.member_if("ttft_ms", count_of(m.ttft)).member_if("itl_ms", count_of(m.itl));
    w.member_if("attainment", m.attainment).member_if("attainment_min", m.attainment_min);
    w.member_if("attainment_max", m.attainment_max).member_if("waiting", m.waiting);
    w.member_if("rejected_rps", m.rejected_rps).end_object();
}

void write_body(JsonWriter& w, const DiagnosticsReport& e, const ProposalFate&) {
    const Diagnostics& d = e.diagnostics;
    w.member("effect", "diagnostics");
    w.member_or_null("estimated_ttft_ms", count_of(d.estimated_ttft));
    w.member_or_null("estimated_itl_ms", count_of(d.estimated_itl));
    w.member_or_null("predicted_num_req", d.predicted_num_req);
    w.member_or_null("predicted_isl", d.predicted_isl).member_or_null("predicted_osl", d.predicted_osl);
    w.member_or_null("predicted_kv_hit_rate", d.predicted_kv_hit_rate);
    w.member_or_null("engine_rps_prefill", d.engine_rps.prefill);
    w.member_or_null("engine_rps_decode", d.engine_rps.decode);
    w.member("throughput_lower_bound_prefill", d.throughput_lower_bound.prefill.count());
    w.member("throughput_lower_bound_decode", d.throughput_lower_bound.decode.count());
    write_reasons(w, d);
    w.member_or_null("ready_prefill", count_of(e.ready.prefill));
    w.member_or_null("ready_decode", count_of(e.ready.decode));
    w.member_or_null("expected_prefill", count_of(e.expected.prefill));
    w.member_or_null("expected_decode", count_of(e.expected.decode));
    w.member_or_null("recommended_prefill", count_of(e.recommended.prefill));
    w.member_or_null("recommended_decode", count_of(e.recommended.decode));
    w.member_or_null("best_reachable_ttft_ms", count_of(e.best_reachable_ttft));
    w.member_or_null("best_reachable_itl_ms", count_of(e.best_reachable_itl));
    w.member_if("startup_s", count_of(e.startup));
    w.member_if("shrink_after_s", count_of(e.shrink_after));
    w.member_if("correction_prefill", e.correction.prefill)
        .member_if("correction_decode", e.correction.decode);
    w.member_if("predicted_num_req_low", e.predicted_num_req_low)
        .member_if("predicted_num_req_high", e.predicted_num_req_high);
    w.member_if("ttft_over_estimate", e.ttft_over_estimate)
        .member_if("itl_over_estimate", e.itl_over_estimate);
    if (e.measured) write_measured(w.key("measured"), *e.measured);
    w.key("why");
    write_why(w, e.why);
    w.key("holds");
    write_holds(w, e.holds);
    w.member("ran_load", e.ran_load).member("ran_throughput", e.ran_throughput);
    w.member("fpm_observed", e.fpm_observed).member("fpm_repeated", e.fpm_repeated);
    w.member("fpm_outliers", e.fpm_outliers).member("fpm_ignored", e.fpm_ignored);
    w.member("engines_stuck", e.engines_stuck).member("engines_silent", e.engines_silent);
}

void write_body(JsonWriter& w, const StudyWanted& e, const ProposalFate&) {
    w.member("effect", "study_wanted").member("series", to_string(e.series));
}

void write_body(JsonWriter& w, const WakeAt& e, const ProposalFate&) {
    w.member("effect", "wake_at").member("at", seconds_of(e.at));
}

void write_body(JsonWriter& w, const ConfigRefused& e, const ProposalFate&) {
    w.member("effect", "error").member("message", e.message);
}

}  // namespace

void append_effect_json(std::string& out, const Effect& effect) { append_effect_json(out, effect, {}); }

void append_effect_json(std::string& out, const Effect& effect, const ProposalFate& fate) {
    JsonWriter w{out};
    w.begin_object().member("t", seconds_of(effect.at));
    std::visit([&](const auto& body) { write_body(w, body, fate); }, effect.body);
    w.end_object();
}

void append_done(std::string& out, TimePoint t) {
    JsonWriter{out}.begin_object().member("t", seconds_of(t)).member("effect", "done").end_object();
}

void append_error(std::string& out, std::optional<TimePoint> t, std::string_view message) {
    JsonWriter w{out};
    w.begin_object().member_or_null("t", t ? std::optional{seconds_of(*t)} : std::nullopt);
    w.member("effect", "error").member("message", message).end_object();
}

void append_why_json(std::string& out, const Why& why) {
    JsonWriter w{out};
    write_why(w, why);
}

void append_role_why_json(std::string& out, const RoleWhy& why) {
    JsonWriter w{out};
    write_role_why(w, why);
}

void append_measured_json(std::string& out, const MeasuredOutcomes& measured) {
    JsonWriter w{out};
    write_measured(w, measured);
}

void append_holds_json(std::string& out, const std::vector<Hold>& holds) {
    JsonWriter w{out};
    write_holds(w, holds);
}

}  // namespace dynaplan::wire
