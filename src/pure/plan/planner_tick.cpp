// The tick half of the planner: what a due tick is given, and what its answer becomes.
#include <algorithm>

#include "plan/classic/patience.hpp"
#include "plan/measure_only.hpp"
#include "plan/planner.hpp"

namespace dynaplan::plan {

// The workers that discovery tells of: one that is silent serves all the same, and counts where a target is
// set for all. Without discovery, the workers that report (DESIGN 6).
Replicas Planner::running(Role role, TimePoint now) const {
    if (guard_.listed()) return Replicas{tracker_.workers_joined(role, now)};
    return Replicas{tracker_.workers_heard(role, now, config().policy.engine_silent)};
}

Replicas Planner::ready_at(Role role, TimePoint now) const {
    return inventory(role).ready ? *inventory(role).ready : running(role, now);
}

// Growth after an outage starts from the workers that ran when it began.
void Planner::count_before_outage() {
    const bool heard = tracker_.workers(Role::prefill) + tracker_.workers(Role::decode) > 0;
    if (heard && !config().follows_dynamo()) counts();
}

WorkerCounts Planner::counts() {
    WorkerCounts counts;
    for (const Role role : roles_in(config().mode)) {
        // Lists that never change say who may run, discovery who does.
        const std::int64_t joined = guard_.listed() ? tracker_.workers_joined(role, TimePoint::max()) : 0;
        const WorkerCensus workers{running(role, now_), Replicas{tracker_.workers(role)}, Replicas{joined}};
        if (guard_.look(role, workers, now_) && pipeline_) guard_.history(role).grown_at = now_;
        counts.ready[role] = ready(role);
        counts.expected[role] = guard_.expected(role);
    }
    return counts;
}

// A role that the minimum allows to be at zero, and is: only traffic can tell that it is needed.
bool Planner::at_zero() const {
    return std::ranges::any_of(roles_in(config().mode), [this](Role role) {
        return config().minimum(role) == Replicas{0} &&
               guard_.expected(role).value_or(ready(role)) == Replicas{0};
    });
}

void Planner::run(const Agenda::Due& due, TimePoint now, const Reading<Traffic>& traffic) {
    if (due.kind == Agenda::Kind::open_throughput) {
        emit(now, TrafficWanted{config().throughput_adjustment_interval});
        if (early_ && now - early_->at <= config().traffic_wait) {  // it has been answered already
            const Reading<Traffic> reading = early_->traffic;
            early_.reset();
            if (const auto open = agenda_.traffic_came(now)) run(*open, now, reading);
            return;
        }
        announce_wake(now);
        return;
    }
    if (!due.load && !due.throughput) {  // merged into the open throughput tick
        announce_wake(now);
        return;
    }
    if (!guard_.unlisted())
        tracker_.forget_silent(now, guard_.listed(),
                               [this](Role role, EngineIndex gone) { forget(role, gone); });

    ScheduledTick tick;
    tick.at = now;
    tick.run_load = due.load;
    tick.run_throughput = due.throughput;
    tick.need_fpm = due.load;
    if (due.throughput) tick.traffic_duration = config().throughput_adjustment_interval;

    TickInput input;
    input.now = now;
    if (due.throughput) input.traffic = traffic;
    input.unmeasured_arrivals = unmeasured_arrivals_;
    input.worker_counts = counts();
    std::erase_if(schedule_.ranges,
                  [&](const ScheduleRange& range) { return range.end <= now + schedule_.clock_offset; });
    input.schedule = &schedule_;
    input.nodes = nodes_.role;
    input.startup = guard_.planned_startup();
    if (pipeline_) input.startup_expected = guard_.schedule_startup();
    if (due.load || pipeline_)
        input.fpm = FpmSnapshot{tracker_.reported(Role::prefill), tracker_.reported(Role::decode)};
    PerRole<RolePlan> plans;
    for (const Role role : all_roles) {
        input.restraint[role] = guard_.restraint(role, now);
        if (!has_role(config().mode, role)) continue;
        if (pipeline_) guard_.await_counts(input.restraint[role], now);
        if (!pipeline_) add_patience(role, guard_, config(), input);
        if (const auto range = scheduled_maximum(role))
            input.restraint[role].scheduled_maximum = range->replicas;
        plans[role] = plan_of(role, input.restraint[role]);
        plans[role].gpu_credit = input.gpu_credit[role] = gpu_use(role).credit();
        if (const std::int64_t workers = tracker_.workers(role); workers > 0) {
            const auto engines = static_cast<double>(tracker_.reported(role).size());
            input.ranks[role] = engines / static_cast<double>(workers);
        }
    }

    const std::vector<PoolFacts> pools =
        guard_.pools().empty() ? std::vector<PoolFacts>{} : look_at_pools(input);
    input.pools = pools;

    TickResult result = policy_->on_tick(tick, input, plans);
    for (const Role role : all_roles) {
        if (auto& why = result.why.role[role]) {
            why->unavailable = input.restraint[role].lost + input.restraint[role].overdue;
            if (why->stages) why->stages->obstacles = obstacles_of(role);
            if (why->stages) why->stages->schedule_maximum = scheduled_maximum(role);
            // A worker that drains has left the list and its pool, but still reports.
            if (why->stages && why->stages->without_pool > Replicas{0} && guard_.listed()) {
                Replicas listed{tracker_.workers_joined(role, TimePoint::max())};
                for (std::size_t i = 0; i < pools.size(); ++i)
                    if (config().pools[i].role == role) listed = listed - pools[i].workers;
                why->stages->without_pool = std::clamp(listed, Replicas{0}, why->stages->without_pool);
            }
        }
        if (in_two_pools_[role] > Replicas{0})
            result.why.role[role]->stages->in_two_pools = in_two_pools_[role];
        if (const auto& at = result.hot_engine[role])
            result.why.role[role]->stages->hot_engine = tracker_.key_of(role, *at);
        if (const auto& at = result.slow_engine[role])
            result.why.role[role]->stages->slow_engine = tracker_.key_of(role, *at);
    }
    if (config().measure_only) {
        result = measurements_of(result);
        plans = {};
    }
    record_limits(plans, result);
    write_off_at_limits(plans, result);
    policy_holds_ = result.holds;
    without_budget_ = result.without_budget;
    needs_ = result.needs;
    node_asks_ = result.node_asks;
    pool_needs_ = std::move(result.pool_needs);
    guard_.asked(result);
    DiagnosticsReport diagnostics;
    static_cast<TickFindings&>(diagnostics) = static_cast<const TickFindings&>(result);
    for (const Role role : roles_in(config().mode)) {
        if (!pipeline_) remember_tick(role, guard_, tick, result);
        diagnostics.ready[role] = input.worker_counts->ready[role];
        diagnostics.expected[role] = input.worker_counts->expected[role];
        diagnostics.startup = std::max(diagnostics.startup, guard_.startup(role));
    }
    if (result.scale_down_window || input.startup)
        diagnostics.shrink_after = result.scale_down_window.value_or(shrink_after(input.startup));
    if (result.scale_to) propose(result, diagnostics);
    report(due, std::move(diagnostics));
    if (due.throughput || result.diagnostics.predicted_num_req) want_studies(now);
    if (due.load) want_last_traffic(now);
    announce_wake(now);
}

// One that is not answered is asked for again by the next throughput tick.
void Planner::want_studies(TimePoint now) {
    if (config().policy.forecast_study == ForecastStudy::when_asked || !policy_->needs_studies()) return;
    for (const Series series : policy_->demand().studies_due()) emit(now, StudyWanted{series});
}

// Without throughput ticks nobody asks for traffic, and load scaling still needs to know how much of a prompt
// is cached and how many tokens a pass yields. The reference asks at each load tick for that short window;
// both move slowly, so that a whole throughput window every so often tells more and costs less. At zero
// requests have to be seen soon.
void Planner::want_last_traffic(TimePoint now) {
    const PlannerConfig& c = config();
    if (at_zero()) return emit(now, TrafficWanted{c.load_adjustment_interval});
    if (c.enable_throughput_scaling || c.easy()) return;
    const Seconds window = c.follows_dynamo() ? c.load_adjustment_interval : c.throughput_adjustment_interval;
    if (traffic_wanted_ && now - *traffic_wanted_ < window - Agenda::merge_tolerance) return;
    traffic_wanted_ = now;
    emit(now, TrafficWanted{window});
}

void Planner::propose(const TickResult& result, DiagnosticsReport& diagnostics) {
    diagnostics.recommended = *result.scale_to;
    if (config().advisory || !guard_.leading()) return;
    ScaleTo scale;
    // The last clamp leaves a paused role alone; the reference's clamps know no pause.
    if (!paused(Role::prefill)) scale.prefill = result.scale_to->prefill;
    if (!paused(Role::decode)) scale.decode = result.scale_to->decode;
    if (!scale.prefill && !scale.decode) return;
    scale.reason = result.reason;
    scale.cancels = result.cancels;
    scale.why = result.why;
    scale.proposal = next_proposal_++;
    for (const Role role : all_roles) scale.observed[role] = guard_.observed(role, now_);
    if (!result.pools.empty()) {
        scale.prefill = result.scale_to->prefill;
        scale.decode = result.scale_to->decode;
        scale.pools = result.pools;
        scale.observed_pools = observed_pools();
    }
    guard_.proposed(scale.proposal, {scale.prefill, scale.decode}, now_, scale.pools);
    emit(now_, std::move(scale));
}

std::vector<Hold> Planner::holds(TimePoint now) const {
    std::vector<Hold> all = guard_.holds(now, next_wake());
    all.insert(all.end(), policy_holds_.begin(), policy_holds_.end());
    return all;
}

void Planner::report(const Agenda::Due& due, DiagnosticsReport diagnostics) {
    diagnostics.holds = holds(now_);
    diagnostics.ran_load = due.load;
    diagnostics.ran_throughput = due.throughput;
    diagnostics.fpm_observed = observed_.prefill + observed_.decode;
    diagnostics.fpm_repeated = repeated_;
    diagnostics.fpm_outliers = outliers_;
    diagnostics.fpm_ignored = ignored_;
    emit(now_, std::move(diagnostics));
}

}  // namespace dynaplan::plan
