#include "wire/step/json_effect.hpp"

#include "wire/base/dom_parser.hpp"
#include "wire/step/json_effect_reader.hpp"
#include "wire/step/json_fields.hpp"

namespace dynaplan::wire {

void json_fields(auto& field, Is<MarginParts> auto& m) {
    field("drift", m.drift);
    field("rises", m.rises);
    field("losses", m.losses);
    field("error", m.error);
}

void json_fields(auto& field, Is<SafetyResult> auto& s) {
    field("limit", s.limit, FieldRule::required);
    field("proposed", s.proposed);
}

void json_fields(auto& field, Is<TrialResult> auto& t) {
    field("symptom", t.symptom, FieldRule::required);
    field("level", t.level);
    field("replicas", t.replicas);
}

void json_fields(auto& field, Is<BaselineResult> auto& b) {
    field("symptom", b.symptom, FieldRule::required);
    field("level", b.level);
    field("retry_at", b.retry_at);
}

void json_fields(auto& field, Is<LossReserve> auto& r) {
    field("replicas", r.replicas);
    field("losses", r.losses);
    field("within_s", r.within);
}

void json_fields(auto& field, Is<Tuning> auto& t) {
    field("forecast", t.forecast, FieldRule::required);
    field("margin", t.margin);
    field("window_s", t.window);
    field("minimum", t.minimum);
    field("tested_s", t.tested);
    field("attainment", t.attainment);
    field("replicas", t.replicas);
    field("reaches_setting", t.reaches_setting);
    field("replicas_to_reach", t.replicas_to_reach, FieldRule::if_set);
    field("since_burst_s", t.since_burst, FieldRule::if_set);
    field("reserve_lasts_s", t.reserve_lasts, FieldRule::if_set);
    field("left_out_for_s", t.left_out_for, FieldRule::if_set);
    field("load_factor", t.load_factor, FieldRule::if_set);
    field("headroom_relief", t.headroom_relief, FieldRule::if_set);
    field("loss_reserve", t.loss_reserve, FieldRule::if_set);
}

void json_fields(auto& field, Is<ObstacleResult> auto& o) {
    field("pool", o.pool, FieldRule::if_set);
    field("unschedulable", o.unschedulable, FieldRule::if_set);
    field("disrupted", o.disrupted, FieldRule::if_set);
    field("cause", o.cause, FieldRule::if_set);
}

void json_fields(auto& field, Is<PoolResult> auto& p) {
    field("name", p.name, FieldRule::required);
    field("replicas", p.replicas);
    field("ready", p.ready);
    field("unavailable", p.unavailable, FieldRule::if_set);
    field("reason", p.reason);
    field("price", p.price, FieldRule::if_set);
    field("replica_rps", p.replica_rps, FieldRule::if_set);
    field("price_per_million_tokens", p.price_per_million_tokens, FieldRule::if_set);
    field("startup_s", p.startup, FieldRule::if_set);
    field("losses_per_day", p.losses_per_day, FieldRule::if_set);
    field("unavailable_since", p.unavailable_since, FieldRule::if_set);
}

void json_fields(FieldWriter& field, const DemandResult& d) {
    field("basis", d.basis);
    field("load", d.load, FieldRule::if_set);
    field("most_load", d.most_load, FieldRule::if_set);
    field("forecast", d.forecast, FieldRule::if_set);
    field("margin", d.margin, FieldRule::if_set);
    field("margin_parts", d.margin_parts, FieldRule::if_set);
    field("forecast_error", d.forecast_error, FieldRule::if_set);
    field("burst_floor", d.burst_floor, FieldRule::if_set);
    field("long_prompt_share", d.long_prompt_share, FieldRule::if_set);
    field("long_prompt_tokens", d.long_prompt_tokens, FieldRule::if_set);
    if (d.sparse_engines > 0) field("sparse_engines", d.sparse_engines);
    field("requests_uncounted", d.requests_uncounted, FieldRule::if_set);
    field("horizon_s", d.horizon);
    field("traffic_disagrees", d.traffic_disagrees);
    field("waiting", d.waiting, FieldRule::if_set);
    field("rejected_rps", d.rejected_rps, FieldRule::if_set);
}

void json_fields(FieldWriter& field, const CapacityResult& c) {
    field("bottleneck", c.bottleneck);
    field("utilization", c.utilization, FieldRule::if_set);
    field("attainment", c.attainment, FieldRule::if_set);
    field("attainment_source", c.attainment_source);
    field("estimated_attainment", c.estimated_attainment, FieldRule::if_set);
    field("gain", c.gain, FieldRule::if_set);
    field("learned_limit", c.learned_limit, FieldRule::if_set);
    field("extrapolated_from", c.extrapolated_from, FieldRule::if_set);
    field("rps_min", c.rps_min, FieldRule::if_set);
    field("rps_max", c.rps_max, FieldRule::if_set);
}

void json_fields(FieldWriter& field, const StageResult& s) {
    field("replicas", s.replicas);
    field("reason", s.reason);
}

void json_fields(FieldWriter& field, const EngineBreach& b) {
    field("kind", b.kind);
    field("value", b.value);
    field("limit", b.limit);
}

void json_fields(FieldWriter& field, const ScheduleResult& s) {
    field("name", s.name);
    field("replicas", s.replicas);
    field("begins_in_s", s.begins_in);
    field("ends_in_s", s.ends_in);
    field("rps", s.rps, FieldRule::if_set);
    field("capacity_unknown", s.capacity_unknown, FieldRule::if_set);
}

void json_fields(FieldWriter& field, const Stages& s) {
    field("demand", s.demand);
    field("capacity", s.capacity);
    field("recommend", s.recommend);
    field("stabilize", s.stabilize);
    field("hold", s.hold);
    field("limit", s.limit);
    field("hot_engine", s.hot_engine, FieldRule::if_set);
    field("slow_engine", s.slow_engine, FieldRule::if_set);
    field("scale_down_at", s.scale_down_at, FieldRule::if_set);
    field("breach", s.breach, FieldRule::if_set);
    field("schedule", s.schedule, FieldRule::if_set);
    field("schedule_maximum", s.schedule_maximum, FieldRule::if_set);
    field("trial", s.trial, FieldRule::if_set);
    field("baselines", s.baselines, FieldRule::if_set);
    field("pools", s.pools, FieldRule::if_set);
    field("reference_pool", s.reference_pool, FieldRule::if_set);
    field("spare", s.spare, FieldRule::if_set);
    field("without_pool", s.without_pool, FieldRule::if_set);
    field("in_two_pools", s.in_two_pools, FieldRule::if_set);
    field("safety", s.safety, FieldRule::if_set);
    field("obstacles", s.obstacles, FieldRule::if_set);
    field("tuning", s.tuning, FieldRule::if_set);
}

void json_fields(FieldWriter& field, const RoleWhy& y) {
    field("ready", y.ready);
    field("expected", y.expected, FieldRule::if_set);
    field("engines", y.engines);
    field("engines_left_out", y.engines_left_out);
    field("engines_untrusted", y.engines_untrusted, FieldRule::if_set);
    field("estimate_max_ms", y.estimate_max, FieldRule::if_set);
    field("estimate_min_ms", y.estimate_min, FieldRule::if_set);
    field("target_ms", y.target, FieldRule::if_set);
    field("threshold_ms", y.threshold, FieldRule::if_set);
    field("best_reachable_ms", y.best_reachable, FieldRule::if_set);
    field("load_reason", y.load_reason, FieldRule::if_set);
    field("throughput_reason", y.throughput_reason, FieldRule::if_set);
    field("load_desired", y.load_desired, FieldRule::if_set);
    field("throughput_desired", y.throughput_desired, FieldRule::if_set);
    field("demand_rps", y.demand_rps, FieldRule::if_set);
    field("engine_rps", y.engine_rps, FieldRule::if_set);
    field("minimum", y.minimum, FieldRule::if_set);
    field("floor", y.floor, FieldRule::if_set);
    field("maximum", y.maximum, FieldRule::if_set);
    field("clamps", y.clamps, FieldRule::if_set);
    field("held", y.held, FieldRule::if_set);
    field("needed", y.needed, FieldRule::if_set);
    if (y.unavailable > Replicas{0}) field("unavailable", y.unavailable);
    field("missing_capability", y.missing_capability, FieldRule::if_set);
    field("stages", y.stages, FieldRule::if_set);
}

// Of a tick's explanation, only the request rate, the attainment, their origins, what is added to the load,
// the baselines, the pools, the tuning, the safety limit and `held` are read.
void json_fields(FieldReader& field, DemandResult& d) {
    field("basis", d.basis);
    field("margin", d.margin);
    field("margin_parts", d.margin_parts);
    field("forecast_error", d.forecast_error);
    field("long_prompt_share", d.long_prompt_share);
    field("long_prompt_tokens", d.long_prompt_tokens);
    field("burst_floor", d.burst_floor);
    field("most_load", d.most_load);
}

void json_fields(FieldReader& field, CapacityResult& c) {
    field("attainment", c.attainment);
    field("attainment_source", c.attainment_source);
    field("estimated_attainment", c.estimated_attainment);
    field("gain", c.gain);
    field("learned_limit", c.learned_limit);
}

void json_fields(FieldReader& field, Stages& s) {
    field("demand", s.demand, FieldRule::required);
    field("capacity", s.capacity, FieldRule::required);
    field("trial", s.trial);
    field("baselines", s.baselines);
    field("pools", s.pools);
    field("safety", s.safety);
    field("tuning", s.tuning);
}

void json_fields(FieldReader& field, RoleWhy& y) {
    field("demand_rps", y.demand_rps);
    field("held", y.held);
    field("stages", y.stages, FieldRule::required);
}

void json_fields(auto& field, Is<Why> auto& why) {
    for (const Role role : all_roles) field(to_string(role), why.role[role], FieldRule::if_set);
}

void json_fields(auto& field, Is<Hold> auto& h) {
    field("role", h.role, FieldRule::required);
    field("reason", h.reason, FieldRule::required);
    field("since", h.since, FieldRule::required);
    field("deadline", h.deadline);
}

void json_fields(auto& field, Is<MeasuredOutcomes> auto& m) {
    field("window_s", m.window);
    field("requests", m.requests);
    field("ttft_ms", m.ttft, FieldRule::if_set);
    field("itl_ms", m.itl, FieldRule::if_set);
    field("itl_max_ms", m.itl_max, FieldRule::if_set);
    field("departed", m.departed, FieldRule::if_set);
    field("attainment", m.attainment, FieldRule::if_set);
    field("attainment_min", m.attainment_min, FieldRule::if_set);
    field("attainment_max", m.attainment_max, FieldRule::if_set);
    field("waiting", m.waiting, FieldRule::if_set);
    field("rejected_rps", m.rejected_rps, FieldRule::if_set);
}

void json_fields(auto& field, Is<DispatcherResult> auto& d) {
    field("name", d.name, FieldRule::required);
    field("in_flight", d.in_flight);
    field("granted", d.granted);
    field("limit", d.limit);
    field("fault", d.fault, FieldRule::if_set);
    field("backlog", d.backlog, FieldRule::if_set);
    if (reading<decltype(field)> || d.deadline_in) field("deadline_in_s", d.deadline_in, FieldRule::any_sign);
    field("ends_in_s", d.ends_in, FieldRule::if_set);
    field("late", d.late, FieldRule::if_set);
}

void json_fields(auto& field, Is<BatchResult> auto& b) {
    field("state", b.state, FieldRule::required);
    field("spare", b.spare);
    field("requests_per_s", b.rps);
    field("input_tokens_per_s", b.input_tokens_per_s);
    field("tokens_per_s", b.tokens_per_s);
    field("load", b.load);
    field("prefill_load", b.prefill_load, FieldRule::if_set);
    field("dispatchers", b.dispatchers);
}

void json_fields(auto& field, Is<DiagnosticsReport> auto& e) {
    auto& d = e.diagnostics;
    field("estimated_ttft_ms", d.estimated_ttft);
    field("estimated_itl_ms", d.estimated_itl);
    field("predicted_num_req", d.predicted_num_req);
    field("predicted_isl", d.predicted_isl);
    field("predicted_osl", d.predicted_osl);
    field("predicted_kv_hit_rate", d.predicted_kv_hit_rate);
    field("engine_rps_prefill", d.engine_rps.prefill);
    field("engine_rps_decode", d.engine_rps.decode);
    field("throughput_lower_bound_prefill", d.throughput_lower_bound.prefill);
    field("throughput_lower_bound_decode", d.throughput_lower_bound.decode);
    field("load_decision_reason", d.load_decision_reason);
    field("throughput_decision_reason", d.throughput_decision_reason);
    field("load_decision_reason_prefill", d.load_decision_reason_of.prefill);
    field("load_decision_reason_decode", d.load_decision_reason_of.decode);
    field("throughput_decision_reason_prefill", d.throughput_decision_reason_of.prefill);
    field("throughput_decision_reason_decode", d.throughput_decision_reason_of.decode);
    field("ready_prefill", e.ready.prefill);
    field("ready_decode", e.ready.decode);
    field("expected_prefill", e.expected.prefill);
    field("expected_decode", e.expected.decode);
    field("recommended_prefill", e.recommended.prefill);
    field("recommended_decode", e.recommended.decode);
    field("best_reachable_ttft_ms", e.best_reachable_ttft);
    field("best_reachable_itl_ms", e.best_reachable_itl);
    field("startup_s", e.startup, FieldRule::if_set);
    field("shrink_after_s", e.shrink_after, FieldRule::if_set);
    field("correction_prefill", e.correction.prefill, FieldRule::if_set);
    field("correction_decode", e.correction.decode, FieldRule::if_set);
    field("predicted_num_req_low", e.predicted_num_req_low, FieldRule::if_set);
    field("predicted_num_req_high", e.predicted_num_req_high, FieldRule::if_set);
    field("ttft_over_estimate", e.ttft_over_estimate, FieldRule::if_set);
    field("itl_over_estimate", e.itl_over_estimate, FieldRule::if_set);
    field("measured", e.measured, FieldRule::if_set);
    // The journal of a model without dispatchers does not grow by this.
    if (reading<decltype(field)> || (e.batch && !e.batch->dispatchers.empty())) field("batch", e.batch);
    field("why", e.why);
    field("holds", e.holds);
    field("ran_load", e.ran_load);
    field("ran_throughput", e.ran_throughput);
    field("fpm_observed", e.fpm_observed);
    field("fpm_repeated", e.fpm_repeated);
    field("fpm_outliers", e.fpm_outliers);
    field("fpm_ignored", e.fpm_ignored);
    field("engines_stuck", e.engines_stuck);
    field("engines_silent", e.engines_silent);
}

// append_effect_json writes `proposal` or what became of it. EffectLineReader keeps `why` as text.
void json_fields(auto& field, Is<ScaleTo> auto& e) {
    if constexpr (reading<decltype(field)>) {
        e.reason = Reason::no_change;
        field("proposal", e.proposal);
    }
    field("prefill", e.prefill);
    field("decode", e.decode);
    field("pools", e.pools, FieldRule::if_set);
    field("reason", e.reason);
    field("cancels", e.cancels, FieldRule::if_set);
    if constexpr (!reading<decltype(field)>) field("why", e.why);
}

void json_fields(auto& field, Is<TrafficWanted> auto& e) { field("window_s", e.window); }
void json_fields(auto& field, Is<StudyWanted> auto& e) { field("series", e.series, FieldRule::required); }
void json_fields(auto& field, Is<WakeAt> auto& e) { field("at", e.at); }
void json_fields(auto& field, Is<ConfigRefused> auto& e) { field("message", e.message); }

namespace {

using EffectForm = BodyForm<EffectBody>;
constexpr std::array effect_forms{
    EffectForm::of<DiagnosticsReport>("diagnostics"),
    EffectForm::of<ScaleTo>("scale_to"),
    EffectForm::of<WakeAt>("wake_at"),
    EffectForm::of<TrafficWanted>("traffic_wanted"),
    EffectForm::of<ConfigRefused>("error"),
    EffectForm::of<StudyWanted>("study_wanted"),
};
static_assert(effect_forms.size() == std::variant_size_v<EffectBody>);

}  // namespace

void append_effect_json(std::string& out, const Effect& effect) { append_effect_json(out, effect, {}); }

void append_effect_json(std::string& out, const Effect& effect, const ProposalFate& fate) {
    FieldWriter field{out};
    field.begin_object().member("t", seconds_of(effect.at));
    field("effect", form_name(effect_forms, effect.body));
    if (const auto* scale_to = std::get_if<ScaleTo>(&effect.body)) {
        field(fate.decision_id ? "decision_id" : "proposal", fate.decision_id.value_or(scale_to->proposal));
        if (!fate.decision_id) field("refused", fate.refused, FieldRule::if_set);
    }
    std::visit([&field](const auto& body) { json_fields(field, body); }, effect.body);
    field.end_object();
}

void append_done(std::string& out, TimePoint t) {
    JsonWriter{out}.begin_object().member("t", seconds_of(t)).member("effect", "done").end_object();
}

void append_error(std::string& out, std::optional<TimePoint> t, std::string_view message) {
    JsonWriter w{out};
    w.begin_object().member_or_null("t", t ? std::optional{seconds_of(*t)} : std::nullopt);
    w.member("effect", "error").member("message", message).end_object();
}

void append_why_json(std::string& out, const Why& why) { FieldWriter{out}.write(why); }
void append_role_why_json(std::string& out, const RoleWhy& why) { FieldWriter{out}.write(why); }
void append_stages_json(std::string& out, const Stages& stages) { FieldWriter{out}.write(stages); }
void append_measured_json(std::string& out, const MeasuredOutcomes& m) { FieldWriter{out}.write(m); }
void append_batch_json(std::string& out, const BatchResult& batch) { FieldWriter{out}.write(batch); }
void append_holds_json(std::string& out, const std::vector<Hold>& holds) { FieldWriter{out}.write(holds); }

EffectLineReader::EffectLineReader() : parser_{std::make_unique<DomParser>()} {}
EffectLineReader::~EffectLineReader() = default;
EffectLineReader::EffectLineReader(EffectLineReader&&) noexcept = default;
EffectLineReader& EffectLineReader::operator=(EffectLineReader&&) noexcept = default;

Result<Effect> EffectLineReader::read(std::string_view line) {
    why_.clear();
    simdjson::dom::object root;
    if (parser_->parse(line).get(root) != simdjson::SUCCESS) return failure("effect is not a JSON object");
    FieldReader field{root};
    Effect effect;
    std::string_view name;
    if (!field("t", effect.at) || !field("effect", name)) return failure("effect has no timestamp or name");
    const auto* const form = std::ranges::find(effect_forms, name, &EffectForm::name);
    if (form != effect_forms.end()) form->read(field, effect.body);
    if (form == effect_forms.end() || !field.finish().empty()) return failure("unknown effect");
    if (const auto why = name == "scale_to" ? field.take("why") : std::nullopt) why_ = simdjson::minify(*why);
    return effect;
}

}  // namespace dynaplan::wire
