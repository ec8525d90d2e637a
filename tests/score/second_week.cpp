// What an operator could have set after one week of a load, run on the week that follows.
#include <utility>

#include "score/day.hpp"

namespace dynaplan::score {

namespace {

constexpr double strict_attainment = 99.5;
constexpr DayHpa cautious_hpa{.utilization = 0.5, .window_s = 1800.0};

// The best HPA of the past can be a static fleet. An operator would keep that as the minimum of a usual HPA.
DayHpa free_to_grow(const DayHpa& hpa) {
    return hpa.minimum == hpa.maximum ? DayHpa{.minimum = hpa.minimum} : hpa;
}

}  // namespace

Load second_week_of(std::string name, const Day& day) {
    Load load = load_of(std::move(name), day);
    load.seeds = {1};
    load.alternatives = {"fixed", "tuned", "tuned-strictly", "usual", "cautious"};
    load.run_alternatives = [day](std::uint64_t seed) {
        const Day both = day.seeded(seed);
        HpaTuner past{Day{both}.lasting(0.0, day.unscored_s)};
        const double setting = day.deployment.slo_attainment.value();
        std::vector<Figures> all;
        for (const DayHpa& hpa : {past.smallest_static(setting), free_to_grow(past.cheapest(setting)),
                                  free_to_grow(past.cheapest(strict_attainment)), DayHpa{}, cautious_hpa})
            all.push_back(run_hpa(both, hpa).figures());
        return all;
    };
    return load;
}

}  // namespace dynaplan::score
