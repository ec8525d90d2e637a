#include "plan/classic/rules.hpp"

#include <algorithm>

#include "model/estimate.hpp"
#include "profile/bootstrap.hpp"

namespace dynaplan::plan {

namespace {

// Load and throughput ticks due so close together are one (core semantics 2).
constexpr Seconds merge_tolerance{0.5};

model::RoleModelSettings model_settings(const PlannerConfig& c, Role role) {
    model::RoleModelSettings s;
    s.model.kind = c.mode == Mode::agg     ? model::ModelKind::agg
                   : role == Role::prefill ? model::ModelKind::prefill
                                           : model::ModelKind::decode;
    s.model.window = c.max_num_fpm_samples;
    s.model.buckets = c.fpm_sample_bucket_size;
    s.model.min_observations = c.load_min_observations;
    s.warmup_outlier = c.policy.warmup_outlier;
    return s;
}

}  // namespace

Rules::Rules(const PlannerConfig& c)
    : config_{c},
      models_{model::RoleModel{model_settings(c, Role::prefill)},
              model::RoleModel{model_settings(c, Role::decode)}},
      throughput_{c},
      load_{c} {}

void Rules::reconfigure(const PlannerConfig& c) {
    config_ = c;
    throughput_.reconfigure(c);
    load_ = LoadPass{c};
}

void Rules::set_capabilities(const PerRole<Capabilities>& capabilities) { capabilities_ = capabilities; }

void Rules::warm(std::span<const Traffic> observations) { throughput_.warm(observations); }

void Rules::bootstrap(Role role, std::span<const ForwardPass> passes) {
    if (config_.easy()) return;  // queues alone decide
    for (const ForwardPass& pass : passes) models_[role].bootstrap(pass);
}

Result<void> Rules::use_profile(const std::optional<profile::PrefillSweep>& prefill,
                                const std::optional<profile::DecodeSweep>& decode) {
    if (auto used = throughput_.need().use(prefill, decode); !used) return used;
    const auto passes =
        profile::bootstrap_passes(config_.mode, prefill ? &*prefill : nullptr, decode ? &*decode : nullptr,
                                  profile::AggBootstrap::decode_only);
    for (const Role role : all_roles) bootstrap(role, passes[role]);
    return {};
}

void Rules::forget(Role role, EngineIndex engine) { models_[role].forget(engine); }

void Rules::observe_traffic(const Reading<Traffic>& reading, Seconds window) {
    throughput_.observe(reading, window, false);
}

LastTraffic Rules::last_traffic() const {
    return {model::clamp_kv_hit_rate(throughput_.last_kv_hit_rate()), throughput_.last_accept_length()};
}

bool Rules::in_breach(Role role, const EngineObservation& engine, TimePoint) const {
    if (config_.easy()) return false;
    const SignalInput in = SignalInput::of(models_[role].fleet(), capabilities_[role], last_traffic());
    const auto above = [&](const Signal& signal, Millis target) {
        const std::optional<double> ms = signal.estimate(in, engine);
        return ms && *ms > target.count();
    };
    if (config_.mode == Mode::agg) return above(agg_ttft, config_.ttft) || above(agg_itl, config_.itl);
    return role == Role::prefill ? above(prefill_ttft, config_.ttft) : above(decode_itl, config_.itl);
}

ScheduledTick Rules::initial_tick(TimePoint start) {
    next_load_ = start + config_.load_adjustment_interval;
    next_throughput_ =
        config_.enable_throughput_scaling ? start + config_.throughput_adjustment_interval : never;
    return next_tick();
}

ScheduledTick Rules::next_tick() const {
    ScheduledTick tick;
    tick.at = std::min(next_load_, next_throughput_);
    tick.run_load = next_load_ <= tick.at + merge_tolerance;
    tick.run_throughput = next_throughput_ <= tick.at + merge_tolerance;
    tick.need_fpm = tick.run_load;
    if (tick.run_throughput) {
        tick.need_traffic = true;
        tick.traffic_duration = config_.throughput_adjustment_interval;
    } else if (tick.run_load && !config_.enable_throughput_scaling) {
        tick.need_traffic = true;  // for the KV hit rate alone
        tick.traffic_duration = config_.load_adjustment_interval;
    }
    return tick;
}

void Rules::take_inventory(const WorkerCounts& counts) {
    for (const Role role : all_roles) {
        if (counts.ready[role]) ready_[role] = *counts.ready[role];
        expected_[role] = counts.expected[role];
    }
}

PerRole<RoleFacts> Rules::facts() const {
    PerRole<RoleFacts> all;
    for (const Role role : all_roles) {
        RoleFacts& f = all[role];
        f.ready = ready_[role];
        f.expected = expected_[role];
        f.minimum = config_.minimum(role);
        f.floor = floors_[role];
        f.capabilities = capabilities_[role];
        f.models = &models_[role];
    }
    return all;
}

Budget Rules::budget() const {
    return {Gpus{config_.max_gpu_budget},
            {config_.minimum(Role::prefill), config_.minimum(Role::decode)},
            {capabilities_.prefill.num_gpu, capabilities_.decode.num_gpu}};
}

TickResult Rules::on_tick(const ScheduledTick& tick, const TickInput& in) {
    TickResult result;
    if (in.worker_counts) take_inventory(*in.worker_counts);
    ThroughputProposal throughput;
    LoadProposal load;
    if (tick.run_throughput) throughput = run_throughput(in, tick, result);
    if (tick.run_load) {
        // Nobody asks for it then; where it is handed in, it feeds what a throughput tick would feed (3.4).
        if (!tick.run_throughput && in.traffic) throughput_.observe(*in.traffic, tick.traffic_duration, true);
        load = run_load(in, result);
        next_load_ = in.now + config_.load_adjustment_interval;
    }
    explain(load, throughput, result);
    if (config_.follows_dynamo()) {
        finish_reference(load, throughput, result);
    } else {
        finish_always(in, tick, load, result);
    }
    result.diagnostics.load_decision_reason = load.reason;
    result.diagnostics.load_decision_reason_of = load.reason_of;
    result.diagnostics.throughput_lower_bound = floors_;
    result.next_tick = next_tick();
    return result;
}

TickResult Rules::on_tick(const ScheduledTick& tick, const TickInput& in, PerRole<RolePlan>& plans) {
    TickResult result = on_tick(tick, in);
    for (const Role role : all_roles) {
        RolePlan& plan = plans[role];
        const bool decided = result.scale_to && has_role(config_.mode, role) && !config_.paused[role];
        plan.wish = plan.target = decided ? (*result.scale_to)[role].value_or(plan.current) : plan.current;
        if (!in.restraint[role].ready_unknown) plan.wish = result.without_budget[role].value_or(plan.target);
    }
    limit_fleet(plans, config_, Division::done);
    return result;
}

ThroughputProposal Rules::run_throughput(const TickInput& in, const ScheduledTick& tick, TickResult& result) {
    const Reading<Traffic> reading = in.traffic.value_or(Reading<Traffic>::unknown());
    const Seconds window =
        tick.traffic_duration > Seconds{0.0} ? tick.traffic_duration : config_.throughput_adjustment_interval;
    throughput_.observe(reading, window, true);
    ThroughputProposal p = throughput_.run(reading, window, facts(), result.diagnostics);
    for (const Role role : all_roles) {
        if (!config_.max_throughput_scaling_replicas || !p.replicas[role]) continue;
        const Replicas standing = expected_[role].value_or(ready_[role]);
        const Replicas step{*config_.max_throughput_scaling_replicas};
        p.replicas[role] =
            std::max(config_.minimum(role), std::clamp(*p.replicas[role], standing - step, standing + step));
    }
    result.diagnostics.throughput_decision_reason = p.reason;
    result.diagnostics.throughput_decision_reason_of = p.reason_of;
    set_floors(p);
    result.correction = throughput_.need().correction();
    if (p.num_req) {
        result.predicted_num_req_low = p.num_req->low;
        result.predicted_num_req_high = p.num_req->high;
    }
    const Traffic measured = reading.is_known() ? reading.value() : Traffic{};
    result.ttft_over_estimate = ttft_audit_.close(measured.ttft);
    result.itl_over_estimate = itl_audit_.close(measured.itl);
    next_throughput_ = in.now + config_.throughput_adjustment_interval;
    return p;
}

LoadProposal Rules::run_load(const TickInput& in, TickResult& result) {
    LoadProposal none;
    if (!in.fpm) return none;
    if (!config_.easy()) {
        for (const Role role : roles_in(config_.mode)) {
            for (const EngineObservation& e : (*in.fpm)[role]) models_[role].observe(e.engine, e.pass);
        }
    }
    if (!config_.enable_load_scaling) {
        none.reason = Reason::disabled;
        return none;
    }
    LoadInput input;
    input.now = in.now;
    input.roles = facts();
    input.fpm = *in.fpm;
    input.traffic = last_traffic();
    LoadProposal proposal = load_.run(input);
    result.room = proposal.room;
    if (proposal.ttft) result.diagnostics.estimated_ttft = proposal.ttft->estimate_max;
    if (proposal.itl) result.diagnostics.estimated_itl = proposal.itl->estimate_max;
    if (proposal.ttft) ttft_audit_.estimated(proposal.ttft->estimate_mean);
    if (proposal.itl) itl_audit_.estimated(proposal.itl->estimate_mean);
    return proposal;
}

void Rules::set_floors(const ThroughputProposal& p) {
    if (!p.decided || !config_.enable_load_scaling) return;
    for (const Role role : all_roles) floors_[role] = p.replicas[role].value_or(floors_[role]);
    floor_known_ = true;
}

// The reference: the load decision if there is one, else the throughput decision.
void Rules::finish_reference(LoadProposal& load, const ThroughputProposal& throughput,
                             TickResult& result) const {
    const PerRole<RoleFacts> roles = facts();
    const bool by_throughput = throughput.decided && !config_.enable_load_scaling;
    const auto finish = [&](LoadProposal& proposal, const Budget& limits) {
        auto target = clamp_load(proposal, roles, limits, config_);
        if (!target && by_throughput) target = clamp_to_budget(throughput.replicas, limits, config_);
        return target;
    };
    Budget unlimited = budget();
    unlimited.limit = Gpus{-1};
    LoadProposal unclamped = load;
    const auto wanted = finish(unclamped, unlimited);
    for (const Role role : roles_in(config_.mode)) {
        const Replicas standing = roles[role].standing();
        result.without_budget[role] = wanted ? (*wanted)[role].value_or(standing) : standing;
    }
    result.scale_to = finish(load, budget());
    if (result.scale_to)
        result.reason = load.decided ? load.reason.value_or(Reason::no_change) : Reason::scale;
}

void Rules::finish_always(const TickInput& in, const ScheduledTick& tick, LoadProposal& load,
                          TickResult& result) const {
    const PerRole<RoleFacts> roles = facts();
    const Budget limits = budget();
    ClampInput clamp;
    clamp.now = in.now;
    clamp.arrivals = throughput_.arrivals() || in.unmeasured_arrivals;
    clamp.idle = throughput_.idle();
    clamp.load = &load;
    clamp.roles = &roles;
    clamp.restraint = &in.restraint;
    clamp.budget = &limits;
    ClampResult done = FinalClamp{config_}.apply(clamp, result.why);
    result.scale_to = done.target;
    result.reason = done.reason;
    result.cancels = done.cancels;
    result.asked = done.asked;
    result.without_budget = done.without_budget;
    // A role that a restraint holds says so, and the deployment does where nothing else moved.
    for (const Role role : all_roles) {
        if (!done.held[role] || !tick.run_load) continue;
        if (config_.mode == Mode::disagg) load.reason_of[role] = done.held[role];
        if (!done.target) load.reason = done.held[role];
    }
}

void Rules::explain(const LoadProposal& load, const ThroughputProposal& throughput,
                    TickResult& result) const {
    for (const Role role : roles_in(config_.mode)) {
        RoleWhy& why = result.why.role[role].emplace();
        why.ready = ready_[role];
        why.minimum = config_.minimum(role);
        if (floor_known_) why.floor = floors_[role];
        why.expected = expected_[role];
        why.engines_left_out = load.silent[role] + load.stuck[role];
        result.engines_silent += load.silent[role];
        result.engines_stuck += load.stuck[role];
        const bool own_ttft = role == Role::prefill;
        const std::optional<Vote>& vote = config_.mode == Mode::agg && load.ttft && load.itl &&
                                                  load.ttft->reason == Reason::scale_up &&
                                                  load.itl->reason != Reason::scale_up
                                              ? load.ttft
                                          : own_ttft ? load.ttft
                                                     : load.itl;
        if (config_.mode == Mode::agg && load.ttft) why.missing_capability = load.ttft->missing_capability;
        if (vote) {
            if (why.missing_capability.empty()) why.missing_capability = vote->missing_capability;
            why.engines = vote->engines;
            why.estimate_max = vote->estimate_max;
            why.estimate_min = vote->estimate_min;
            if (vote->estimate_max) {
                why.target = vote->target;
                why.threshold = vote->threshold;
            }
        }
        why.load_reason = load.reason_of[role] ? load.reason_of[role] : load.reason;
        why.load_desired = load.value[role];
        why.throughput_reason = throughput.reason_of[role] ? throughput.reason_of[role] : throughput.reason;
        why.throughput_desired = throughput.replicas[role];
        why.demand_rps = throughput.demand_rps;
        why.engine_rps = result.diagnostics.engine_rps[role];
    }
}

}  // namespace dynaplan::plan
