#include "trial/schedule.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <map>

namespace dynaplan::trial {

namespace {

// A stretch of slots, the end not included.
struct Span {
    std::size_t begin = 0;
    std::size_t end = 0;
};

// When the n-th replica is needed, pauses of at most `bridged` slots left out.
std::vector<Span> needed(const std::vector<double>& busy, std::int64_t n, std::size_t bridged) {
    std::vector<Span> spans;
    for (std::size_t i = 0; i < busy.size(); ++i) {
        if (std::ceil(busy[i]) < static_cast<double>(n)) continue;
        if (!spans.empty() && i - spans.back().end <= bridged) {
            spans.back().end = i + 1;
        } else {
            spans.push_back({i, i + 1});
        }
    }
    return spans;
}

}  // namespace

Schedule schedule_for(const Demand& demand, const sim::FleetConfig& config, PerRole<Replicas> least) {
    Schedule schedule;
    std::map<TimePoint, PerRole<std::int64_t>> changes;
    for (const Role role : all_roles) {
        if (!has_role(config.mode, role)) continue;
        const std::vector<double>& busy = demand.busy(role);
        const Seconds startup = config.role[role].startup.typical;
        const auto bridged = static_cast<std::size_t>(std::ceil(startup / Demand::slot));
        const std::int64_t most = demand.quantile(role, 1.0, least[role]).count();
        schedule.start[role] = least[role];
        for (std::int64_t n = least[role].count() + 1; n <= most; ++n) {
            for (const Span& span : needed(busy, n, bridged)) {
                const Seconds begin = static_cast<double>(span.begin) * Demand::slot - startup;
                if (begin.count() <= 0.0) {
                    schedule.start[role] = schedule.start[role] + Replicas{1};
                } else {
                    ++changes[config.start + begin][role];
                }
                if (span.end < busy.size())
                    --changes[config.start + static_cast<double>(span.end) * Demand::slot][role];
            }
        }
    }
    PerRole<Replicas> target = schedule.start;
    for (const auto& [at, change] : changes) {
        for (const Role role : all_roles) target[role] = target[role] + Replicas{change[role]};
        schedule.steps.push_back({at, target});
    }
    return schedule;
}

Outcome follow(const Setup& setup, const Schedule& schedule, std::uint64_t seed) {
    sim::FleetConfig config = unobserved(setup.fleet);
    for (const Role role : all_roles) config.role[role].replicas = schedule.start[role].count();
    for (sim::Pool& pool : config.pools) pool.config.replicas = schedule.start[pool.role].count();
    sim::Fleet fleet{config, seed};
    const TimePoint end = config.start + setup.length;
    std::vector<Event> unheard;
    DecisionId id = 0;
    auto step = schedule.steps.begin();
    return play(setup, fleet, [&](TimePoint now) {
        for (; step != schedule.steps.end() && step->at <= now && step->at < end; ++step) {
            fleet.run_until(step->at, unheard);
            fleet.apply(decision_for(config, step->target), step->at, id++);
        }
        fleet.run_until(now, unheard);
        unheard.clear();
        return std::vector<TickNote>{};
    });
}

}  // namespace dynaplan::trial
