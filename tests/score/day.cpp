#include "score/day.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/planner.hpp"
#include "sim/unattended/run.hpp"
#include "trial/closed_loop.hpp"

namespace dynaplan::score {

namespace {

using unattended::step_s;

RunResult run_policy(Day day) {
    const PlannerConfig config = day.deployment.config();
    unattended::Fleet fleet{day.deployment, day.disturbances};
    plan::Planner planner{config};
    trial::LoopLimits limits;
    limits.pools = config.pools;
    trial::ClosedLoop loop{planner, fleet, limits};
    Tally tally;
    for (std::int64_t step = 0; step < std::llround(day.deployment.length_s / step_s); ++step) {
        const double now_s = step_s * static_cast<double>(step);
        loop.run_until(at_seconds(now_s));
        tally.add(fleet, now_s >= day.unscored_s);
    }
    return {tally.figures(), "", loop.violations().empty() ? "" : loop.violations().front()};
}

}  // namespace

Day::Day(double peak, Wander wander, double startup_s) : deployment{unattended::plain_deployment(0)} {
    deployment.set_peak_load(peak);
    deployment.wander = wander.deviation;
    deployment.wander_memory_s = wander.memory_s;
    deployment.startup_s = startup_s;
    deployment.slo_attainment = 99.0;
}

Day& Day::following(std::vector<double> rates) {
    deployment.shape = unattended::Shape::recorded;
    deployment.rates = std::move(rates);
    return *this;
}

Day& Day::daily(double lowest_share, double peak_at_s) {
    deployment.shape = unattended::Shape::daily;
    deployment.lowest_share = lowest_share;
    deployment.peak_at_s = peak_at_s;
    return *this;
}

Day& Day::lasting(double unscored, double scored_s) {
    unscored_s = unscored;
    deployment.length_s = unscored + scored_s;
    return *this;
}

Day& Day::with(unattended::Disturbance disturbance) {
    disturbances.push_back(std::move(disturbance));
    return *this;
}

Day Day::seeded(std::uint64_t seed, std::uint64_t rules_left_out) const {
    Day day = *this;
    day.deployment.seed = seed;
    day.deployment.rules_left_out = rules_left_out;
    return day;
}

unattended::Disturbance bursts(double factor, double begin_s, double every_s, double length_s,
                               double irregularity) {
    unattended::Disturbance d{
        .kind = unattended::Kind::spike, .begin_s = begin_s, .end_s = day_s, .size = factor};
    d.recur(every_s, length_s, irregularity);
    return d;
}

void Tally::add(const unattended::Fleet& fleet, bool scored) {
    std::size_t i = 0;
    for (const Role role : roles_in(fleet.mode())) {
        for (const unattended::Engines& pool : fleet.engines(role).pools()) {
            if (i == held_.size()) held_.push_back(pool.held());
            const std::int64_t before = std::exchange(held_[i++], pool.held());
            if (!scored) continue;
            starts_ += static_cast<double>(std::max<std::int64_t>(0, pool.held() - before));
            replicas_ += static_cast<double>(pool.held());
            price_ += static_cast<double>(pool.held()) * pool.pool().config.price.value_or(1.0);
        }
    }
    if (!scored) return;
    requests_ += fleet.last_step().eligible;
    in_time_ += fleet.last_step().in_time;
    steps_ += 1.0;
}

void Tally::merge(const Tally& other) {
    requests_ += other.requests_;
    in_time_ += other.in_time_;
    price_ += other.price_;
    replicas_ += other.replicas_;
    starts_ += other.starts_;
    steps_ = other.steps_;
}

Figures Tally::figures() const {
    return {.attainment = requests_ > 0.0 ? 100.0 * in_time_ / requests_ : 100.0,
            .cost = price_ / steps_,
            .starts = starts_ / (replicas_ * step_s / unattended::hour_s)};
}

Load load_of(std::string name, const Day& day) {
    return {
        .name = std::move(name),
        .run = [day](std::uint64_t seed, std::uint64_t rules) { return run_policy(day.seeded(seed, rules)); },
        .identity = [day] { return identity_of(day); },
        .tuned_hpa =
            [day](const Seeds& seeds) {
                const DayHpa hpa = tune_hpa(day.seeded(seeds.front()));
                std::vector<Figures> all;
                all.reserve(seeds.size());
                for (const std::uint64_t seed : seeds)
                    all.push_back(run_hpa(day.seeded(seed), hpa).figures());
                return all;
            },
        .print_timeline =
            [day](std::ostream& out, std::uint64_t seed, double every_s) {
                const unattended::Deployment deployment = day.seeded(seed).deployment;
                unattended::print_timeline(out, deployment, unattended::run(deployment, day.disturbances),
                                           unattended::run(deployment, {}), every_s);
            },
        .day = std::make_shared<const Day>(day)};
}

}  // namespace dynaplan::score
