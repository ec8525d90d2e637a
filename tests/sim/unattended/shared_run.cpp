#include "shared_run.hpp"

#include <algorithm>
#include <cmath>
#include <deque>
#include <functional>
#include <utility>
#include <variant>

#include "decision/memory_store.hpp"
#include "pools.hpp"
#include "runtime/shared_budget.hpp"
#include "span.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double short_share = 0.9;                 // of the load; the planner's capacity is an estimate
constexpr double slow_start_factor = 1.5;           // on the usual start-up time
constexpr double notice_s = 3.0 * minute_s;         // to measure the load, lower a limit, and raise another
constexpr double limit_memory_s = 70.0 * minute_s;  // a limit per replica is tested and forgotten by then

struct StepClock final : port::Clock {
    [[nodiscard]] TimePoint now() const override { return at; }
    [[nodiscard]] std::int64_t wall_ms() const override { return std::llround(seconds_of(at) * 1000.0); }
    TimePoint at{};
};

PlannerConfig config_of(Deployment d, std::int64_t budget) {
    d.gpu_budget = budget;
    return d.config();
}

double gpus_of(const Engines& pool) { return static_cast<double>(pool.pool().config.gpus.value_or(1)); }

// One deployment's service, its scheduler and its fleet.
class Member {
public:
    Member(Tenant own, std::int64_t budget, StepClock& clock)
        : tenant{std::move(own)},
          fleet{tenant.deployment, tenant.disturbances},
          service{plan::Planner{config_of(tenant.deployment, budget)}, {}, {clock, store_, bus_}} {
        bus_.connected = true;
    }

    void advance(TimePoint now) {
        std::vector<Event> events;
        fleet.run_until(now, events);
        for (Event& event : events) {
            if (const auto* outcome = std::get_if<DecisionOutcome>(&event.body)) {
                service.complete(outcome->decision_id, [](const decision::Settlement&) {});
            } else {
                service.take(event);
            }
        }
        if (const auto due = service.next_wake(); due && *due <= now) service.wake();
        const decision::DecisionRecord* open = service.coordinator().open();
        if (open == nullptr || std::exchange(applied_, open->decision_id) == open->decision_id) return;
        ScaleTo scale;
        scale.prefill = open->prefill;
        scale.decode = open->decode;
        scale.pools = open->pools;
        fleet.apply(scale, now, open->decision_id);
    }

    [[nodiscard]] std::span<const Role> roles() const { return roles_in(tenant.deployment.mode); }
    [[nodiscard]] bool had(Kind kind, double now_s, double within_s) const {
        return std::ranges::any_of(tenant.disturbances, [&](const Disturbance& d) {
            return d.kind == kind && d.active(now_s, within_s);
        });
    }
    [[nodiscard]] bool has_unavailable() const {
        const auto& report = service.diagnostics();
        return report && std::ranges::any_of(roles(), [&](Role role) {
                   const auto& why = report->why.role[role];
                   return why && why->stages &&
                          std::ranges::any_of(why->stages->pools, [](const PoolResult& pool) {
                              return pool.unavailable > Replicas{0} || pool.reason == PoolReason::unavailable;
                          });
               });
    }
    // The highest mean rate of the last `within_s`.
    [[nodiscard]] double rate(double now_s, double within_s = 0.0) const {
        return tenant.deployment.rate(now_s) *
               (had(Kind::spike, now_s, within_s) ? tenant.disturbances.front().size : 1.0);
    }
    template <class F>
    [[nodiscard]] double sum(Role role, const F& of_pool) const {
        double all = 0.0;
        for (const Engines& pool : fleet.engines(role).pools()) all += of_pool(pool);
        return all;
    }
    [[nodiscard]] double gpus(Role role) const {
        return sum(role,
                   [](const Engines& pool) { return gpus_of(pool) * static_cast<double>(pool.held()); });
    }
    [[nodiscard]] double ready_rps(Role role) const {
        return sum(
            role, [](const Engines& pool) { return pool.replica_rps() * static_cast<double>(pool.ready()); });
    }
    // The GPUs of the ready replicas that the present load does not need, even with ample headroom.
    [[nodiscard]] double spare_gpus(Role role, double now_s) const {
        const auto ready = static_cast<double>(fleet.engines(role).ready());
        if (ready <= 0.0 || had(Kind::replica_limit, now_s, limit_memory_s)) return 0.0;
        const double load = ready * rate(now_s, notice_s) / ready_rps(role);
        return std::max(0.0, ready - std::ceil(1.1 * load + std::sqrt(load)));
    }
    // An order that is acknowledged only when it is ready holds up the next one.
    [[nodiscard]] double allowed_s() const {
        double slowest = tenant.deployment.startup_s;
        for (const Pool& pool : tenant.deployment.pools)
            slowest = std::max({slowest, pool.startup_s, pool.change.value_or(PoolChange{}).startup_s});
        return slow_start_factor * slowest * (tenant.deployment.acknowledges_when_ready ? 2.0 : 1.0);
    }

private:
    decision::MemoryStore store_;
    port::BusCounts bus_;
    std::optional<DecisionId> applied_;

public:
    Tenant tenant;
    Fleet fleet;
    runtime::Service service;
    double short_s = 0.0;
    double most_ready_rps = 0.0;  // of the role that has less, since the shortage began
};

class SharedRun {
public:
    SharedRun(std::vector<Tenant> tenants, std::int64_t budget) : budget_{budget} {
        budget::ArbiterConfig config;
        config.most = Gpus{budget_};
        std::vector<runtime::SharedBudget::Member> seats;
        for (Tenant& tenant : tenants) {
            Member& member = members_.emplace_back(std::move(tenant), budget_, clock_);
            config.names.push_back(sentence(seats.size()));
            config.minimum.emplace_back(std::ssize(member.roles()));
            seats.push_back({&member.service, member.tenant.weight, std::nullopt});
        }
        shared_.emplace(
            budget::Arbiter::create(config).value(), seats,
            runtime::SharedBudget::Parts{
                clock_, [this](std::function<void()> task) { tasks_.push_back(std::move(task)); }, {}});
        for (std::size_t i = 0; i < members_.size(); ++i) {
            members_[i].service.on_change = [this, i] { shared_->look(i); };
            members_[i].service.start(true);
            members_[i].service.take(BusChanged{true});
        }
    }

    void run_until(TimePoint end) {
        do {
            TimePoint next = std::min(end, shared_->next_wake().value_or(end));
            for (const Member& member : members_)
                next = std::min(next, member.service.next_wake().value_or(end));
            clock_.at = std::min(end, std::max(next, clock_.at + Seconds{0.01}));
            for (Member& member : members_) member.advance(clock_.at);
            shared_->wake();
            for (const auto& task : std::exchange(tasks_, {})) task();
        } while (clock_.at < end);
    }

    void judge(double now_s, SharedOutcome& outcome) {
        auto available = static_cast<double>(budget_);
        double spare = 0.0;
        double donor_s = 0.0;  // a donor gives nothing back while its own order is open
        for (const Member& member : members_) {
            for (const Role role : member.roles()) {
                available -= member.gpus(role);
                spare += member.spare_gpus(role, now_s);
            }
            if (member.tenant.deployment.acknowledges_when_ready)
                donor_s = std::max(donor_s, member.allowed_s() / 2.0);
        }
        // A replica that is overdue, or ordered from a pool without stock, counts as gone when it is
        // cancelled. If it starts just then, it stays for one step.
        const bool excused =
            std::exchange(has_overdue_, std::ranges::any_of(members_, &Member::has_unavailable));
        const bool lasts = std::exchange(was_above_, available < 0.0);
        if (available < 0.0 && (lasts || !excused) && outcome.violation.empty())
            outcome.violation = sentence(-available, " GPUs above the budget in minute ", now_s / minute_s);
        for (std::size_t i = 0; i < members_.size(); ++i) {
            Member& member = members_[i];
            const Role role =
                std::ranges::min(member.roles(), {}, [&](Role r) { return member.ready_rps(r); });
            const Engines& largest =
                *std::ranges::max_element(member.fleet.engines(role).pools(), {}, gpus_of);
            const bool held_back =
                member.had(Kind::rate_limit, now_s, 0.0) || member.had(Kind::replica_limit, now_s, 0.0);
            const double rps = member.ready_rps(role);
            const bool waits =
                rps < short_share * member.rate(now_s) && !held_back && available + spare >= gpus_of(largest);
            member.short_s = waits && rps <= member.most_ready_rps ? member.short_s + step_s : 0.0;
            if (member.short_s <= 0.0) member.most_ready_rps = rps;
            const double allowed_s = member.allowed_s() + donor_s + notice_s;
            if (member.short_s / allowed_s > outcome.worst.share_of_allowed())
                outcome.worst = {
                    member.short_s, allowed_s,
                    sentence(to_string(role), " of deployment ", i, " until minute ", now_s / minute_s)};
        }
    }

    [[nodiscard]] const std::deque<Member>& members() const { return members_; }

    void print(std::ostream& out, double now_s) const {
        out << sentence(now_s / minute_s);
        for (const Member& member : members_) {
            out << " | limit " << member.service.planner().config().max_gpu_budget;
            for (const Role role : member.roles()) {
                out << ", " << to_string(role) << " load "
                    << sentence(
                           std::round(10.0 * member.rate(now_s) / member.tenant.deployment.capacity(role)) /
                           10.0);
                for (const Engines& pool : member.fleet.engines(role).pools())
                    out << ' ' << pool.ready() << '/' << pool.target();
                if (const auto& report = member.service.diagnostics(); report && report->why.role[role])
                    out << ' ' << to_string(report->why.role[role]->held.value_or(Reason::no_change));
            }
        }
        out << '\n';
    }

private:
    std::int64_t budget_;
    StepClock clock_;
    bool has_overdue_ = false;  // at the last step, like the next one
    bool was_above_ = false;
    std::deque<Member> members_;
    std::vector<std::function<void()>> tasks_;
    std::optional<runtime::SharedBudget> shared_;
};

}  // namespace

std::string Shortage::describe() const {
    return length_s > 0.0
               ? sentence(where, " was short for ", length_s, " s, allowed ", std::round(allowed_s))
               : "nobody was short";
}

SharedOutcome run_shared(const SharedCase& c, std::ostream* timeline, double every_s) {
    SharedRun run{c.tenants(), c.budget()};
    SharedOutcome outcome;
    if (timeline != nullptr)
        *timeline << "minute | each deployment: its limit, and each role's load, ready/target of each pool, "
                     "and reason\n";
    for (std::size_t step = 0; step < step_at(shared_run_s); ++step) {
        run.run_until(at_seconds(time_of(step)));
        run.judge(time_of(step), outcome);
        if (timeline != nullptr && step % std::max<std::size_t>(1, step_at(every_s)) == 0)
            run.print(*timeline, time_of(step));
    }
    return outcome;
}

SharedOutcome run_shared(std::vector<Tenant> tenants, std::int64_t budget,
                         const std::function<void(std::size_t, const Fleet&, double now_s)>& look) {
    const std::size_t steps = step_at(tenants.front().deployment.length_s);
    SharedRun run{std::move(tenants), budget};
    SharedOutcome outcome;
    for (std::size_t step = 0; step < steps; ++step) {
        run.run_until(at_seconds(time_of(step)));
        run.judge(time_of(step), outcome);
        for (std::size_t i = 0; i < run.members().size(); ++i) look(i, run.members()[i].fleet, time_of(step));
    }
    return outcome;
}

std::string describe(const SharedCase& c) {
    std::string text = sentence("budget ", c.budget());
    for (const Tenant& tenant : c.tenants()) {
        text += sentence("\n    weight ", tenant.weight, ", ", tenant.deployment.describe());
        for (const Disturbance& d : tenant.disturbances) text += " | " + d.describe();
        if (!tenant.deployment.pools.empty()) text += " | " + describe_pools(tenant.deployment);
    }
    return text;
}

}  // namespace dynaplan::unattended
