// The baseline of the fluid fleet: an HPA that is tuned in hindsight.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

#include "score/day.hpp"
#include "score/tuning.hpp"
#include "trial/hpa.hpp"

namespace dynaplan::score {

namespace {

using unattended::step_s;

struct Tuned {
    DayHpa hpa;
    Figures figures;
};

Tuned tried(const Day& day, const DayHpa& hpa) { return {hpa, run_hpa(day, hpa).figures()}; }

Tuned static_fleet(const Day& day, std::size_t pool, std::int64_t replicas) {
    return tried(day, {.minimum = replicas, .maximum = replicas, .pool = pool});
}

// The smallest static fleet that reaches the setting, or else the largest one.
Tuned smallest_static(const Day& day, std::size_t pool, std::int64_t maximum) {
    const double setting = day.deployment.slo_attainment.value();
    std::int64_t missing = 0;
    Tuned reaching = static_fleet(day, pool, 1);
    while (reaching.figures.attainment < setting && reaching.hpa.maximum < maximum) {
        missing = reaching.hpa.maximum;
        reaching = static_fleet(day, pool, std::min(2 * missing, maximum));
    }
    while (reaching.figures.attainment >= setting && reaching.hpa.maximum > missing + 1) {
        const Tuned middle = static_fleet(day, pool, std::midpoint(missing, reaching.hpa.maximum));
        if (middle.figures.attainment >= setting) {
            reaching = middle;
        } else {
            missing = middle.hpa.maximum;
        }
    }
    return reaching;
}

Tuned tune_in(const Day& day, std::size_t pool, std::int64_t maximum) {
    const Tuned fixed = smallest_static(day, pool, maximum);
    const auto hpa_of = [&](const HpaChoice& choice) {
        return DayHpa{choice.utilization, choice.window_s, choice.minimum_for(fixed.hpa.maximum), maximum,
                      pool};
    };
    const TunedHpa best =
        cheapest_hpa(fixed.figures, fixed.hpa.maximum, day.deployment.slo_attainment.value(),
                     [&](const HpaChoice& choice) { return run_hpa(day, hpa_of(choice)).figures(); });
    return best.choice ? Tuned{hpa_of(*best.choice), best.figures} : fixed;
}

}  // namespace

Tally run_hpa(Day day, const DayHpa& settings) {
    unattended::Deployment& d = day.deployment;
    d.scraped = false;
    d.source = unattended::Source::none;
    if (!d.pools.empty()) {
        d.pools = {unattended::Pool{d.pools.at(settings.pool)}};
        d.pools.front().dependable = true;
    }
    unattended::Fleet fleet{d, day.disturbances};
    const unattended::Engines& engines = fleet.engines(Role::decode).pools().front();
    trial::Hpa hpa{{.target = settings.utilization,
                    .min_replicas = Replicas{std::max(settings.minimum, d.min_replicas)},
                    .max_replicas = Replicas{std::max(settings.maximum, d.min_replicas)},
                    .scale_down_window = Seconds{settings.window_s}},
                   fleet.target(Role::decode)};
    const auto steps_per_sync = static_cast<std::size_t>(trial::Hpa::sync_period.count() / step_s);
    std::array<double, static_cast<std::size_t>(unattended::minute_s / step_s)> last_minute{};
    last_minute.fill(d.rate(0.0) * step_s);
    std::vector<Event> ignored;
    Tally tally;
    for (std::size_t step = 0; step < static_cast<std::size_t>(d.length_s / step_s); ++step) {
        const double now_s = step_s * static_cast<double>(step);
        ignored.clear();
        fleet.run_until(at_seconds(now_s), ignored);
        last_minute.at(step % last_minute.size()) = fleet.last_step().eligible;
        if (step % steps_per_sync == 0) {
            const double rps =
                std::accumulate(last_minute.begin(), last_minute.end(), 0.0) / unattended::minute_s;
            ScaleTo decision;
            decision.decode = hpa.sync(rps / engines.replica_rps());
            if (!d.pools.empty()) decision.pools.push_back({d.pools.front().config.name, *decision.decode});
            fleet.apply(decision, at_seconds(now_s), DecisionId{});
        }
        tally.add(fleet, now_s >= day.unscored_s);
    }
    return tally;
}

DayHpa tune_hpa(const Day& day, std::optional<std::int64_t> maximum) {
    constexpr std::int64_t ample = 128;  // replicas
    const std::vector<unattended::Pool>& pools = day.deployment.pools;
    if (pools.empty()) return tune_in(day, 0, maximum.value_or(ample)).hpa;
    std::optional<Tuned> best;
    for (std::size_t pool = 0; pool < pools.size(); ++pool) {
        const std::int64_t most = pools[pool].config.max_replicas.value_or(ample);
        if (static_fleet(day, pool, most).figures.attainment < day.deployment.slo_attainment) continue;
        const Tuned alone = tune_in(day, pool, most);
        if (!best || alone.figures.cost < best->figures.cost) best = alone;
    }
    return best.value().hpa;
}

std::string identity_of(const Day& day) {
    const unattended::Deployment& d = day.deployment;
    std::string text = fmt::format("{} {}", d.describe(), d.slo_attainment.value());
    for (std::size_t pool = 0; pool < std::max<std::size_t>(1, d.pools.size()); ++pool) {
        DayHpa hpa{.pool = pool};
        if (!d.pools.empty()) hpa.maximum = d.pools[pool].config.max_replicas.value_or(hpa.maximum);
        text += exact_text(run_hpa(day.seeded(1), hpa).figures());
    }
    for (const unattended::Disturbance& disturbance : day.disturbances) text += disturbance.describe();
    return text;
}

}  // namespace dynaplan::score
