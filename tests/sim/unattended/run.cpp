#include "run.hpp"

#include <algorithm>
#include <cmath>
#include <iomanip>
#include <map>
#include <sstream>
#include <utility>

#include "finite.hpp"
#include "plan/planner.hpp"
#include "plan/planner_state.hpp"
#include "trial/closed_loop.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double checkpoint_interval_s = 20.0 * minute_s;
// A checkpoint may take this much, plus an amount for each engine of the largest fleet so far.
constexpr double checkpoint_bytes = 300e3;
constexpr double engine_bytes = 8e3;

// The planner's process. It keeps what the last report said, and can be down.
class Process {
public:
    Process(const Deployment& deployment, Run& run)
        : config_{deployment.config()}, planner_{config_}, run_{run} {}

    Effects step(const Event& event) {
        if (down_ != nullptr) return {};
        Effects effects = planner_.step(event);
        for (const Effect& effect : effects) {
            if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) take(*report, effect.at);
        }
        if (std::exchange(resumed_, false)) effects.push_back({event.at, WakeAt{planner_.next_wake()}});
        return effects;
    }

    // `restart` is the one that keeps the planner down now, or null.
    void set_down(const Disturbance* restart, TimePoint now) {
        const Disturbance* ended = std::exchange(down_, restart);
        if (ended == nullptr || restart != nullptr) return;
        if (ended->loses_state) {
            planner_ = plan::Planner{config_};
            said = {};
            return;
        }
        if (auto loaded = save_and_load(now)) planner_ = std::move(*loaded);
        planner_.resume(now);
        resumed_ = true;
    }

    std::optional<plan::Planner> save_and_load(TimePoint now) {
        const std::string state = planner_.save();
        if (static_cast<double>(state.size()) >
            checkpoint_bytes + engine_bytes * (most_ready.prefill + most_ready.decode))
            violate(now, "the checkpoint has " + std::to_string(state.size()) + " bytes");
        auto loaded = plan::StoredState::read(state);
        if (!loaded) {
            violate(now, "the checkpoint does not load: " + loaded.error().message);
            return std::nullopt;
        }
        for (const std::string& difference : loaded->differences)
            violate(now, "the checkpoint differs: " + difference);
        return std::move(loaded->planner);
    }

    [[nodiscard]] std::string checkpoint() { return planner_.save(); }

    PerRole<RoleStep> said;
    std::map<std::string, PoolResult> said_of_pool;
    PerRole<double> most_ready;

private:
    void take(const DiagnosticsReport& report, TimePoint now) {
        if (const char* name = first_not_finite(report)) violate(now, std::string{name} + " is not finite");
        for (const Role role : all_roles) {
            const std::optional<RoleWhy>& why = report.why.role[role];
            if (!why || !why->stages) continue;
            said[role].reason = why->held.value_or(why->load_reason.value_or(Reason::no_change));
            for (const PoolResult& pool : why->stages->pools) said_of_pool[pool.name] = pool;
            said[role].demand = why->stages->demand;
            said[role].capacity = why->stages->capacity;
#if __has_include("core/tuning.hpp")
            said[role].tuning = why->stages->tuning;
#endif
            if (why->stages->safety) said[role].safety = why->stages->safety;
            said[role].trial = why->stages->trial;
            said[role].baselines = why->stages->baselines;
        }
    }

    void violate(TimePoint now, const std::string& what) {
        if (run_.violation.empty())
            run_.violation =
                "finite: " + what + " in minute " + std::to_string(std::llround(seconds_of(now) / minute_s));
    }

    PlannerConfig config_;
    plan::Planner planner_;
    Run& run_;
    const Disturbance* down_ = nullptr;
    bool resumed_ = false;
};

void restart_during_trial(std::vector<Disturbance>& disturbances, double now_s) {
    for (Disturbance& d : disturbances) {
        if (!std::exchange(d.awaits_trial, false)) continue;
        // Spread over the trial: while its replicas start, and while they are judged.
        const double earlier_s =
            std::max(0.0, d.begin_s - now_s - step_s - std::fmod(d.begin_s, 5.0 * minute_s));
        d.begin_s -= earlier_s;
        d.end_s -= earlier_s;
    }
}

std::string symptoms_of(const Step& step, double now_s) {
    std::ostringstream text;
    text.precision(3);
    for (const Role role : all_roles) {
        const RoleStep& s = step.role[role];
        if (s.demand.forecast)
            text << "  " << to_string(role) << ' ' << s.demand.load.value_or(0.0) << " to "
                 << *s.demand.forecast << ' ' << to_string(s.demand.basis) << ' '
                 << to_string(s.capacity.bottleneck);
#if __has_include("core/tuning.hpp")
        if (const auto& t = s.tuning)
            text << " tuning " << to_string(t->forecast) << " +" << t->margin << ' '
                 << std::llround(t->window.count()) << " s min " << t->minimum.count() << " attains "
                 << t->attainment;
#endif
        if (s.capacity.learned_limit) text << " limit " << *s.capacity.learned_limit;
        if (s.safety) text << " safety " << to_string(s.safety->limit);
        if (s.trial)
            text << " trial +" << s.trial->replicas.count() << ' ' << to_string(s.trial->symptom) << ' '
                 << s.trial->level;
        for (const BaselineResult& b : s.baselines)
            text << " baseline " << to_string(b.symptom) << ' ' << b.level << " retry in "
                 << std::llround((seconds_of(b.retry_at) - now_s) / minute_s);
    }
    return text.str();
}

}  // namespace

Run run(const Deployment& deployment, std::vector<Disturbance> disturbances,
        const std::function<bool(const Run&)>& hopeless) {
    Run r{std::move(disturbances), {}, {}};
    Fleet fleet{deployment, r.disturbances};
    Process process{deployment, r};
    trial::LoopLimits limits;
    limits.pools = deployment.config().pools;
    if (deployment.gpu_budget >= 0) limits.budget = Gpus{deployment.gpu_budget};
    trial::ClosedLoop loop{process, fleet, limits};
    const auto steps = static_cast<std::size_t>(deployment.length_s / step_s);
    r.steps.reserve(steps);
    while (r.steps.size() < steps && !(hopeless && !r.steps.empty() && hopeless(r))) {
        const double now_s = step_s * static_cast<double>(r.steps.size());
        const auto restart = std::ranges::find_if(
            r.disturbances, [&](const Disturbance& d) { return d.kind == Kind::restart && d.active(now_s); });
        loop.run_until(at_seconds(now_s - step_s / 100.0));
        process.set_down(restart != r.disturbances.end() ? &*restart : nullptr, at_seconds(now_s));
        loop.run_until(at_seconds(now_s));

        Step& step = r.steps.emplace_back(Step{fleet.last_step(), process.said});
        for (const Role role : all_roles) {
            step.role[role].ready = static_cast<double>(fleet.engines(role).ready());
            step.role[role].target = static_cast<double>(fleet.engines(role).target());
            process.said[role].safety.reset();
            process.most_ready[role] = std::max(process.most_ready[role], step.role[role].ready);
        }
        for (const Pool& pool : deployment.pools) {
            const Engines& engines = fleet.engines(pool.config);
            const PoolResult& said = process.said_of_pool[pool.config.name];
            step.pools.push_back({engines.ready(), engines.held(), engines.target(), said.reason,
                                  said.replica_rps.value_or(0.0)});
        }
        if (step.has_trial() && now_s >= warm_up_s) restart_during_trial(r.disturbances, now_s);
        if (std::fmod(now_s, checkpoint_interval_s) == 0.0) process.save_and_load(at_seconds(now_s));
    }
    r.checkpoint = process.checkpoint();
    if (r.violation.empty() && !loop.violations().empty())
        r.violation = "decisions: " + loop.violations().front();
    return r;
}

void print_timeline(std::ostream& out, const Deployment& deployment, const Run& run, const Run& twin,
                    double every_s) {
    const auto stride = static_cast<std::size_t>(std::max(1.0, every_s / step_s));
    std::ostringstream text;
    text << std::fixed << std::setprecision(1) << "minute";
    for (const Role role : roles_in(deployment.mode))
        text << " | " << std::setw(7) << to_string(role) << " load ready target  twin " << std::setw(22)
             << "reason";
    text << " | in time (twin)\n";
    for (std::size_t end = stride; end <= run.steps.size(); end += stride) {
        const auto sum = [&](const Run& r, double Requests::*count) {
            double total = 0.0;
            for (std::size_t i = end - stride; i < end; ++i) total += r.steps[i].requests.*count;
            return total;
        };
        const auto in_time = [&](const Run& r) {
            return 100.0 * sum(r, &Requests::in_time) / std::max(1.0, sum(r, &Requests::eligible));
        };
        const double now_s = step_s * static_cast<double>(end);
        const double rate = sum(run, &Requests::arrived) / (step_s * static_cast<double>(stride));
        text << std::setw(6) << now_s / minute_s;
        for (const Role role : roles_in(deployment.mode)) {
            const RoleStep& s = run.steps[end - 1].role[role];
            text << " | " << std::setw(12) << rate / deployment.capacity(role) << std::setw(6)
                 << std::llround(s.ready) << std::setw(7) << std::llround(s.target) << std::setw(6)
                 << std::llround(twin.steps[end - 1].role[role].target) << ' ' << std::setw(22)
                 << to_string(s.reason);
        }
        text << " | " << std::setw(5) << in_time(run) << " (" << std::setw(5) << in_time(twin) << ')'
             << symptoms_of(run.steps[end - 1], now_s) << '\n';
    }
    out << text.str();
}

}  // namespace dynaplan::unattended
