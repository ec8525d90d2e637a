#include "plan/pipeline/explain/outcome.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// The reason of a role in the terms that decisions and Dynamo's gauges use. The stages hold the details.
Reason summary_of(const RoleStages& c) {
    const auto [count, reason] = c.limited.result;
    if (reason == Reason::safety_limit) return reason;
    if (c.recommended.result.reason == Reason::scale_from_zero && count > c.facts.tick.desired())
        return Reason::scale_from_zero;
    if (count == c.facts.tick.desired()) {
        const bool content = reason == Reason::no_change || reason == Reason::minimum_applied ||
                             reason == Reason::floor_applied || reason == Reason::scale;
        if (c.facts.capacity.unreachable && c.facts.demand.basis != DemandBasis::idle &&
            (content || reason == Reason::insufficient_data ||
             c.recommended.result.reason == Reason::scale_down))
            return Reason::sla_unreachable;
        return content ? Reason::no_change : reason;
    }
    if (count < c.facts.tick.desired())
        return reason == Reason::budget_capped || reason == Reason::scale ? reason : Reason::scale_down;
    return reason == Reason::latency_breach || reason == Reason::backlog || reason == Reason::unserved_demand
               ? Reason::scale_up
               : reason;
}

// Where only the minimum or a traffic reading moved the role, the load reason still says what is missing.
Reason load_reason_of(const RoleStages& c, const PlannerConfig& config) {
    if (!config.enable_load_scaling && !c.facts.tick.restraint.closed) return Reason::disabled;
    if (c.facts.demand.measured || c.facts.tick.fleet.breach ||
        c.limited.result.replicas == c.facts.tick.desired())
        return summary_of(c);
    return c.facts.tick.fleet.engines == 0 ? Reason::no_fpm_data : Reason::insufficient_data;
}

// Which role speaks for the deployment.
int urgency_of(const RoleStages& c) {
    const Replicas count = c.limited.result.replicas;
    if (count != c.facts.tick.desired()) return count > c.facts.tick.desired() ? 4 : 3;
    if (c.recommended.result.replicas > c.facts.tick.counted_replicas || c.facts.growth.hold ||
        c.limited.safety)
        return 2;
    return summary_of(c) == Reason::no_change ? 0 : 1;
}

DemandBasis basis_of(const RoleStages& c) {
    if (c.recommended.from_traffic) return DemandBasis::traffic;
    if (c.facts.growth.symptom == Symptom::saturation) return DemandBasis::saturation;
    const bool unserved =
        c.facts.growth.symptom == Symptom::rejections || c.facts.growth.symptom == Symptom::queue;
    return unserved && c.facts.demand.measured ? DemandBasis::unserved : c.facts.demand.basis;
}

// Where the tuned minimum needs more replicas than the forecast does, it is stated as the forecast.
void write_forecast(const Facts& facts, Stages& s) {
    const Demand& demand = facts.demand;
    const double ranks = facts.tick.ranks;
    const double engines = facts.capacity.engines_for(demand.forecast);
    s.demand.load = demand.load / ranks;
    const auto needed = [&facts](double load) {
        return facts.tick.replicas_for(facts.capacity.engines_for(load));
    };
    if (needed(demand.forecast_with(demand.doubt.most())) > needed(demand.forecast))
        s.demand.most_load = demand.most() / ranks;
    s.demand.forecast = demand.forecast / ranks;
    s.demand.margin = demand.margin / ranks;
    s.demand.forecast_error = demand.error;
    if (demand.forecast > 0.0) s.capacity.utilization = demand.forecast / engines;
    if (demand.minimum > Replicas{0}) s.demand.burst_floor = static_cast<double>(demand.minimum.count());
    if (facts.tuned_minimum() > facts.tick.replicas_for(engines)) {
        if (s.demand.basis == demand.basis) s.demand.basis = DemandBasis::bursts;
        s.demand.forecast = s.demand.burst_floor;
        s.capacity.utilization = facts.capacity.usable_share;
        s.demand.margin = 0.0;
    }
    s.demand.margin_parts = MarginParts{.error = *s.demand.margin};
    s.capacity.gain = ratio(demand.fixed_margin.value_or(demand.tuning.margin), demand.error);
    s.tuning = facts.tick.tuning;
    if (!s.tuning || !(facts.losses.share > 0.0)) return;
    const Replicas reserve = facts.with_loss_reserve(demand.load) -
                             facts.tick.replicas_for(facts.capacity.engines_for(demand.load));
    s.tuning->loss_reserve = LossReserve{reserve, facts.losses.losses, facts.losses.within};
}

// A refused scale-down has one reason in decisions and metrics. Its stage tells the cause, unless that is the
// room for fluctuations of the load.
Reason stabilize_reason_of(const RoleStages& c) {
    const auto [kept, reason] = c.stabilized.result;
    const Facts& facts = c.facts;
    if (!c.stabilized.enough) return reason;
    if (kept > *c.stabilized.enough)
        return facts.tick.fleet.breach ? Reason::latency_breach : Reason::backlog;
    if (!facts.demand.measured) return Reason::no_fpm_data;
    if (facts.demand.doubt.unheard > 0.0) return Reason::engines_missing;
    const Replicas for_hidden = facts.tick.replicas_for(facts.capacity.engines_for(facts.demand.hidden_load));
    return for_hidden >= kept ? Reason::unserved_demand : reason;
}

Stages stages_of(const RoleStages& c, const Cost& cost, const Evidence& evidence,
                 const std::optional<MeasuredOutcomes>& measured) {
    Stages s;
    s.demand.basis = basis_of(c);
    s.demand.horizon = c.facts.demand.horizon;
    s.demand.traffic_disagrees =
        c.facts.demand.traffic.disagrees && c.facts.growth.symptom != Symptom::traffic_count;
    if (c.facts.demand.measured) write_forecast(c.facts, s);
    s.capacity.bottleneck = cost.bottleneck;
    if (c.facts.capacity.usable_share < 1.0) s.capacity.learned_limit = c.facts.capacity.usable_share;
    if (c.facts.growth.symptom)
        s.trial = {*c.facts.growth.symptom, c.facts.growth.level, c.recommended.on_trial};
    s.baselines = c.facts.growth.baselines;
    s.demand.waiting = evidence.waiting(c.facts.tick.role);
    s.demand.rejected_rps = evidence.rejected_rps();
    s.demand.rejected_at_engines = evidence.rejected_at_engines();
    const bool hidden = c.facts.demand.capped && !s.demand.waiting && !evidence.has_rejections();
    if (!hidden) s.capacity.attainment = s.capacity.estimated_attainment = c.facts.capacity.attainment;
    if (measured && measured->attainment) {
        s.capacity.attainment = measured->attainment;
        s.capacity.attainment_source = AttainmentSource::measured;
    } else if (hidden) {
        s.capacity.attainment_source = AttainmentSource::unknown;
    }
    s.recommend = c.recommended.result;
    s.stabilize = {c.stabilized.result.replicas, stabilize_reason_of(c)};
    s.hold = c.held.result;
    s.limit = c.limited.result;
    s.safety = c.limited.safety;
    s.schedule = c.recommended.range;
    return s;
}

// What the engines' work says about the requests, and about the engines' own limits.
void write_measurements(const Meter& meter, double tokens_per_pass, Stages& s) {
    const Cost& cost = meter.cost();
    if (!cost.known) return;
    if (cost.prompt_tokens > 0.0) s.demand.isl = ratio(cost.prompt_tokens, cost.computed_share);
    if (cost.decode_passes > 0.0) s.demand.osl = 1.0 + cost.decode_passes * tokens_per_pass;
    constexpr double seen_factor = 1.3;  // single passes exceed a lasting batch by this much
    if (meter.largest_batch() > 0.0 && cost.batch > seen_factor * meter.largest_batch())
        s.capacity.extrapolated_from = meter.largest_batch();
    meter.find_wrong_limits(s.capacity);
}

// Names the prompts that miss the TTFT target on an idle engine, if they alone spend the error budget.
void write_long_prompts(const Meter& meter, const PlannerConfig& config, Stages& s) {
    constexpr double fewest_prompts = 3.0;
    const Cost& cost = meter.cost();
    if (!cost.known || cost.per_token <= 0.0 || cost.ttft_unreachable() ||
        s.demand.basis == DemandBasis::idle)
        return;
    const double tokens = cost.prompt_tokens + (cost.configured.ttft - cost.best.ttft) / cost.per_token;
    const double count = meter.prompt_tokens().count_above(tokens);
    if (count < fewest_prompts) return;
    const double share = count / meter.prompt_tokens().count_above(0.0);
    const double allowed = allowed_misses(config.ttft_percentile, config);
    // The lengths are estimates, so measured outcomes overrule them.
    const bool met =
        s.capacity.attainment_source == AttainmentSource::measured && s.capacity.attainment >= 1.0 - allowed;
    if (share <= allowed || met) return;
    s.demand.long_prompt_share = share;
    s.demand.long_prompt_tokens = tokens;
}

void write_estimates(const RoleStages& c, const Cost& cost, double tokens_per_pass,
                     const PlannerConfig& config, RoleWhy& why, TickResult& out) {
    const FleetSummary& fleet = c.facts.tick.fleet;
    if (fleet.ttft.count > 0.0) out.diagnostics.estimated_ttft = Seconds{fleet.ttft.most};
    if (fleet.pass.count > 0.0) out.diagnostics.estimated_itl = Seconds{fleet.pass.most / tokens_per_pass};
    if (cost.ttft_unreachable()) why.best_reachable = out.best_reachable_ttft = Seconds{cost.best.ttft};
    if (cost.itl_unreachable())
        why.best_reachable = out.best_reachable_itl = Seconds{cost.best.pass / tokens_per_pass};
    const bool prefill = c.facts.tick.role == Role::prefill;
    const Spread& spread = prefill ? fleet.ttft : fleet.pass;
    if (spread.count <= 0.0) return;
    why.estimate_max = Seconds{spread.most / (prefill ? 1.0 : tokens_per_pass)};
    why.estimate_min = Seconds{spread.least / (prefill ? 1.0 : tokens_per_pass)};
    why.target = prefill ? config.ttft : config.itl;
    why.threshold = *why.target * static_cast<double>(config.load_scaling_down_sensitivity) / 100.0;
}

// A figure that the reports do not support is left out.
void withhold_unmeasured(const RoleStages& c, const Meter& meter, RoleWhy& why, Stages& s) {
    s.demand.sparse_engines = c.facts.tick.fleet.sparse;
    s.demand.requests_uncounted = !meter.counts_requests();
    if (s.demand.sparse_engines == 0 && !s.demand.requests_uncounted) return;
    why.demand_rps = why.engine_rps = s.demand.osl = std::nullopt;
    s.capacity.extrapolated_from = s.capacity.rps_min = s.capacity.rps_max = std::nullopt;
    if (s.demand.sparse_engines == 0) return;
    s.demand.load = s.demand.most_load = s.demand.forecast = s.demand.margin = s.demand.isl = std::nullopt;
    s.demand.margin_parts.reset();
    s.capacity.utilization = s.capacity.estimated_attainment = std::nullopt;
    if (s.capacity.attainment_source == AttainmentSource::estimated) s.capacity.attainment.reset();
}

}  // namespace

void write_role(const RoleStages& c, const Meter& meter, const Evidence& evidence, double tokens_per_pass,
                const PlannerConfig& config, TickResult& out) {
    const RoleTick& tick = c.facts.tick;
    const Role role = tick.role;
    const TrafficAdvice& traffic = c.facts.demand.traffic;
    RoleWhy& why = out.why.role[role].emplace();
    why.stages = stages_of(c, meter.cost(), evidence, out.measured);
    write_measurements(meter, tokens_per_pass, *why.stages);
    write_long_prompts(meter, config, *why.stages);
    if (c.limited.result.reason == c.stabilized.result.reason && tick.counted_replicas > config.minimum(role))
        why.stages->scale_down_at = c.stabilized.scale_down_at;
    if (auto& breach = why.stages->breach = tick.fleet.cause; breach && breach->kind == BreachKind::itl)
        *breach = {BreachKind::itl, breach->value / tokens_per_pass, breach->limit / tokens_per_pass};
    why.ready = tick.ready;
    why.expected = tick.expected;
    why.minimum = std::max(config.minimum(role), tick.restraint.min_replicas);
    why.engines = tick.fleet.engines;
    why.engines_left_out = tick.fleet.silent + tick.fleet.stuck;
    why.engines_untrusted = meter.model().engines_untrusted();
    write_estimates(c, meter.cost(), tokens_per_pass, config, why, out);
    why.demand_rps = c.facts.demand.rps;
    if (meter.cost().per_request > 0.0)
        why.engine_rps = tick.ranks * traffic.request_scale / meter.cost().per_request;
    if (CapacityResult& capacity = why.stages->capacity; capacity.extrapolated_from && why.engine_rps) {
        capacity.rps_min = *why.engine_rps * std::max(c.facts.capacity.carried, meter.cost().least_capacity);
        capacity.rps_max = *why.engine_rps * meter.cost().most_capacity;
    }
    withhold_unmeasured(c, meter, why, *why.stages);
    if (traffic.floor && (c.recommended.from_traffic || !c.facts.demand.measured)) {
        why.demand_rps = traffic.rps;
        why.engine_rps = traffic.replica_rps;
    }
    why.load_reason = load_reason_of(c, config);
    why.load_desired = c.recommended.result.replicas;
    if (c.facts.needed) why.floor = why.throughput_desired = std::max(*c.facts.needed, config.minimum(role));
    why.clamps = c.limited.clamps;
    if (c.recommended.from_traffic && config.enable_load_scaling)
        why.clamps.insert(why.clamps.begin(), ClampStage::floor);
    if (c.held.result.replicas != c.recommended.result.replicas + tick.unavailable)
        why.clamps.insert(why.clamps.begin(), ClampStage::guard);
    if (c.stabilized.result.replicas > c.recommended.result.replicas)
        why.needed = c.stabilized.result.replicas;
    const bool wanted_change = c.recommended.result.replicas != tick.counted_replicas ||
                               c.facts.growth.hold || tick.restraint.closed || c.limited.safety;
    if (c.limited.result.replicas == tick.desired() && wanted_change) why.held = c.limited.result.reason;

    out.diagnostics.engine_rps[role] = why.engine_rps;
    if (config.mode == Mode::agg) out.diagnostics.engine_rps.prefill = why.engine_rps;
    out.diagnostics.throughput_lower_bound[role] = why.floor.value_or(Replicas{1});
    out.asked[role] = c.recommended.result.replicas + tick.unavailable;
    out.without_budget[role] = c.limited.without_budget;
    out.needs[role] = c.allocated.needs;
    out.engines_silent += tick.fleet.silent;
    out.engines_stuck += tick.fleet.stuck;
    out.hot_engine[role] = tick.fleet.hot;
    out.slow_engine[role] = tick.fleet.slow;
    if (c.facts.growth.hold) out.holds.push_back(*c.facts.growth.hold);
}

void write_decision(const TickStages& stages, const ScheduledTick& tick, const PlannerConfig& config,
                    TickResult& out) {
    Diagnostics& d = out.diagnostics;
    ScalingTarget target;
    bool changed = false;
    int urgency = -1;
    for (const Role role : roles_in(config.mode)) {
        const RoleStages c = stages[role];
        const bool moves = c.limited.result.replicas != c.facts.tick.desired();
        if (moves || config.policy.equal_decision == EqualDecision::reference)
            target[role] = c.limited.result.replicas;
        changed = changed || moves;
        out.cancels = out.cancels || (moves && c.held.cancels);
        const Reason load_reason = load_reason_of(c, config);
        if (urgency_of(c) > urgency) {
            urgency = urgency_of(c);
            out.reason = summary_of(c);
            d.load_decision_reason = load_reason;
        }
        if (config.mode == Mode::disagg || config.mode == Mode::agg)
            d.load_decision_reason_of[role] = load_reason;
        if (config.mode == Mode::agg)
            d.load_decision_reason_of.prefill =
                c.facts.tick.fleet.ttft.count > 0.0 ? load_reason : Reason::insufficient_data;
        if (!tick.run_throughput) continue;
        const Reason sized = config.enable_load_scaling ? Reason::set_lower_bound : Reason::scale;
        const Reason reason = !c.facts.demand.traffic.read ? Reason::traffic_unknown
                              : c.facts.needed             ? sized
                                                           : Reason::model_not_ready;
        out.why.role[role]->throughput_reason = reason;
        if (config.mode == Mode::disagg) d.throughput_decision_reason_of[role] = reason;
        if (!d.throughput_decision_reason || reason != sized) d.throughput_decision_reason = reason;
    }
    if (changed) out.scale_to = target;
}

}  // namespace dynaplan::plan::pipeline
