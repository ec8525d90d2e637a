// Turns the reports of the engines, the inventory and the traffic sources into the facts of a tick.
#include <utility>

#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double min_step_share = 0.85;  // of a measuring interval; a tick this early is jitter
constexpr int max_replaced = 8;  // or as many as are ready; more overdue replicas point to a full cluster

Needs needs_of_load(const Demand& demand, const Capacity& capacity, const RoleTick& tick) {
    const std::optional<Replicas> floor = demand.traffic.floor;
    if (!demand.measured) return {floor, floor};
    const auto replicas = [&](double load) {
        return std::optional{tick.replicas_for(capacity.engines_for(load))};
    };
    // The least capacity gets no headroom on top.
    const std::optional at_least_capacity{tick.replicas_for(demand.most())};
    const double more = demand.doubt.most() - demand.doubt.understated;
    return {std::max({replicas(demand.load + more), at_least_capacity,
                      std::min(floor, replicas(demand.traffic.counted_load))}),
            std::max({replicas(demand.forecast_with(more)), at_least_capacity, floor})};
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

// The symptoms that the engines and the traffic reading show for one role.
Levels symptoms_of(const Measurement& c, const Misses& misses) {
    Levels level;
    level[Symptom::late_requests] = std::min(1.0, misses.ttft + misses.itl);
    if (c.tick.fleet.hot && !c.capacity.unreachable) {
        level[Symptom::late_requests] = std::min(
            1.0, level[Symptom::late_requests] + ratio(c.work.unavoidable_requests, c.work.requests));
    }
    level[Symptom::saturation] = c.demand.saturated ? 1.0 : 0.0;
    const TrafficAdvice& traffic = c.demand.traffic;
    level[Symptom::traffic_count] =
        1.0 - std::min(1.0, ratio(std::max(traffic.window_load, c.demand.load), traffic.counted_load, 1.0));
    return level;
}

// The heard engines are full, which has its own step.
bool is_full_with_unheard(const Measurement& c) {
    return c.demand.doubt.implied > 0.0 &&
           c.demand.load + c.demand.doubt.implied >= full_share * c.tick.ready_engines();
}

}  // namespace

PerRole<Facts> Pipeline::find_facts(const ScheduledTick& scheduled, const TickInput& in, TickResult& result) {
    PerRole<Reports> reports;
    const std::optional<PerRole<Work>> interval = measure(in, reports);
    read_traffic(scheduled, in, reports, result);
    PerRole<Measurement> measured =
        for_roles([&](Role role) { return estimate(std::move(reports[role]), in); });
    const PerRole<std::optional<Replicas>> last_needs =
        absence_.run({.measured = measured,
                      .work = interval,
                      .last_loads = {&prefill_.demand.last_load(), &decode_.demand.last_load()},
                      .evidence = evidence_,
                      .traffic_rps = traffic_.counted_rps(),
                      .requested = requested(in),
                      .config = config_});
    const PerRole<Misses> all_misses = find_misses(measured);
    // Misses beside batch work end the leases, and neither start a trial nor widen the margin.
    const PerRole<Misses> misses = for_roles([&](Role role) {
        const bool blamed = batch_.takes_blame(growth_.above_baseline(all_misses[role]), measured[role]);
        return blamed ? Misses{} : all_misses[role];
    });
    PerRole<Growth> growth = check_growth(measured, misses, interval);
    return for_roles([&](Role role) {
        RoleBeliefs& own = state(role);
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
    RoleBeliefs& own = state(tick.role);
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
            RoleBeliefs& s = state(role);
            const bool follows_prefill = role == Role::decode && config_.mode == Mode::disagg;
            work[role] =
                s.meter.close(elapsed, follows_prefill ? std::optional{work.prefill.requests} : std::nullopt);
            if (growth_.present(Symptom::queue)) s.meter.forget_clients();
            // A higher price is not a trend.
            scale_load(role, s.meter.repriced().factor, s.meter.repriced().by_batch_limit);
        }
        apply_targets();
        evidence_.close(work, in.now, config_);
        if (whole) wake_.await_source(elapsed, traffic_.counts_requests(), config_);
        const bool stalled =
            work[roles_.front()].passes <= 0.0 && requested(in) && wake_.empty_at < measured_at_;
        wake_.stalled_since = stalled ? std::optional{wake_.stalled_since.value_or(in.now)} : std::nullopt;
        leave_out_batch_work(work, in);
    }
    double upstream_requests = 0.0;
    const double released =
        std::max(0.0, -work.prefill.held_back - work.decode.held_back) + growth_.released();
    for (const Role role : roles_) {
        RoleBeliefs& s = state(role);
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
    RoleBeliefs& s = state(role);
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
    tick.startup = std::min(in.startup.value_or(config_.startup_time), Seconds{longest_startup_s});
    tick.lead = in.startup_expected;
    tick.restraint = restraint;
    if (!config_.pools.empty()) {
        RoleTick mixed = tick;
        market = s.mix.observe(mixed, in, s.meter.pools(), capabilities_[role].num_gpu, config_);
        if (has_choice(in)) tick = mixed;
    }
    // One tick may come too late, and the next covers a start that takes a little longer.
    tick.lead = std::min(tick.lead, Seconds{longest_startup_s}) + 2.0 * config_.load_adjustment_interval;
    if (tick.rules.has(Rule::late_acknowledgement))
        tick.blocked = std::min(acknowledged_after_.value_or(tick.startup), tick.startup);
    tick.schedule = in.schedule;
    tick.batch_doubt = batch_.doubt(role);
    const double recent_load = s.meter.cost().known ? s.meter.cost().per_request : 0.0;
    tick.request_load =
        (s.demand.request_load() > 0.0 ? s.demand.request_load() : recent_load) / advice(role).request_scale;
    if (!s.meter.counts_requests() || (tick.fleet.sparse > 0 && tick.fleet.engines == 0))
        tick.request_load = 0.0;
    tick.fleet.held_back = growth_.present(Symptom::queue) && evidence_.waiting(role) > 0.0;
    tick.unserved = growth_.present(Symptom::queue) || growth_.present(Symptom::rejections);
    tick.uncovering = growth_.uncovers_demand(in.now, tick.startup);
    wake_.describe(tick, evidence_, config_);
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

// With two roles, either may have caused a late first token. It is held against the one whose FPMs show more.
PerRole<Misses> Pipeline::find_misses(const PerRole<Measurement>& measured) const {
    PerRole<Misses> estimated;
    for (const Role role : roles_) estimated[role] = estimated_misses(measured[role].work);
    const Role entry = roles_.front();
    const Role slowest = estimated.decode.ttft > estimated[entry].ttft ? Role::decode : entry;
    return for_roles([&](Role role) {
        Misses misses = evidence_.corrected(estimated[role], measured[role].work);
        // Requests that are late by their wait in a queue are that symptom, and not a second one.
        const bool queued =
            growth_.seen(Symptom::queue) && !evidence_.sees_first_tokens(measured[role].tick.now);
        if (role != slowest || config_.mode == Mode::decode || queued) misses.ttft = estimated[role].ttft;
        if (role == Role::prefill) misses.itl = 0.0;
        return measured[role].capacity.unreachable ? Misses{} : misses;
    });
}

PerRole<Growth> Pipeline::check_growth(const PerRole<Measurement>& measured, const PerRole<Misses>& misses,
                                       const std::optional<PerRole<Work>>& work) {
    std::array<GrowthInput, all_roles.size()> inputs;
    Observation seen;
    bool known = work.has_value();
    for (std::size_t i = 0; i < roles_.size(); ++i) {
        const Role role = roles_[i];
        const Measurement& c = measured[role];
        const Levels level = symptoms_of(c, misses[role]);
        const bool late = shows_late(c, level[Symptom::late_requests]);
        inputs[i] = {&c.tick,
                     &c.demand,
                     &c.capacity,
                     level,
                     late,
                     state(role).refused,
                     config_.minimum(role),
                     c.breach,
                     batch_.may_explain(c) || is_full_with_unheard(c)};
        inputs[i].level[Symptom::queue] = evidence_.waiting(role).value_or(0.0);
        // A source that counts the waiting and the rejected requests leaves nothing to guess.
        if (evidence_.waiting(roles_.front()) && evidence_.rejected_rps() && !growth_.seen(Symptom::queue))
            inputs[i].level[Symptom::saturation] = 0.0;
        for (const Symptom s : all_symptoms) seen.level[s] = std::max(seen.level[s], inputs[i].level[s]);
        const bool empty = c.tick.ready == Replicas{0};
        seen.tokens_per_s[role] = empty ? 0.0 : c.demand.tokens_per_s;
        seen.utilization[role] = ratio(c.demand.served, c.tick.ready_engines(), 1.0);
        known = known && (c.demand.measured || empty);
    }
    if (known) {
        const Work& entry = (*work)[roles_.front()];
        seen.seconds = entry.elapsed;
        seen.served = entry.requests;
        seen.rejected = entry.rejected;
        seen.steady_growth = evidence_.steady_growth();
        for (const Role role : roles_) seen.queue_growth += ratio((*work)[role].held_back, entry.elapsed);
        seen.level[Symptom::rejections] = ratio(seen.rejected, seen.requests());
    }
    growth_.run({inputs.data(), roles_.size()}, known ? std::optional{seen} : std::nullopt, config_);
    return for_roles([&](Role role) { return growth_.of(inputs[role == roles_.front() ? 0 : 1]); });
}

Pricing Pipeline::batch_pricing() const {
    return {.roles = roles_,
            .meters = {&prefill_.meter, &decode_.meter},
            .tokens_per_pass = traffic_.tokens_per_pass(),
            .hit_rate = traffic_.hit_rate()};
}

void Pipeline::leave_out_batch_work(PerRole<Work>& work, const TickInput& in) {
    const bool all_report = in.restraint.decode.shrink_blocked == std::nullopt && !resumed_;
    if (!batch_.deduct(work, batch_pricing(), in.now, all_report)) return;
    for (const Role role : roles_) state(role).meter.forget_in_flight();
}

// A frontend counts batch requests too.
Reading<Traffic> Pipeline::without_batch_work(const Reading<Traffic>& reading) {
    const double share = batch_.end_window();
    if (share <= 0.0 || !reading.is_known()) return reading;
    Traffic traffic = reading.value();
    traffic.num_req *= 1.0 - share;
    return Reading<Traffic>::known(traffic);
}

}  // namespace dynaplan::plan::pipeline
