#include "run.hpp"

#include <cmath>
#include <functional>
#include <map>
#include <memory>
#include <random>

#include "explain/explanation.hpp"
#include "pool.hpp"
#include "process.hpp"

namespace dynaplan::liveness {

namespace {

constexpr int faults_from_s = 90;
constexpr int faults_until_s = 1500;
constexpr int reaction_s = 60;
constexpr int deadline_s = 300;
constexpr int evident_s = 15;  // an overload shows in the FPMs within this time

class Dice {
public:
    explicit Dice(std::uint64_t seed) : engine_{seed} {}
    int between(int low, int high) {
        return low + static_cast<int>(engine_() % (static_cast<std::uint64_t>(high - low) + 1));
    }
    bool one_in(int n) { return between(1, n) == 1; }

private:
    std::mt19937_64 engine_;
};

enum class Answer : std::uint8_t { apply, fail, ignore, crash };

// What an observer of the decisions and the ready count may still expect of a role.
struct Watch {
    std::int64_t promised = 0;
    std::int64_t ordered = 0;
    int promised_at = 0;
    int met_for = 0;
    int relieved_at = 0;
    int capped_for = 0;
    int overloaded_for = 0;
    std::int64_t gpus_before = 1;  // per replica, a second ago
};

class Run final : private port::Fleet {
public:
    Run(std::uint64_t seed, bool with_faults, std::uint64_t rules_left_out)
        : load_{seed}, fault_{~seed}, with_faults_{with_faults} {
        config_.rules_left_out = rules_left_out;
        inventory_ = seed % 2 == 0;
        scales_itself_ = inventory_ && seed / 4 % 2 == 0;
        if (seed % 3 == 0) config_.policy.decision_step_max = 2;
        config_.enable_throughput_scaling = seed / 2 % 2 == 0;
        config_.mode = load_.one_in(4) ? (load_.one_in(2) ? Mode::prefill : Mode::decode) : Mode::disagg;
        config_.ttft = Millis{3000.0};
        config_.itl = Millis{1000.0};
        config_.throughput_adjustment_interval = Seconds{60.0};
        config_.load_predictor = LoadPredictor::constant;
        config_.policy.guard_deadline = Seconds{deadline_s};
        config_.prefill_engine_num_gpu = config_.decode_engine_num_gpu = 1;
        config_.capabilities.prefill.max_num_batched_tokens = prefill_batch * input_length;
        config_.capabilities.decode.max_num_seqs = decode_batch;
        for (const Role role : all_roles) {
            if (has_role(config_.mode, role)) roles_.push_back(role);
            pools_[role] = {role, has_role(config_.mode, role) ? 3 : 0};
            pools_[role].reconcile(-1.0);
            pools_[role].startup_s = load_.between(20, 100);
        }
        config_.max_gpu_budget = load_.between(5, 14) * std::ssize(roles_);
        acknowledge_after_ = load_.one_in(2) ? 0 : load_.between(1, 40);
        leader_ = start(plan::Planner{config_}, true);
        if (with_faults) standby_ = start(plan::Planner{config_}, false);
        note(std::string{to_string(config_.mode)} + ", budget " + std::to_string(config_.max_gpu_budget) +
             (inventory_ ? ", inventory" : "") + (scales_itself_ ? ", no scheduler" : "") +
             (config_.enable_throughput_scaling ? ", traffic" : ""));
    }

    Outcome play(int end_s, int timeline_s) {
        for (; t_ < end_s && out_.violation.empty(); ++t_) {
            while (!agenda_.empty() && agenda_.begin()->first <= t_)
                agenda_.extract(agenda_.begin()).mapped()();
            if (t_ >= faults_from_s && t_ < faults_until_s) {
                if (load_.one_in(200)) set_rate(load_rate_ = load_.between(6, 40));
                if (with_faults_ && fault_.one_in(70)) inject();
            }
            if (t_ == faults_until_s) end_faults();
            advance();
            schedule();
            check_refusals();
            for (const Role role : roles_) check_progress(role);
            restart_when_grown();
            if (timeline_s > 0 && t_ % timeline_s == 0) note_explanations();
        }
        for (const Role role : roles_) out_.ready[role] = pools_[role].ready();
        note_explanations();
        return out_;
    }

private:
    [[nodiscard]] TimePoint now() const { return at_seconds(t_); }
    void note_explanations() {
        if (!leader_) return;
        for (const Role role : roles_) note(explain::explanation_of(role, leader_->last_tick()));
    }
    void note(const std::string& text) {
        out_.log += std::to_string(t_) + " s";
        for (const Role role : roles_)
            out_.log +=
                " " + std::to_string(pools_[role].ready()) + "/" + std::to_string(pools_[role].desired);
        out_.log += ": " + text + "\n";
    }
    void require(bool holds, const char* property) {
        if (!holds && out_.violation.empty()) out_.violation = property;
    }
    void later(int seconds, std::function<void()> action) {
        agenda_.emplace(t_ + seconds, std::move(action));
    }
    void set_rate(int rate) {
        rate_ = rate;
        note(std::to_string(rate) + " requests/s");
    }
    void peak(int rate, int seconds) {
        set_rate(rate);
        later(seconds, [this] { set_rate(load_rate_); });
    }
    void tell(const Event& event) {
        if (leader_) leader_->feed(event);
        if (standby_) standby_->feed(event);
    }
    [[nodiscard]] std::int64_t gpus_left() const {
        return config_.max_gpu_budget - pools_.prefill.desired * pools_.prefill.gpus -
               pools_.decode.desired * pools_.decode.gpus;
    }

    std::unique_ptr<Process> start(plan::Planner planner, bool leading) {
        planner.resume(now());
        port::Fleet* fleet = scales_itself_ ? this : nullptr;
        auto process = std::make_unique<Process>(std::move(planner), store_, fleet, now());
        process->service.start(leading);
        process->feed(Event{now(), BusChanged{bus_}});
        return process;
    }

    void restart() { restart(fault_.between(0, 3), fault_.between(1, 5), fault_.between(1, 30)); }

    // A killed process loses the last seconds of its journal, and a pod without a volume all of it.
    void restart(int kind, int killed_after, int down_for) {
        if (std::exchange(restarting_, true)) return;
        const std::string state =
            kind == 0 ? plan::Planner{config_}.save() : leader_->service.checkpoint().planner;
        later(killed_after, [this] {
            leader_.reset();
            ++kills_;
        });
        later(killed_after + down_for, [this, kind, state] {
            const bool failover = kind == 1 && standby_;
            note(failover ? "failover" : kind == 0 ? "restart without a journal" : "restart");
            store_.slow = fault_.one_in(2);
            leader_ = start(plan::Planner::load(state).value(), !failover);
            later(store_.slow ? fault_.between(1, 8) : 0, [this] {
                store_.slow = restarting_ = false;
                leader_->answer_read(now());
            });
            // The new process cannot know that a replica which is missing now had been ready.
            for (const Role role : roles_) {
                if (inventory_ && kind == 0) promise(role);
                if (!inventory_) watch_[role].promised = watch_[role].ordered;
            }
            if (!failover) return;
            std::swap(leader_, standby_);
            leader_->at(now()).lead(true);
        });
    }

    // The planner is down for 2 s, in which a replica becomes ready.
    void restart_when_grown() {
        const auto starts = [this](const Pod& pod) { return !pod.ready && pod.ready_at <= t_ + 2; };
        for (const Role role : roles_) {
            if (restarts_in_growth_ == 0 || restarting_ || !std::ranges::any_of(pools_[role].pods, starts))
                continue;
            --restarts_in_growth_;
            restart(2, 1, 2);
        }
    }

    void set_bus(bool connected) {
        note(connected ? "bus is back" : "bus outage");
        bus_ = connected;
        tell({now(), BusChanged{connected}});
    }

    void edit(Role role, std::int64_t count) {
        Pool& pool = pools_[role];
        pool.desired = std::min(count, pool.desired + std::max<std::int64_t>(0, gpus_left()) / pool.gpus);
        if (inventory_) promise(role);
        note(std::string{to_string(role)} + " outside edit");
    }

    void inject() {
        const Role role = roles_[static_cast<std::size_t>(fault_.between(0, 1)) % roles_.size()];
        Pool& pool = pools_[role];
        const std::string name{to_string(role)};
        switch (fault_.between(0, 10)) {
            case 0:
                pool.pods.front() = {++pool.next_id, fault_.one_in(2) ? never : t_ + pool.startup_s};
                // Counts do not show a crash if another replica starts before the planner sees them again.
                if (leader_ && (bus_ || inventory_)) --watch_[role].promised;
                return note(name + " crash");
            case 1:
                pool.unschedulable = true;
                later(fault_.between(60, 600), [&pool] { pool.unschedulable = false; });
                return note(name + " is unschedulable");
            case 2: return edit(role, fault_.between(1, fault_.one_in(2) ? 6 : 12));
            case 3:
                for (Pod& pod : pool.pods) pod.outdated = true;
                if (inventory_) pool.gpus = fault_.between(1, 2);
                return note(name + " rolling update to " + std::to_string(pool.gpus) + " GPUs");
            case 4: next_answer_ = fault_.one_in(2) ? Answer::fail : Answer::ignore; return;
            case 5: return restart();
            case 6: later(fault_.between(1, 90), [this] { set_bus(true); }); return set_bus(false);
            case 7: next_answer_ = scales_itself_ ? Answer::crash : next_answer_; return;
            case 8: restarts_in_growth_ = 3; return;
            case 9:  // a former leader returns to a fleet that has grown under another one
                restart(1, 1, 2);
                later(200, [this] { restart(1, 1, 2); });
                return peak(60, 220);
            default:
                store_.refusal = std::array{decision::CommitResult::failed, decision::CommitResult::not_ready,
                                            decision::CommitResult::conflict}
                                     .at(static_cast<std::size_t>(fault_.between(0, 2)));
                later(fault_.between(5, 90), [this] { store_.refusal.reset(); });
                return note("the store refuses");
        }
    }

    void end_faults() {
        set_rate(load_rate_ = load_.between(6, 18));
        standby_.reset();
        next_answer_ = Answer::apply;
        restarts_in_growth_ = 0;
        for (const Role role : roles_) {
            Pool& pool = pools_[role];
            pool.unschedulable = false;
            pool.gpus = 1;
            for (Pod& pod : pool.pods) pod.ready_at = std::min(pod.ready_at, t_ + pool.startup_s);
        }
    }

    void advance() {
        arrivals_.push_back(rate_ + load_.between(-2, 2));
        std::vector<Event> reports;
        std::int64_t requests = arrivals_.back();
        for (const Role role : roles_) {
            Pool& pool = pools_[role];
            pool.reconcile(t_);
            const std::int64_t queued = pool.queued();
            pool.serve(requests, t_, reports);
            requests -= pool.queued() - queued;  // those that wait for prefill reach decode later
            if (inventory_)
                tell({now(), InventoryRead{role, Replicas{pool.ready()}, Replicas{pool.desired},
                                           pool.rolling(), Gpus{pool.gpus}}});
        }
        tell({now(), TickDue{}});
        for (Process* process : {leader_.get(), standby_.get()}) {
            if (process != nullptr && config_.enable_throughput_scaling) answer_traffic(*process);
        }
        if (!bus_) return;
        std::ranges::stable_sort(reports, {}, &Event::at);
        for (const Event& report : reports) tell(report);
        tell({now() + Seconds{0.9999}, TickDue{}});
    }

    void answer_traffic(Process& process) {
        const std::optional<Seconds> window = std::exchange(process.traffic_wanted, std::nullopt);
        if (!window) return;
        const auto first = arrivals_.end() - std::min(std::ssize(arrivals_), std::lround(window->count()));
        const Traffic traffic{
            *window, std::reduce(first, arrivals_.end(), 0.0), input_length, output_length, {}, {}, {}};
        process.feed(Event{now(), TrafficObserved{*window, Reading<Traffic>::known(traffic)}});
    }

    void promise(Role role) {
        watch_[role].promised = watch_[role].ordered = pools_[role].desired;
        watch_[role].promised_at = t_ + acknowledge_after_;
    }

    void settle(DecisionId id, bool applied) {
        if (!leader_ || store_.slow) return later(1, [this, id, applied] { settle(id, applied); });
        const auto ignore = [](const decision::Settlement&) {};
        if (applied) return leader_->at(now()).complete(id, ignore);
        leader_->at(now()).fail(id, ignore);
        if (fault_.one_in(2)) restart();
    }

    // The scheduler.
    void schedule() {
        if (leader_ && leader_->driver) return leader_->driver->reconcile();
        const decision::DecisionRecord* open = leader_ ? leader_->open() : nullptr;
        if (open == nullptr || open->decision_id == taken_) return;
        require(open->decision_id > taken_, "decision ids increase");
        taken_ = open->decision_id;
        const Answer answer = carry_out(*open);
        if (answer != Answer::ignore)
            later(acknowledge_after_, [this, id = taken_, answer] { settle(id, answer == Answer::apply); });
    }

    // The fleet of a planner without a scheduler.
    [[nodiscard]] std::optional<port::FleetRefusal> refusal(const port::FleetTargets&) const override {
        return {};
    }
    void apply(port::FleetOrder order, std::function<void(const port::FleetOutcome&)> done) override {
        using Kind = port::FleetOutcome::Kind;
        if (next_answer_ == Answer::crash && restarting_) next_answer_ = Answer::apply;
        // Like a real fleet, it refuses an order whose replicas have become more costly.
        const bool costlier = std::ranges::any_of(order.targets, [&](const port::FleetTarget& one) {
            return one.cost.gpus < Gpus{pools_[one.role].gpus};
        });
        const Answer answer = costlier ? Answer::fail : carry_out(*leader_->open());
        if (answer == Answer::crash) return leave_open();
        later(1, [this, answer, kills = kills_, done = std::move(done)] {
            if (kills != kills_) return;
            if (answer != Answer::apply) failed_at_ = t_;
            leader_->at(now());
            done({answer == Answer::apply ? Kind::applied : Kind::failed, ""});
        });
    }

    // The leader dies before it has applied its decision. The load rises, and somebody may scale by hand.
    void leave_open() {
        restart(fault_.between(0, 2), 1, fault_.between(20, 120));
        peak(40, fault_.between(100, 200));
        for (const Role role : roles_) {
            if (fault_.one_in(2)) later(2, [this, role] { edit(role, 7); });
        }
    }

    Answer carry_out(const decision::DecisionRecord& open) {
        const ScalingTarget target{open.prefill, open.decode};
        const Answer answer = std::exchange(next_answer_, Answer::apply);
        std::string text =
            std::array{"decision", "failed", "ignored", "left open"}.at(static_cast<std::size_t>(answer));
        for (const Role role : roles_)
            text += target[role] ? " " + std::to_string(target[role]->count()) : " -";
        note(text + " " + std::string{to_string(open.reason.value_or(Reason::scale))});
        check_budget(target);
        check_busy_roles(target);
        for (const Role role : roles_) {
            if (!target[role] || answer != Answer::apply) continue;
            pools_[role].desired = target[role]->count();
            promise(role);
        }
        return answer;
    }

    // Only the budget may take replicas from an overloaded role. The other role gets them in a later
    // decision.
    void check_busy_roles(const ScalingTarget& target) {
        std::int64_t gpus = 0;
        std::int64_t awaited = 0;
        std::int64_t wished = 0;
        bool shrinks = false;
        for (const Role role : roles_) {
            const Pool& pool = pools_[role];
            const std::int64_t count = target[role].value_or(Replicas{pool.desired}).count();
            const bool busy = watch_[role].overloaded_for >= evident_s && pool.too_few(pool.ready(), rate_);
            const std::int64_t kept = busy ? std::min(pool.ready(), pool.desired) : 0;
            gpus += std::max(count, kept) * pool.gpus;
            const RoleWhy why = leader_->last_tick().why.role[role].value_or(RoleWhy{});
            wished += std::max(why.stages.value_or(Stages{}).stabilize.replicas.count(), kept) * pool.gpus;
            shrinks = shrinks || count < kept;
            if (count >= kept && pool.too_few(std::min(count, pool.ready()), rate_)) awaited = pool.gpus;
        }
        if (!shrinks || gpus + awaited > config_.max_gpu_budget) return;
        out_.misranked = true;
        require(wished > config_.max_gpu_budget,
                "an overloaded role is never given fewer replicas than are ready");
    }

    void check_budget(const ScalingTarget& target) {
        std::int64_t gpus = 0;
        bool grows = false;
        for (const Role role : roles_) {
            const Pool& pool = pools_[role];
            // Without an inventory, pods that someone else ordered are invisible until they run.
            const std::int64_t visible = inventory_ ? pool.desired : std::min(pool.desired, pool.ready());
            const std::int64_t count = target[role].value_or(Replicas{visible}).count();
            require(!target[role] || count >= 1, "no order is below the minimum");
            // The planner may have decided just before it read this second's inventory.
            gpus += count * std::min(pool.gpus, watch_[role].gpus_before);
            grows = grows || count > pool.desired;
        }
        require(!grows || gpus <= config_.max_gpu_budget, "no order exceeds the budget");
    }

    void check_refusals() {
        if (!leader_) return;
        for (const Hold& hold : leader_->last_tick().holds) {
            if (hold.reason != Reason::growth_ineffective) continue;
            // Prefill passes are paced here, which can look like saturation. Replicas do not cure that.
            const auto why = leader_->last_tick().why.role[roles_.front()].value_or(RoleWhy{});
            const Stages stages = why.stages.value_or(Stages{});
            require(stages.baselines.size() == 1 && stages.baselines[0].symptom == Symptom::saturation,
                    "growth that helps is not held");
        }
        for (const std::vector<Hold>& holds : std::exchange(leader_->refusals, {})) {
            const auto hold = std::ranges::find_if(holds, [](const Hold& h) {
                return h.reason == Reason::store_unavailable || h.reason == Reason::fleet_not_ready ||
                       h.reason == Reason::decision_refused;
            });
            // The planner cannot count a role that is silent, and may repeat its last order.
            const bool silent =
                std::ranges::any_of(roles_, [this](Role role) { return pools_[role].ready() == 0; });
            require(store_.refusal || silent || t_ <= failed_at_ + reaction_s,
                    "a working store takes every proposal");
            require(hold != holds.end() || leader_->open() != nullptr, "a refused proposal is a hold");
            if (hold != holds.end()) out_.refusals.insert(hold->reason);
        }
    }

    // Nothing here excuses a role for the other role's state, except the GPUs that the other one uses.
    void check_progress(Role role) {
        const Pool& pool = pools_[role];
        Watch& watch = watch_[role];
        watch.gpus_before = pool.gpus;
        // A promise is kept once the planner has had the chance to see its replicas.
        const bool visible = leader_ && (bus_ || inventory_) && pool.ready() >= watch.promised;
        watch.met_for = visible && t_ > watch.promised_at ? watch.met_for + 1 : 0;
        if (watch.met_for > 10 || t_ > watch.promised_at + deadline_s) watch.promised = 0;
        const auto too_few = [&](std::int64_t replicas) { return pool.too_few(replicas, rate_); };
        // FPMs do not show rejected requests, so then any starting replica has to count as enough.
        const bool guessing = t_ < pool.rejected_at + 10.0 && watch.promised > pool.ready();
        const bool can_act =
            !guessing && leader_ && bus_ && !store_.refusal && !store_.slow && pool.ready() > 0;
        out_.overloaded_s += too_few(pool.ready()) ? 1 : 0;
        watch.overloaded_for = too_few(pool.ready()) ? watch.overloaded_for + 1 : 0;
        const bool unserved =
            can_act && leader_->open() == nullptr && too_few(std::max(pool.ready(), watch.promised));
        std::int64_t left = gpus_left();
        for (const Role each : roles_) {
            const Pool& p = pools_[each];
            if (!inventory_) left -= std::max({watch_[each].promised, p.ready(), p.desired}) - p.desired;
        }
        const bool capped = left < pool.gpus;
        if (!unserved || capped) watch.relieved_at = t_;
        require(t_ - watch.relieved_at <= reaction_s, "an overloaded role with budget left gets an order");

        watch.capped_for = unserved && capped ? watch.capped_for + 1 : 0;
        if (watch.capped_for == 0) return;
        for (const Hold& hold : leader_->last_tick().holds) {
            if (hold.role != role) continue;
            watch.capped_for = 0;
            if (hold.reason == Reason::budget_capped) out_.refusals.insert(hold.reason);
        }
        require(watch.capped_for <= reaction_s, "an overloaded role that cannot grow shows a hold");
    }

    Dice load_;
    Dice fault_;
    bool with_faults_;
    bool inventory_ = false;
    bool scales_itself_ = false;
    PlannerConfig config_;
    std::vector<Role> roles_;
    PerRole<Pool> pools_;
    PerRole<Watch> watch_;
    FaultyStore store_;
    std::unique_ptr<Process> leader_;
    std::unique_ptr<Process> standby_;
    std::multimap<int, std::function<void()>> agenda_;
    std::vector<int> arrivals_;  // of each second
    int t_ = 0;
    int rate_ = 12;
    int load_rate_ = 12;  // the same, without the peaks that faults add
    int acknowledge_after_ = 0;
    int restarts_in_growth_ = 0;
    int kills_ = 0;
    int failed_at_ = -reaction_s;  // the fleet driver refuses decisions for a while after a failure
    bool bus_ = true;
    bool restarting_ = false;
    Answer next_answer_ = Answer::apply;
    DecisionId taken_ = -1;
    Outcome out_;
};

}  // namespace

Player start(std::uint64_t seed, bool with_faults, int timeline_s, std::uint64_t rules_left_out) {
    return [run = std::make_shared<Run>(seed, with_faults, rules_left_out), timeline_s](int end_s) {
        return run->play(end_s, timeline_s);
    };
}

}  // namespace dynaplan::liveness
