#include "runtime/service.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "plan/engine_limit.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::runtime {

namespace {

bool same_millisecond(TimePoint a, TimePoint b) {
    using std::chrono::milliseconds;
    return std::chrono::time_point_cast<milliseconds>(a) == std::chrono::time_point_cast<milliseconds>(b);
}

}  // namespace

std::string_view to_string(Missing m) {
    switch (m) {
        case Missing::bus: return "bus";
        case Missing::engines: return "engines";
        case Missing::model: return "model";
        case Missing::store: return "store";
        case Missing::leader: return "leader";
    }
    return "";
}

Service::Service(plan::Planner planner, const decision::CoordinatorConfig& config, const Parts& parts)
    : clock_{parts.clock},
      bus_{parts.bus},
      planner_{std::move(planner)},
      coordinator_{parts.store, config},
      now_{parts.clock.now()} {}

void Service::start(bool leading) {
    // Until the first word from the bus nothing can be known of the engines.
    Event down{now(), BusChanged{false}};
    feed(down);
    lead(leading);
}

void Service::lead(bool leading) {
    arrive();
    if (leading != leading_ || !diagnostics_) {
        leading_ = leading;
        Event event{now_, LeaderChanged{leading}};
        feed(event);
    }
    if (!leading) {
        coordinator_.stand_by();
        last_proposal_.reset();
    } else {
        restore();
    }
    changed();
}

void Service::restore() {
    if (coordinator_.restored() || coordinator_.busy()) return;
    restore_at_ = now_ + store_retry_after;
    take_over(coordinator_.restore(now_, wall_ms()));
}

// Dynamo's planner writes no records, and its keys expire after it has stopped. If it had the last word, the
// core's own last decision says nothing about the fleet.
void Service::take_over(decision::Events events) {
    const decision::DecisionRecord* newest = coordinator_.current();
    const bool foreign = newest != nullptr ? !newest->published_wall_ms && coordinator_.open() == nullptr
                                           : coordinator_.next_id() > 0;
    if (coordinator_.restored() && foreign) {
        const DecisionId id = newest != nullptr ? newest->decision_id : coordinator_.next_id() - 1;
        events.push_back({now_, DecisionRestored{id, std::nullopt, std::nullopt, DecisionState::superseded}});
    }
    feed(std::move(events));
}

std::optional<TimePoint> Service::store_retry() const {
    if (!leading_ || coordinator_.restored()) return std::nullopt;
    return restore_at_;
}

std::vector<Hold> Service::holds() const {
    std::vector<Hold> holds = planner_.holds(now());
    for (Hold& hold : holds) {
        const bool looked_at_again =
            hold.reason == Reason::store_unavailable || hold.reason == Reason::engines_missing;
        if (looked_at_again && !hold.deadline) hold.deadline = planner_.next_wake();
        if (hold.reason == Reason::fleet_not_ready && failures.holds(now())) hold.deadline = failures.until();
        // The core's own patience is for a decision that nobody ends.
        const auto times_out = coordinator_.next_deadline();
        if (hold.reason == Reason::decision_pending && times_out) hold.deadline = times_out;
    }
    return holds;
}

void Service::take(Event& event) {
    // Discovery has its own limit, and would not repeat a refused engine.
    if (std::holds_alternative<FpmArrived>(event.body) && plan::exceeds_engine_limit(planner_, event))
        return bus_.refuse(plan::engine_limit_cause);
    const TimePoint previous = now_;
    arrive();
    // In a burst of FPMs, the arrival time also starts the step's timer, and listeners hear only of changes.
    const bool in_burst = !run_coordinator() && std::holds_alternative<FpmArrived>(event.body) &&
                          same_millisecond(previous, now_);
    event.at = now_;
    if (const auto* bus = std::get_if<BusChanged>(&event.body)) bus_works_ = bus->connected;
    const bool had_effects = step(event, in_burst ? now_ : clock_.now());
    drains_.observe(event);
    if (in_burst && !had_effects && due_ > now_ && due_ == earliest_due()) return;
    // A report that pulled the next load tick to now has its answer now, not after what else the loop holds.
    if (planner_.next_wake() <= now_) {
        Event due{now_, TickDue{}};
        feed(due);
    }
    if (std::holds_alternative<FpmArrived>(event.body))
        bus_.urgent = onset_.observe(planner_, now_) && !coordinator_.busy();
    changed();
}

void Service::wake() {
    arrive();
    run_coordinator();
    if (const auto retry = store_retry(); retry && *retry <= now_) restore();
    if (planner_.next_wake() <= now_) {
        Event due{now_, TickDue{}};
        feed(due);
    }
    changed();
}

TimePoint Service::earliest_due() const {
    TimePoint next = std::min(pulse_, planner_.next_wake());
    if (coordinator_.busy()) return next;  // the store's answer comes first, and calls changed()
    if (const auto deadline = coordinator_due()) next = std::min(next, *deadline);
    if (const auto retry = store_retry()) next = std::min(next, *retry);
    return next;
}

Seconds Service::stalled_after() const {
    constexpr Seconds most{5.0};
    return std::min(most, planner_.config().policy.engine_silent / 2);
}

void Service::changed() {
    due_ = std::max(earliest_due(), now_);  // what was due long ago is late by no stall of ours
    drains_.follow(coordinator_.current(), now_, wall_ms());
    if (on_change) on_change();
}

std::optional<TimePoint> Service::coordinator_due() const {
    const auto deadline = coordinator_.next_deadline();
    if (!coordinator_.owes_the_store()) return deadline;
    return std::min(deadline.value_or(write_again_at_), write_again_at_);
}

bool Service::run_coordinator() {
    if (const auto due = coordinator_due(); !due || *due > now_ || coordinator_.busy()) return false;
    write_again_at_ = now_ + store_retry_after;
    feed(coordinator_.tick(now_, wall_ms()));
    return true;
}

// The time at which something reaches us. After a stall the outage begins before the first tick that was
// missed: that tick and the ones after it run now, at their own times, at which nothing had been heard.
void Service::arrive() {
    const TimePoint last = std::exchange(now_, now());
    // Often enough that no sleep hides between two ticks that are far apart.
    if (now_ >= pulse_) pulse_ = now_ + stalled_after() / 4;
    if (!due_ || now_ - *due_ <= stalled_after()) return;
    const TimePoint since = std::max(last, *due_);
    due_ = now_;
    ++counts_.stalls;
    if (!bus_works_) return;
    Event lost{since, BusChanged{false}};
    feed(lost);
    Event back{now_, BusChanged{true}};
    feed(back);
}

void Service::complete(DecisionId id, Settled done) {
    arrive();
    if (const auto* open = coordinator_.open(); open != nullptr && open->decision_id == id) failures.end();
    settle(coordinator_.complete(id, now_), std::move(done));
}

void Service::fail(DecisionId id, Settled done) {
    arrive();
    settle(coordinator_.fail(id, now_), std::move(done));
}

void Service::settle(decision::Settlement settlement, Settled done) {
    if (settlement.status == decision::Settlement::Status::deferred) {
        deferred_.emplace(settlement.ticket, std::move(done));
    } else {
        feed(std::exchange(settlement.events, {}));
        done(settlement);
    }
    changed();
}

void Service::settle_deferred() {
    for (const decision::Settlement& settlement : coordinator_.take_settled()) {
        const auto waiting = deferred_.find(settlement.ticket);
        if (waiting == deferred_.end()) continue;
        const Settled done = std::move(waiting->second);
        deferred_.erase(waiting);
        done(settlement);
    }
}

void Service::store_read(const decision::ReadAnswer& answer) {
    arrive();
    if (coordinator_.restored()) {
        feed(coordinator_.read_answered(answer, now_));
    } else {
        take_over(coordinator_.read_answered(answer, now_));
    }
    settle_deferred();
    changed();
}

void Service::store_committed(const decision::CommitAnswer& answer) {
    arrive();
    feed(coordinator_.commit_answered(answer, now_));
    settle_deferred();
    changed();
}

void Service::store_seen(const decision::StoredState& seen) {
    arrive();
    if (coordinator_.restored()) {
        feed(coordinator_.observe(seen, now_, wall_ms()));
    } else {
        coordinator_.follow(seen);
    }
    settle_deferred();
    changed();
}

Result<void> Service::reconfigure(std::vector<std::pair<std::string, FieldValue>> set) {
    if (auto rewritten = rewrite_change ? rewrite_change(set) : Result<void>{}; !rewritten) return rewritten;
    if (auto fits = fit_to_budget ? fit_to_budget(set) : Result<void>{}; !fits) return fits;
    config_refused_.reset();
    take(ConfigChanged{std::move(set)});
    if (config_refused_) return failure(*config_refused_);
    return {};
}

Checkpoint Service::checkpoint() {
    StateWriter coordinator;
    coordinator_.archive(coordinator);
    return {now_, planner_.save(), coordinator.take()};
}

void Service::feed(Event& event) { step(event, clock_.now()); }

bool Service::step(Event& event, TimePoint begun) {
    Effects effects = planner_.step(event);
    const bool ticked = std::ranges::any_of(
        effects, [](const Effect& e) { return std::holds_alternative<DiagnosticsReport>(e.body); });
    (ticked ? counts_.ticks : counts_.steps).add(clock_.now() - begun);
    journal_->append_event(event);
    if (effects.empty()) return false;
    follow(event, std::move(effects));
    return true;
}

void Service::feed(decision::Events events) {
    for (Event& e : events) {
        e.at = std::max(e.at, now_);
        if (const auto* outcome = std::get_if<DecisionOutcome>(&e.body)) {
            ++counts_.decisions[std::string{to_string(outcome->outcome)}];
        } else if (std::holds_alternative<DecisionPublished>(e.body)) {
            ++counts_.decisions["published"];
            const decision::DecisionRecord* record = coordinator_.current();
            if (record != nullptr) found_.decided({record->prefill, record->decode});
        } else if (const auto* refused = std::get_if<DecisionRefused>(&e.body)) {
            ++counts_.refused[std::string{to_string(refused->reason)}];
        }
        feed(e);
    }
}

// All effects are written down before the first is followed: what they cause comes after them.
void Service::follow(const Event&, Effects effects) {
    for (const Effect& effect : effects) journal_->append_effect(effect);
    for (const Effect& effect : effects) {
        if (const auto* scale = std::get_if<ScaleTo>(&effect.body)) {
            propose(*scale);
        } else if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) {
            note(*report);
        } else if (const auto* due = std::get_if<StudyWanted>(&effect.body)) {
            study(due->series);
        } else if (const auto* wanted = std::get_if<TrafficWanted>(&effect.body)) {
            ask_traffic(wanted->window);
        } else if (const auto* refused = std::get_if<ConfigRefused>(&effect.body)) {
            config_refused_ = refused->message;
        }
    }
}

void Service::propose(const ScaleTo& scale) {
    ++counts_.proposals;
    if (failures.holds(now_) || (may_propose && !may_propose(scale)))
        return feed(decision::Events{Event{now_, DecisionRefused{scale.proposal, Refusal::not_ready}}});
    if (store_is_stale && store_is_stale()) coordinator_.doubt();
    std::string why;
    wire::append_why_json(why, scale.why);
    why =
        with_removals(std::move(why), choose_removals ? choose_removals(scale) : drains_.choose(scale, now_));
    feed(coordinator_.propose(scale, now_, wall_ms(), std::move(why)));
    last_proposal_ = scale;
}

void Service::study(Series series) {
    if (study_apart) return study_apart(series, planner_.study_state(series));
    Event done{now_, SeriesStudied{series}};
    feed(done);
}

// Where the predictor has moved on meanwhile, the next throughput tick asks again.
void Service::studied(Series series, std::string_view from, std::string result) {
    if (planner_.hand_in_study(series, from, std::move(result))) take(SeriesStudied{series});
}

// The answer comes before the core gives up waiting, so that what went wrong is known and written down.
void Service::ask_traffic(Seconds window) {
    constexpr double share_of_wait = 0.9;
    if (traffic_source_ == nullptr) return;
    traffic_source_->ask({window, planner_.config().traffic_wait * share_of_wait},
                         [this, window](const port::TrafficAnswer& answer) {
                             traffic_.note(now(), window, answer);
                             take(TrafficObserved{window, answer.traffic, answer.unmeasured_requests});
                         });
}

void Service::note(const DiagnosticsReport& report) {
    diagnostics_ = report;
    diagnostics_at_ = now_;
    if (report.batch) unused_leases_.see(*report.batch, now_);
    const PerRole<Capabilities>& known = planner_.policy().capabilities();
    std::optional<Gpus> pool_gpus;
    if (const PoolCounts ready = planner_.ready_pools(); !ready.empty())
        pool_gpus = planner_.gpus_of(Role::prefill, ready) + planner_.gpus_of(Role::decode, ready);
    found_.take(report, planner_.config().mode, {known.prefill.num_gpu, known.decode.num_gpu}, now_,
                pool_gpus);
    for (const Role role : all_roles) {
        const plan::Inventory& inventory = planner_.inventory(role);
        if (has_role(planner_.config().mode, role))
            found_.recommend(role, report, planner_.config(), inventory.expected || inventory.ready);
    }
    if (planner_.config().advisory) found_.decided(report.recommended);
    counts_.load_ticks += report.ran_load ? 1 : 0;
    counts_.throughput_ticks += report.ran_throughput ? 1 : 0;
}

std::vector<Missing> Service::missing() const {
    std::vector<Missing> missing;
    if (!bus_.connected) missing.push_back(Missing::bus);
    const PlannerConfig& config = planner_.config();
    bool engines = true;
    bool model = true;
    for (const Role role : all_roles) {
        if (!has_role(config.mode, role)) continue;
        engines = engines && planner_.engines().workers_heard(role, now(), engines_missing_after) > 0;
        model = model && (config.easy() || planner_.policy().model_summary(role).sufficient);
    }
    if (!engines) missing.push_back(Missing::engines);
    if (!model) missing.push_back(Missing::model);
    const bool in_trouble = store_takes_nothing && store_takes_nothing();
    if (in_trouble || (leading_ && !coordinator_.restored())) missing.push_back(Missing::store);
    if (!leading_) missing.push_back(Missing::leader);
    return missing;
}

}  // namespace dynaplan::runtime
