#include "run.hpp"

#include <cmath>
#include <functional>
#include <map>
#include <memory>
#include <random>

#include "pool.hpp"
#include "process.hpp"
#include "wire/step/explanation.hpp"

namespace dynaplan::liveness {

namespace {

constexpr int faults_from_s = 90;
constexpr int faults_until_s = 1500;
constexpr int reaction_s = 60;
constexpr int deadline_s = 300;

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

enum class Answer : std::uint8_t { apply, fail, ignore };

// What an observer of the decisions and the ready count may still expect of a role.
struct Watch {
    std::int64_t promised = 0;
    std::int64_t ordered = 0;
    int promised_at = 0;
    int met_for = 0;
    int relieved_at = 0;
    int capped_for = 0;
};

class Run {
public:
    Run(std::uint64_t seed, bool with_faults) : load_{seed}, fault_{~seed}, with_faults_{with_faults} {
        inventory_ = seed % 2 == 0;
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
             (inventory_ ? ", inventory" : "") + (config_.enable_throughput_scaling ? ", traffic" : ""));
    }

    Outcome play(int end_s) {
        for (; t_ < end_s && out_.violation.empty(); ++t_) {
            while (!agenda_.empty() && agenda_.begin()->first <= t_)
                agenda_.extract(agenda_.begin()).mapped()();
            if (t_ >= faults_from_s && t_ < faults_until_s) {
                if (load_.one_in(200)) set_rate(load_.between(6, 40));
                if (with_faults_ && fault_.one_in(70)) inject();
            }
            if (t_ == faults_until_s) end_faults();
            advance();
            schedule();
            check_refusals();
            for (const Role role : roles_) check_progress(role);
        }
        for (const Role role : roles_) out_.ready[role] = pools_[role].ready();
        note("end: " + explanation(Role::prefill) + "\n" + explanation(Role::decode));
        return out_;
    }

private:
    [[nodiscard]] TimePoint now() const { return at_seconds(t_); }
    [[nodiscard]] std::string explanation(Role role) const {
        return leader_ ? wire::explanation_of(role, leader_->last_tick) : "";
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
        auto process = std::make_unique<Process>(std::move(planner), store_);
        process->feed(Event{now(), BusChanged{false}});
        process->lead(leading, now());
        process->feed(Event{now(), BusChanged{bus_}});
        return process;
    }

    // A killed process loses the last seconds of its journal, and a pod without a volume all of it.
    void restart() {
        if (std::exchange(restarting_, true)) return;
        const int kind = fault_.between(0, 3);
        const std::string state = kind == 0 ? plan::Planner{config_}.save() : leader_->planner.save();
        const int killed_after = fault_.between(1, 5);
        later(killed_after, [this] { leader_.reset(); });
        later(killed_after + fault_.between(1, 30), [this, kind, state] {
            const bool failover = kind == 1 && standby_;
            note(failover ? "failover" : kind == 0 ? "restart without a journal" : "restart");
            leader_ = start(plan::Planner::load(state).value(), !failover);
            restarting_ = false;
            // The new process cannot know that a replica which is missing now had been ready.
            for (const Role role : roles_) {
                if (inventory_ && kind == 0) promise(role);
                if (!inventory_) watch_[role].promised = watch_[role].ordered;
            }
            if (!failover) return;
            std::swap(leader_, standby_);
            leader_->lead(true, now());
        });
    }

    void set_bus(bool connected) {
        note(connected ? "bus is back" : "bus outage");
        bus_ = connected;
        tell({now(), BusChanged{connected}});
    }

    void inject() {
        const Role role = roles_[static_cast<std::size_t>(fault_.between(0, 1)) % roles_.size()];
        Pool& pool = pools_[role];
        const std::string name{to_string(role)};
        switch (fault_.between(0, 7)) {
            case 0:
                pool.pods.front() = {++pool.next_id, fault_.one_in(2) ? never : t_ + pool.startup_s};
                --watch_[role].promised;
                return note(name + " crash");
            case 1:
                pool.unschedulable = true;
                later(fault_.between(60, 600), [&pool] { pool.unschedulable = false; });
                return note(name + " is unschedulable");
            case 2: {
                const std::int64_t most = pool.desired + std::max<std::int64_t>(0, gpus_left()) / pool.gpus;
                pool.desired = std::min<std::int64_t>(most, fault_.between(1, 6));
                if (inventory_) promise(role);
                return note(name + " outside edit");
            }
            case 3:
                for (Pod& pod : pool.pods) pod.outdated = true;
                if (inventory_) pool.gpus = fault_.between(1, 2);
                return note(name + " rolling update to " + std::to_string(pool.gpus) + " GPUs");
            case 4: next_answer_ = fault_.one_in(2) ? Answer::fail : Answer::ignore; return;
            case 5: return restart();
            case 6: later(fault_.between(1, 90), [this] { set_bus(true); }); return set_bus(false);
            default:
                store_.refusal = std::array{decision::CommitResult::failed, decision::CommitResult::not_ready,
                                            decision::CommitResult::conflict}
                                     .at(static_cast<std::size_t>(fault_.between(0, 2)));
                later(fault_.between(5, 90), [this] { store_.refusal.reset(); });
                return note("the store refuses");
        }
    }

    void end_faults() {
        set_rate(load_.between(6, 18));
        standby_.reset();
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
        for (const Role role : roles_) {
            Pool& pool = pools_[role];
            pool.reconcile(t_);
            pool.serve(arrivals_.back(), t_, reports);
            if (inventory_)
                tell({now(), InventoryRead{role, Replicas{pool.ready()}, Replicas{pool.desired},
                                           pool.rolling(), Gpus{pool.gpus}}});
        }
        if (leader_) leader_->feed(leader_->coordinator.tick(now(), Process::wall_ms(now())));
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
        if (!leader_) return later(1, [this, id, applied] { settle(id, applied); });
        decision::Coordinator& coordinator = leader_->coordinator;
        leader_->feed((applied ? coordinator.complete(id, now()) : coordinator.fail(id, now())).events);
        if (!applied && fault_.one_in(2)) restart();
    }

    // The scheduler.
    void schedule() {
        const decision::DecisionRecord* open = leader_ ? leader_->coordinator.open() : nullptr;
        if (open == nullptr || open->decision_id == taken_) return;
        require(open->decision_id > taken_, "decision ids increase");
        taken_ = open->decision_id;
        const ScalingTarget target{open->prefill, open->decode};
        const Answer answer = std::exchange(next_answer_, Answer::apply);
        std::string text = answer == Answer::apply  ? "decision"
                           : answer == Answer::fail ? "failed"
                                                    : "ignored";
        for (const Role role : roles_)
            text += target[role] ? " " + std::to_string(target[role]->count()) : " -";
        note(text + " " + std::string{to_string(open->reason.value_or(Reason::scale))});
        check_budget(target);
        if (answer != Answer::ignore)
            later(acknowledge_after_, [this, id = taken_, answer] { settle(id, answer == Answer::apply); });
        for (const Role role : roles_) {
            if (!target[role] || answer != Answer::apply) continue;
            pools_[role].desired = target[role]->count();
            promise(role);
        }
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
            gpus += count * pool.gpus;
            grows = grows || count > pool.desired;
        }
        require(!grows || gpus <= config_.max_gpu_budget, "no order exceeds the budget");
    }

    void check_refusals() {
        if (!leader_) return;
        for (const std::vector<Hold>& holds : std::exchange(leader_->refusals, {})) {
            const auto hold = std::ranges::find_if(holds, [](const Hold& h) {
                return h.reason == Reason::store_unavailable || h.reason == Reason::fleet_not_ready ||
                       h.reason == Reason::decision_refused;
            });
            require(store_.refusal.has_value(), "a working store takes every proposal");
            require(hold != holds.end() || leader_->coordinator.open() != nullptr,
                    "a refused proposal is a hold");
            if (hold != holds.end()) out_.refusals.insert(hold->reason);
        }
    }

    // Nothing here excuses a role for the other role's state, except the GPUs that the other one uses.
    void check_progress(Role role) {
        const Pool& pool = pools_[role];
        Watch& watch = watch_[role];
        // A promise is kept once the planner has had the chance to see its replicas.
        const bool visible = leader_ && (bus_ || inventory_) && pool.ready() >= watch.promised;
        watch.met_for = visible && t_ > watch.promised_at ? watch.met_for + 1 : 0;
        if (watch.met_for > 10 || t_ > watch.promised_at + deadline_s) watch.promised = 0;
        const auto too_few = [&](std::int64_t replicas) {
            return rate_ > 1.2 * pool.capacity() * static_cast<double>(replicas);
        };
        // FPMs do not show rejected requests, so then any starting replica has to count as enough.
        const bool guessing = t_ < pool.rejected_at + 10.0 && watch.promised > pool.ready();
        const bool can_act = !guessing && leader_ && bus_ && !store_.refusal && pool.ready() > 0;
        out_.overloaded_s += too_few(pool.ready()) ? 1 : 0;
        const bool unserved = can_act && leader_->coordinator.open() == nullptr &&
                              too_few(std::max(pool.ready(), watch.promised));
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
        for (const Hold& hold : leader_->last_tick.holds) {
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
    int acknowledge_after_ = 0;
    bool bus_ = true;
    bool restarting_ = false;
    Answer next_answer_ = Answer::apply;
    DecisionId taken_ = -1;
    Outcome out_;
};

}  // namespace

Outcome run(std::uint64_t seed, bool with_faults, int end_s) { return Run{seed, with_faults}.play(end_s); }

}  // namespace dynaplan::liveness
