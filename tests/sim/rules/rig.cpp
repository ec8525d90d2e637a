#include "rig.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <variant>

#include <doctest/doctest.h>

#include "trial/closed_loop.hpp"

namespace dynaplan::unattended {

namespace {

Deployment without_load(Deployment deployment) {
    deployment.peak_rate = 0.0;
    return deployment;
}

void check_counts(const ScaleTo& decision, const PlannerConfig& config) {
    CHECK(decision.pools.size() == config.pools.size());
    Replicas sum{0};
    for (const PoolCount& pool : decision.pools) sum = sum + pool.replicas;
    if (!config.pools.empty()) CHECK(decision.decode == sum);
}

// Keeps what the planner says.
struct Witness {
    Effects step(const Event& event) {
        if (const auto* refused = std::get_if<DecisionRefused>(&event.body))
            CHECK(refused->reason != Refusal::conflict);
        Effects effects = rig.planner.step(event);
        // The rig needs no timer. It ticks at each step, and then carries out what fell due in between.
        std::erase_if(effects, [](const Effect& e) { return std::holds_alternative<WakeAt>(e.body); });
        for (Effect& effect : effects) {
            effect.at = event.at;
            if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) rig.last = *report;
            if (const auto* decision = std::get_if<ScaleTo>(&effect.body))
                check_counts(rig.decisions.emplace_back(*decision), rig.planner.config());
        }
        return effects;
    }

    Rig& rig;
};

}  // namespace

PlannerConfig config_with(const Deployment& deployment, const Settings& settings) {
    PlannerConfig config = deployment.config();
    config.startup_time = Seconds{deployment.startup_s};
    REQUIRE(set_fields(config, settings, false) == std::vector<std::string>{});
    return config;
}

struct Rig::Loop {
    explicit Loop(Rig& rig) : witness{rig}, closed{witness, rig.fleet, {.minimum = {}, .budget = {}}} {}

    Witness witness;
    trial::ClosedLoop<Witness, Fleet> closed;
};

Rig::Rig(Deployment given, const Settings& settings)
    : deployment{without_load(std::move(given))},
      fleet{deployment, disturbances},
      planner{config_with(deployment, settings)},
      replica_rps{deployment.capacity(Role::decode)},
      loop_{std::make_unique<Loop>(*this)} {
    for (Event& event : advance()) {
        if (std::holds_alternative<EngineJoined>(event.body)) feed(std::move(event.body));
    }
}

Rig::~Rig() = default;

void Rig::feed(EventBody body) {
    loop_->closed.feed({at_seconds(now), std::move(body)});
    if (!loop_->closed.violations().empty()) FAIL(loop_->closed.violations().front());
}

std::vector<Event> Rig::advance() {
    std::vector<Event> events;
    fleet.run_until(at_seconds(now), events);
    return events;
}

bool Rig::arrives(EventBody& body) const {
    if (auto* inventory = std::get_if<InventoryRead>(&body); inventory != nullptr && on_inventory)
        on_inventory(*inventory);
    if (auto* report = std::get_if<FpmArrived>(&body); report != nullptr && on_report)
        return on_report(*report);
    return !std::holds_alternative<LatencyObserved>(body);
}

double Rig::run(double seconds, const std::function<void()>& also) {
    constexpr double rounding = 1e-6;  // requests
    const std::int64_t steps = std::llround(seconds / step_s);
    double met = 0.0;
    for (std::int64_t i = 0; i < steps; ++i) {
        now += step_s;
        deployment.peak_rate = load * replica_rps * (swing ? swing(now) : 1.0);
        for (Event& event : advance()) {
            if (arrives(event.body)) feed(std::move(event.body));
        }
        if (also) also();
        loop_->closed.run_until(at_seconds(now));  // a decision may time out
        feed(TickDue{});
        Tick& tick = ticks.emplace_back(Tick{now, target(), {}, last.diagnostics.load_decision_reason});
        if (const auto& why = last.why.role.decode; why && why->stages) tick.stages = *why->stages;
        most_gpus = std::max(most_gpus, gpus());
        met += fleet.last_step().in_time + rounding >= fleet.last_step().arrived ? 1.0 : 0.0;
        if (restarts) planner = plan::Planner::load(planner.save()).value();
    }
    return met / static_cast<double>(steps);
}

void Rig::serve(double replicas, double seconds, const std::function<void()>& also) {
    load = replicas;
    run(seconds, also);
}

void Rig::restart(double down_s) {
    now += down_s;
    advance();
    planner = plan::Planner::load(planner.save()).value();
    planner.resume(at_seconds(now));
}

std::int64_t Rig::gpus() const {
    std::int64_t sum = 0;
    for (const Engines& engines : fleet.engines(Role::decode).pools())
        sum += std::max(engines.target(), engines.ready()) * engines.pool().config.gpus.value_or(1);
    return sum;
}

std::int64_t Rig::peak(double from) const {
    std::int64_t most = 0;
    for (const Tick& tick : ticks) most = tick.at >= from ? std::max(most, tick.target) : most;
    return most;
}

bool Rig::gave(Reason reason) const {
    return std::ranges::any_of(ticks, [&](const Tick& tick) {
        const Stages& s = tick.stages;
        return tick.reason == reason || s.recommend.reason == reason || s.stabilize.reason == reason ||
               s.hold.reason == reason || s.limit.reason == reason;
    });
}

bool Rig::decided(Reason reason) const { return std::ranges::count(decisions, reason, &ScaleTo::reason) > 0; }

std::string Rig::history() const {
    constexpr std::size_t times = 12;
    std::string text = "targets:";
    for (std::size_t i = 1; i <= times; ++i) {
        const Tick& tick = ticks.at((ticks.size() - 1) * i / times);
        text += " " + std::to_string(tick.target) + "@" + std::to_string(std::llround(tick.at));
    }
    return text;
}

}  // namespace dynaplan::unattended
