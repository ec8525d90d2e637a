// Turns the reports of the engines, the inventory and the traffic sources into the facts of a tick.
#include <utility>

#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double min_step_share = 0.85;  // of a measuring interval; a tick this early is jitter
constexpr int max_replaced = 8;  // or as many as are ready; more overdue replicas point to a full cluster
constexpr double max_startup_s = 3600.0;  // no forecast reaches further

Needs needs_of_load(const Demand& demand, const Capacity& capacity, const RoleTick& tick) {
    const std::optional<Replicas> floor = demand.traffic.floor;
    if (!demand.measured) return {floor, floor};
    const auto replicas = [&](double load) {
        return std::optional{tick.replicas_for(capacity.engines_for(load))};
    };
    return {std::max(replicas(demand.most()), std::min(floor, replicas(demand.traffic.counted_load))),
            std::max(replicas(demand.forecast_with(demand.doubt.most())), floor)};
}

std::optional<Replicas> needed_for_demand(const Measurement& m) {
    std::optional<Replicas> needed;
    if (m.demand.traffic.idle) needed = Replicas{0};
    if (m.demand.measured)
        needed = std::max(
            m.tuned_minimum(),
            m.tick.replicas_for(m.capacity.engines_for(m.demand.forecast_with(m.demand.doubt.likely()))));
    return std::max(needed, m.demand.traffic.floor);
}

// Adds what the trials have found: the limit per replica, and whether the breach is a baseline.
Facts facts_of(Measurement measured, const Misses& misses, Growth growth, std::optional<Replicas> last_need,
               DeadlineNeed deadline) {
    measured.capacity.usable_share = growth.usable_share;
    if (growth.breach_is_baseline) measured.breach = measured.tick.fleet.breach = false;
    const std::optional<Replicas> needed = needed_for_demand(measured);
    return {std::move(measured), misses, std::move(growth), needed, last_need, deadline};
}

}  // namespace

PerRole<Facts> Pipeline::find_facts(const ScheduledTick& scheduled, const TickInput& in, TickResult& result) {
    PerRole<Reports> reports;
    const std::optional<PerRole<Work>> interval = measure(in, reports);
    read_traffic(scheduled, in, reports, result);
    PerRole<Measurement> measured =
        for_roles([&](Role role) { return estimate(std::move(reports[role]), in); });
    const PerRole<std::optional<Replicas>> last_needs = follow_last_load(measured, interval, in);
    const PerRole<Misses> all_misses = find_misses(measured);
    // Misses beside batch work end the leases, and neither start a trial nor widen the margin.
    const PerRole<Misses> misses = for_roles([&](Role role) {
        const bool blamed = batch_.takes_blame(growth_.above_baseline(all_misses[role]), measured[role]);
        return blamed ? Misses{} : all_misses[role];
    });
    PerRole<Growth> growth = check_growth(measured, misses, interval);
    return for_roles([&](Role role) {
        RoleState& own = state(role);
        Facts facts = facts_of(std::move(measured[role]), misses[role], std::move(growth[role]),
                               last_needs[role], batch_.deadline_need(role));
        if (config_.enable_load_scaling) facts.unheard = own.unheard.run(facts, own.meter.cost().averaged);
        facts.cache = own.cache.run(facts.work, own.meter.cost(), facts.demand, facts.capacity, facts.tick);
        facts.losses = own.losses.need(allowed_misses(role, config_));
        facts.lasting = own.lasting.run(facts);
        return facts;
    });
}

Measurement Pipeline::estimate(Reports reports, const TickInput& in) {
    const RoleTick& tick = reports.tick;
    RoleState& own = state(tick.role);
    TrafficAdvice traffic = advice(tick.role);
    traffic.arrivals = traffic.arrivals || (requested(in) && tick.counted_replicas == Replicas{0});
    const Demand demand = own.demand.run(tick, traffic, config_);
    const Capacity capacity =
        own.capacity.run(demand, own.meter.cost(), growth_.usable_share(tick, demand.load), tick, config_);
    const Needs needs = needs_of_load(demand, capacity, tick);
    const bool breach = own.breach.observe(demand, tick);
    return {std::move(reports), demand, capacity, needs, breach};
}

// Sums up the engines, and ends the measuring interval unless a breach triggered this tick early.
std::optional<PerRole<Work>> Pipeline::measure(const TickInput& in, PerRole<Reports>& reports) {
    const bool open = std::ranges::any_of(
        roles_, [&](Role role) { return in.restraint[role].closed == Reason::decision_pending; });
    if (ordered_at_ && !open) acknowledged_after_ = in.now - *std::exchange(ordered_at_, std::nullopt);

    // The first interval, and the first after a restart, has no known beginning.
    const bool whole = measured_at_ && !resumed_;
    const Seconds elapsed = measured_at_ ? in.now - *measured_at_ : Seconds{step_s_};
    const bool closes = elapsed.count() >= min_step_share * step_s_;
    PerRole<Work> work;
    if (closes) {
        for (const Role role : roles_) {
            RoleState& s = state(role);
            const bool follows_prefill = role == Role::decode && config_.mode == Mode::disagg;
            work[role] =
                s.meter.close(elapsed, follows_prefill ? std::optional{work.prefill.requests} : std::nullopt);
            if (growth_.present(Symptom::queue)) s.meter.forget_clients();
            // A higher price is not a trend.
            scale_load(role, s.meter.repriced().factor, s.meter.repriced().by_batch_limit);
        }
        apply_targets();
        evidence_.close(work, in.now, config_);
        if (whole) await_source(elapsed);
        const bool stalled = work[roles_.front()].passes <= 0.0 && requested(in) && empty_at_ < measured_at_;
        stalled_since_ = stalled ? std::optional{stalled_since_.value_or(in.now)} : std::nullopt;
        leave_out_batch_work(work, in);
    }
    double upstream_requests = 0.0;
    const double released =
        std::max(0.0, -work.prefill.held_back - work.decode.held_back) + growth_.released();
    for (const Role role : roles_) {
        RoleState& s = state(role);
        RoleTick& tick = reports[role].tick = tick_of(role, in, reports[role].market);
        tick.released = released;
        tick.backlog_share = std::clamp(ratio(-upstream_requests, work.prefill.requests), 0.0, 1.0);
        if (closes && !whole) s.demand.restart(work[role], tick);
        if (!closes || !whole) continue;
        if (const auto arrivals =
                s.demand.measure(work[role], upstream_requests, s.meter.cost(), tick, config_)) {
            traffic_.add(role, *arrivals);
            reports[role].work = work[role];
            upstream_requests =
                s.meter.cost().requests_in(work[role].queued_tokens, work[role].queued_requests);
        }
    }
    if (!closes) return std::nullopt;
    measured_at_ = in.now;
    resumed_ = false;
    return whole ? std::optional{work} : std::nullopt;
}

// Rates are stated in the requests of clients. A traffic reading counts those; the engines may count samples.
TrafficAdvice Pipeline::advice(Role role) const {
    TrafficAdvice advice = traffic_.advice(role);
    if (advice.request_scale == 1.0) advice.request_scale = state(role).meter.client_share();
    return advice;
}

RoleTick Pipeline::tick_of(Role role, const TickInput& in, Market& market) {
    RoleState& s = state(role);
    const WorkerCounts counts = in.worker_counts.value_or(WorkerCounts{});
    s.ranks = in.ranks[role].value_or(s.ranks);
    RoleTick tick;
    tick.role = role;
    tick.now = in.now;
    tick.rules = {config_.rules_left_out};
    tick.is_left_out = left_out_ && in.now >= left_out_->first;
    tick.fleet = s.meter.summarize(in.fpm.value_or(FpmSnapshot{})[role], in.now,
                                   evidence_.waiting(role).value_or(0.0));
    // A replica whose engines make no progress is no capacity, although it is ready.
    const Replicas listed = counts.ready[role].value_or(Replicas{0});
    tick.stuck = std::min(listed, Replicas{std::llround(static_cast<double>(tick.fleet.stuck) / s.ranks)});
    tick.ready = listed - tick.stuck;
    tick.expected = counts.expected[role];
    const Restraint& restraint = in.restraint[role];
    tick.disrupted = std::min(restraint.disrupted, tick.ready);
    // A replacement for a replica that cannot start would meet the same obstacle.
    const Replicas replaced = std::min(restraint.overdue - restraint.blocked + tick.stuck + tick.disrupted,
                                       std::max(tick.ready, Replicas{max_replaced}));
    tick.unavailable = std::min(restraint.lost + replaced, tick.expected.value_or(listed));
    tick.counted_replicas = tick.expected.value_or(listed) - tick.unavailable;
    tick.ranks = s.ranks;
    tick.tuning = s.tuner.tuning();
    if (tick.tuning) tick.tuning->left_out_for = left_out_for(in.now);
    tick.startup = std::min(in.startup.value_or(config_.startup_time), Seconds{max_startup_s});
    tick.lead = in.startup_expected;
    tick.restraint = restraint;
    if (!config_.pools.empty()) {
        RoleTick mixed = tick;
        market = s.mix.observe(mixed, in, s.meter.pools(), capabilities_[role].num_gpu, config_);
        if (has_choice(in)) tick = mixed;
    }
    // One tick may come too late, and the next covers a start that takes a little longer.
    tick.lead = std::min(tick.lead, Seconds{max_startup_s}) + 2.0 * config_.load_adjustment_interval;
    if (tick.rules.has(Rule::late_acknowledgement))
        tick.blocked = std::min(acknowledged_after_.value_or(tick.startup), tick.startup);
    tick.schedule = in.schedule;
    tick.batch_doubt = batch_.doubt(role);
    for (const auto since : {stalled_since_, evidence_.readable_until()}) {
        if (since < in.now && since > in.now - idle_time(config_)) tick.gateway_silent_since = since;
    }
    const double recent_load = s.meter.cost().known ? s.meter.cost().per_request : 0.0;
    tick.request_load =
        (s.demand.request_load() > 0.0 ? s.demand.request_load() : recent_load) / advice(role).request_scale;
    if (!s.meter.counts_requests() || (tick.fleet.sparse > 0 && tick.fleet.engines == 0))
        tick.request_load = 0.0;
    tick.fleet.held_back = growth_.present(Symptom::queue) && evidence_.waiting(role) > 0.0;
    tick.unserved = growth_.present(Symptom::queue) || growth_.present(Symptom::rejections);
    tick.uncovering = growth_.uncovers_demand(in.now, tick.startup);
    // Nobody can use a role before its first replica is ready, so that time does not count as idle.
    if (tick.ready == Replicas{0} && tick.unavailable + tick.restraint.blocked == Replicas{0})
        empty_at_ = in.now;
    tick.awaited = std::max(empty_at_, evidence_.unserved_at()) > in.now - idle_time(config_);
    tick.wakes_by_other_means =
        config_.policy.scale_to_zero == ScaleToZero::always || evidence_.can_wake().value_or(false);
    return tick;
}

// Without throughput ticks, the pipeline keeps the predictor's windows itself.
void Pipeline::read_traffic(const ScheduledTick& scheduled, const TickInput& in,
                            const PerRole<Reports>& reports, TickResult& result) {
    const Seconds interval = config_.throughput_adjustment_interval;
    if (!window_at_) window_at_ = in.now;
    if (config_.enable_throughput_scaling ? !scheduled.run_throughput : in.now - *window_at_ < interval)
        return;
    *window_at_ += interval * std::floor((in.now - *window_at_) / interval);
    const Reading<Traffic> reading = without_batch_work(in.traffic.value_or(Reading<Traffic>::unknown()));
    if (scheduled.run_throughput) observe_traffic(reading, interval);
    // A profile counts the GPUs of the engine, which exclude those of sidecars.
    PerRole<TrafficAdvisor::RoleInput> inputs;
    for (const Role role : all_roles)
        inputs[role] = {
            has_role(config_.mode, role) ? &reports[role].tick : nullptr, &state(role).meter,
            std::max(Gpus{1}, config_.gpus(role).value_or(capabilities_[role].num_gpu.value_or(Gpus{1})))};
    traffic_.close(reading, inputs, config_, result);
    apply_targets();
    result.ttft_over_estimate = ttft_audit_.close(reading.is_known() ? reading.value().ttft : std::nullopt);
    result.itl_over_estimate = itl_audit_.close(reading.is_known() ? reading.value().itl : std::nullopt);
}

}  // namespace dynaplan::plan::pipeline
