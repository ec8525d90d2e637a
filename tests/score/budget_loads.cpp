// Models on one GPU budget. The baseline gives each model an HPA, and a fixed share of the budget.
#include <algorithm>
#include <cmath>
#include <utility>

#include "score/day.hpp"
#include "sim/unattended/shared_run.hpp"

namespace dynaplan::score {

namespace {

struct SharedModel {
    Day day;
    std::int64_t share = 0;  // of the budget, in GPUs
};
using SharedModels = std::vector<SharedModel>;

// The models must not get the same arrivals.
Day day_of(const SharedModels& models, std::size_t index, std::uint64_t seed,
           std::uint64_t rules_left_out = 0) {
    return models[index].day.seeded(seed * models.size() + index, rules_left_out);
}

Figures merged(const std::vector<Tally>& tallies) {
    Tally all;
    for (const Tally& tally : tallies) all.merge(tally);
    return all.figures();
}

RunResult run_on_budget(const SharedModels& models, std::uint64_t seed, std::uint64_t rules_left_out) {
    std::vector<unattended::Tenant> tenants;
    std::int64_t budget = 0;
    for (std::size_t i = 0; i < models.size(); ++i) {
        const Day day = day_of(models, i, seed, rules_left_out);
        tenants.push_back({day.deployment, day.disturbances});
        budget += models[i].share;
    }
    std::vector<Tally> tallies(models.size());
    const auto count = [&](std::size_t i, const unattended::Fleet& fleet, double now_s) {
        tallies[i].add(fleet, now_s >= models[i].day.unscored_s);
    };
    const unattended::SharedOutcome outcome = unattended::run_shared(std::move(tenants), budget, count);
    return {merged(tallies), "", outcome.violation};
}

std::vector<Figures> hpas_on_shares(const SharedModels& models, const Seeds& seeds) {
    std::vector<std::vector<Tally>> tallies(seeds.size());
    for (std::size_t i = 0; i < models.size(); ++i) {
        const DayHpa hpa = tune_hpa(day_of(models, i, seeds.front()), models[i].share);
        for (std::size_t k = 0; k < seeds.size(); ++k)
            tallies[k].push_back(run_hpa(day_of(models, i, seeds[k]), hpa));
    }
    std::vector<Figures> all(seeds.size());
    std::ranges::transform(tallies, all.begin(), merged);
    return all;
}

Load shared(const char* name, const SharedModels& models) {
    return {.name = name,
            .run = [models](std::uint64_t seed,
                            std::uint64_t rules) { return run_on_budget(models, seed, rules); },
            .identity =
                [models] {
                    std::string text;
                    for (const SharedModel& model : models)
                        text += identity_of(model.day) + std::to_string(model.share);
                    return text;
                },
            .tuned_hpa = [models](const Seeds& seeds) { return hpas_on_shares(models, seeds); }};
}

Day half_day(double peak, double lowest_share, double peak_hour) {
    using unattended::hour_s;
    return Day{peak, {0.08, 120.0}, 120.0}
        .daily(lowest_share, peak_hour * hour_s)
        .lasting(hour_s, 12.0 * hour_s);
}

}  // namespace

std::vector<Load> budget_days() {
    Day bursty = half_day(3.0, 1.0, 0.0);
    bursty.with(bursts(2.0, 1800.0, 2400.0, 600.0, 0.4));
    return {shared("opposite-peaks", {{half_day(10.0, 0.2, 1.0), 10}, {half_day(10.0, 0.2, 13.0), 10}}),
            shared("same-peak", {{half_day(10.0, 0.3, 7.0), 12}, {half_day(5.0, 0.3, 7.0), 7}}),
            shared("bursty-neighbor",
                   {{half_day(8.0, 0.4, 7.0), 10}, {half_day(2.0, 0.5, 4.0), 3}, {bursty, 6}})};
}

}  // namespace dynaplan::score
