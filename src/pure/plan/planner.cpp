#include "plan/planner.hpp"

#include <algorithm>
#include <tuple>

#include "core/algorithm_choice.hpp"
#include "core/fields/config_field.hpp"
#include "plan/classic/rules.hpp"
#include "plan/fleet/dialect.hpp"
#include "plan/fleet/roster.hpp"
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan {

Planner::Planner(const PlannerConfig& c) : Planner{c, uses_pipeline(c)} {}

Planner::Planner(const PlannerConfig& c, bool pipeline) : guard_{c}, agenda_{c}, pipeline_{pipeline} {
    if (pipeline_) {
        policy_ = std::make_unique<pipeline::Pipeline>(c);
    } else {
        policy_ = std::make_unique<Rules>(c);
    }
    refresh_capabilities();
}

TimePoint Planner::next_wake() const { return started_ ? agenda_.next() : Agenda::never; }

Effects Planner::step(const Event& event) {
    effects_.clear();
    if (!started_) start(event.at);
    run_due(event.at, false);
    now_ = std::max(now_, event.at);
    std::visit([this](const auto& body) { take(body); }, event.body);
    return std::move(effects_);
}

void Planner::start(TimePoint at) {
    started_ = true;
    now_ = at;
    agenda_.start(at);
    guard_.settle(at);
    want_studies(at);  // of a history that was warmed
    announce_wake(at);
}

void Planner::resume(TimePoint now) {
    if (!started_) return;
    count_before_outage();
    now_ = std::max(now_, now);
    agenda_.resume(now_);
    guard_.resume(now_);
    tracker_.forget_joined();  // whoever tells of engines now, begins anew
    policy_->resume();
    limits_ = {};  // the budgets that set them may be gone
    nodes_ = {};
    node_asks_ = {};
    early_.reset();
    announced_ = Agenda::never;  // whoever runs it now has been told of no wake-up
}

void Planner::run_due(TimePoint limit, bool inclusive) {
    for (TimePoint due = agenda_.next(); due < limit || (inclusive && due == limit); due = agenda_.next()) {
        now_ = std::max(now_, due);
        run(agenda_.run_next(due), now_, Reading<Traffic>::unknown());
    }
}

void Planner::announce_wake(TimePoint now) {
    const TimePoint next = agenda_.next();
    if (next == announced_) return;
    announced_ = next;
    emit(now, WakeAt{next});
}

void Planner::take(const EngineJoined& e) {
    if (!has_role(config().mode, e.role)) return;
    // One that registers while it still loads is no replica yet; the reference counts it at once.
    constexpr Seconds patience{600.0};
    const bool may_load = guard_.listed() && !config().follows_dynamo();
    tracker_.join(e.role, e.engine, e.capabilities, may_load ? now_ + patience : now_);
    guard_.pools().join(e);
    pools_changed_ = true;
    refresh_capabilities();
}

void Planner::take(const EngineLeft& e) {
    bool known = false;
    const auto gone = [&](Role role, EngineIndex engine) {
        forget(role, engine);
        known = true;
    };
    if (e.all_ranks) {
        tracker_.leave_worker(e.role, e.engine.worker_id, gone);
    } else if (const auto engine = tracker_.leave(e.role, e.engine)) {
        gone(e.role, *engine);
    }
    if (!tracker_.knows_worker(e.engine.worker_id)) guard_.pools().forget_worker(e.engine.worker_id);
    if (known) refresh_capabilities();
}

void Planner::take(const FpmArrived& e) {
    if (!has_role(config().mode, e.role)) {
        ++ignored_;
        return;
    }
    const Tracker::Report seen = tracker_.observe(e.role, e.fpm, now_);
    if (seen.first) guard_.fleet(e.role).heard_new_engine(now_);
    if (seen.first && !guard_.pools().empty()) {
        guard_.pools().heard_new_engine(e.role, e.fpm.worker_id, now_);
        assign_pool(e.role, seen.engine->engine, e.fpm.worker_id);
    }
    if (config().policy.algorithm != Algorithm::classic)
        seen.engine->pass.queued = canonical_queue(kind_of(config().mode, e.role), e.fpm.pass.queued);
    if (seen.repeated) {
        ++repeated_;
        return;
    }
    ++observed_[e.role];
    const bool learned = e.totals ? policy_->take_totals(e.role, *seen.engine, *e.totals, now_)
                                  : policy_->take_report(e.role, *seen.engine, now_);
    if (!learned) ++outliers_;
    if (config().policy.trigger == Trigger::event) note_breach(e.role, *seen.engine);
}

// A breach that has spread to all engines of a role is what a load tick would act upon: it pulls the tick
// nearer. While one engine is known to be well, no report of another can bring that about: only the witness
// itself is judged, and the others when it falls.
void Planner::note_breach(Role role, const EngineObservation& engine) {
    Breach& breach = breach_[role];
    const auto left_out = [this](const EngineObservation* e) {
        return e == nullptr || now_ - e->heard_at >= config().policy.engine_silent ||
               (now_ - e->advanced_at >= config().policy.engine_stuck && has_queued_work(e->pass));
    };
    if (left_out(&engine)) return;
    if (!breach.everywhere && breach.witness && *breach.witness != engine.engine &&
        !left_out(tracker_.report_of(role, *breach.witness)))
        return;
    if (!policy_->in_breach(role, engine, now_)) {
        breach = Breach{engine.engine, false};
        return;
    }
    if (breach.everywhere) return;
    for (const EngineObservation& other : tracker_.reported(role)) {
        if (left_out(&other) || policy_->in_breach(role, other, now_)) continue;
        breach.witness = other.engine;
        return;
    }
    breach = Breach{std::nullopt, true};
    agenda_.pull_load(now_);
    announce_wake(now_);
}

void Planner::forget(Role role, EngineIndex engine) {
    policy_->forget(role, engine);
    pools_changed_ = true;
    if (breach_[role].witness == engine) breach_[role].witness.reset();  // the next report looks for another
}

void Planner::take(const InventoryRead& e) {
    if (!has_role(config().mode, e.role)) return;
    guard_.pause_fleet(e.paused, now_);
    if (!guard_.pools().empty()) {
        if (const auto sum = guard_.pools().take(e, now_)) guard_.fleet(e.role).take(*sum, now_);
        return;
    }
    const std::optional<Gpus> before = fleet(e.role).gpus();
    guard_.fleet(e.role).take(e, now_);
    if (fleet(e.role).gpus() != before) refresh_capabilities();
}

void Planner::take(const TrafficObserved& e) {
    unmeasured_arrivals_ = e.unmeasured_requests > 0.0;
    if (agenda_.open_if_due(now_)) emit(now_, TrafficWanted{config().throughput_adjustment_interval});
    if (const auto due = agenda_.traffic_came(now_)) {
        run(*due, now_, e.traffic);
        return;
    }
    if (config().enable_throughput_scaling && !at_zero()) {
        early_ = EarlyTraffic{now_, e.traffic};  // for the tick that is about to fall due
        return;
    }
    // Nobody asked: it still tells the hit rate, and a fleet at zero that requests are coming.
    policy_->observe_traffic(e.traffic, e.window);
    if (at_zero() && (policy_->arrivals() || unmeasured_arrivals_)) {
        agenda_.pull_load(now_);
        announce_wake(now_);
    }
}

void Planner::take(const LatencyObserved& e) { policy_->observe_latency(e, now_); }

void Planner::take(const UnservedObserved& e) {
    const bool requested =
        e.rejected > 0.0 || e.unrouted > 0.0 || e.waiting.prefill > 0.0 || e.waiting.decode > 0.0;
    // The policy learns only at its next tick that the last replica has gone.
    const bool urgent = policy_->observe_unserved(e, now_) || (pipeline_ && requested && at_zero());
    if (!urgent || config().policy.trigger != Trigger::event) return;
    agenda_.pull_load(now_);
    announce_wake(now_);
}

void Planner::take(const ScheduleSet& e) {
    schedule_ = e;
    std::ranges::stable_sort(schedule_.ranges, {}, &ScheduleRange::begin);
}

void Planner::take(const TickDue&) { run_due(now_, true); }

// A failed decision leaves a breach unanswered, so it gets another tick at once. That happens once in a row,
// or a scheduler that fails everything would be flooded. A breach of all engines has no use for a witness,
// so having one marks the retry.
void Planner::take(const DecisionOutcome& e) {
    guard_.outcome(e, now_);
    if (!pipeline_ || config().policy.trigger != Trigger::event) return;
    for (const Role role : all_roles) {
        Breach& breach = breach_[role];
        if (!breach.everywhere) continue;
        if (e.outcome == OutcomeKind::acknowledged) breach.witness.reset();
        if (e.outcome != OutcomeKind::failed || breach.witness || tracker_.reported(role).empty()) continue;
        breach.witness = tracker_.reported(role).front().engine;
        agenda_.pull_load(now_);
        announce_wake(now_);
    }
}

void Planner::take(const DecisionPublished& e) { guard_.published(e, now_); }
void Planner::take(const DecisionRefused& e) { guard_.refused(e, now_); }
void Planner::take(const DecisionRestored& e) { guard_.restored(e, now_); }
void Planner::take(const BusChanged& e) {
    if (!e.connected) count_before_outage();
    guard_.bus(e.connected, now_);
}
void Planner::take(const LeaderChanged& e) { guard_.leader(e.leading, now_); }

void Planner::take(const DiscoveryChanged& e) {
    if (e.complete) {
        tracker_.keep_joined([this](Role role, EngineIndex gone) { forget(role, gone); });
        refresh_capabilities();
    } else {
        tracker_.forget_joined();
    }
    guard_.discovery(e.complete, now_);
}

void Planner::take(const SeriesStudied& e) { policy_->demand().studied(e.series); }

void Planner::take(const LoadForgotten& e) { policy_->forget_load(e, now_); }

void Planner::take(const BatchReported& e) { policy_->observe_batch(e, now_); }

void Planner::take(const ForecastWarmed& e) {
    policy_->reset_forecasts();
    if (!e.windows.empty()) policy_->warm(e.windows);
    want_studies(now_);
}

void Planner::take(const ConfigChanged& e) {
    PlannerConfig changed = config();
    const std::vector<std::string> problems = set_fields(changed, e.set, true);
    if (!problems.empty()) {
        std::string message = "config refused:";
        for (const std::string& problem : problems) message += " " + problem + ";";
        message.pop_back();
        emit(now_, ConfigRefused{message});
        return;
    }
    const std::int64_t gpus = config().max_gpu_budget;
    const bool more_gpus = gpus >= 0 && (changed.max_gpu_budget > gpus || changed.max_gpu_budget < 0);
    const auto predictor = [](const PlannerConfig& c) {
        return std::tuple{c.load_predictor, c.load_predictor_log1p, c.kalman_q_level,     c.kalman_q_trend,
                          c.kalman_r,       c.kalman_min_points,    c.prophet_window_size};
    };
    const bool other_predictor = predictor(changed) != predictor(config());
    policy_->reconfigure(changed);
    if (other_predictor)
        take(ForecastWarmed{policy_->demand().past_traffic(changed.throughput_adjustment_interval)});
    guard_.reconfigure(changed, now_);
    refresh_capabilities();
    // Somebody may be waiting for them.
    if (more_gpus && changed.policy.trigger == Trigger::event) {
        agenda_.pull_load(now_);
        announce_wake(now_);
    }
}

// The card of the lowest instance id, field by field, else the configuration (DESIGN 5.3).
void Planner::refresh_capabilities() {
    PerRole<Capabilities> all;
    for (const Role role : all_roles) {
        Capabilities& c = all[role];
        c = config().capabilities[role];
        if (const auto gpus = config().gpus(role)) c.num_gpu = gpus;
        c.speculative_nextn = config().speculative_nextn;
        const Capabilities card = tracker_.lowest_card(role);
        if (card.num_gpu) c.num_gpu = card.num_gpu;
        if (fleet(role).gpus()) c.num_gpu = fleet(role).gpus();
        if (card.max_num_batched_tokens) c.max_num_batched_tokens = card.max_num_batched_tokens;
        if (card.max_num_seqs) c.max_num_seqs = card.max_num_seqs;
        if (card.context_length) c.context_length = card.context_length;
        if (card.max_kv_tokens) c.max_kv_tokens = card.max_kv_tokens;
        if (card.speculative_nextn) c.speculative_nextn = card.speculative_nextn;
    }
    policy_->set_capabilities(all);
}

}  // namespace dynaplan::plan
