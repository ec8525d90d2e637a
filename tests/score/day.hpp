// Loads of many hours on the fluid fleet, scaled by the default policy or by an HPA.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "score/load.hpp"
#include "sim/unattended/fleet.hpp"
#include "trial/hpa.hpp"

namespace dynaplan::score {

inline constexpr double day_s = 24.0 * unattended::hour_s;

// A random factor on the load that reverts to 1.
struct Wander {
    double deviation = 0.0;
    double memory_s = 1.0;
};

struct Day {
    // An aggregated fleet behind a frontend, under a level load of `peak` replicas. A replica serves 10
    // requests/s. The planner is told the targets, but not the startup time.
    Day(double peak, Wander, double startup_s);

    // `rates` are shares of the peak, 10 minutes apart.
    Day& following(std::vector<double> rates);
    // A sine between `lowest_share` of the peak and the peak.
    Day& daily(double lowest_share, double peak_at_s);
    Day& lasting(double unscored, double scored_s);
    Day& with(unattended::Disturbance);
    [[nodiscard]] Day seeded(std::uint64_t seed, std::uint64_t rules_left_out = 0) const;

    unattended::Deployment deployment;
    std::vector<unattended::Disturbance> disturbances;
    double unscored_s = 0.0;  // at the beginning
};

// Multiplies the load by `factor` for `length_s`, about every `every_s` from `begin_s` on.
unattended::Disturbance bursts(double factor, double begin_s, double every_s, double length_s,
                               double irregularity);

// Sums up the steps of a fluid fleet.
class Tally {
public:
    void add(const unattended::Fleet&, bool scored);
    // Of several fleets that have run for the same time.
    void merge(const Tally&);
    [[nodiscard]] Figures figures() const;

private:
    std::vector<std::int64_t> held_;  // by each pool at the last step
    double requests_ = 0.0;
    double in_time_ = 0.0;
    double price_ = 0.0;
    double replicas_ = 0.0;
    double starts_ = 0.0;
    double steps_ = 0.0;
};

// It knows the true capacity of a replica and the requests of the last minute.
struct DayHpa {
    double utilization = 0.7;
    double window_s = 300.0;
    std::int64_t minimum = 1;
    std::int64_t maximum = 1000;
    std::size_t pool = 0;  // the only one that it uses, if the deployment has pools

    auto operator<=>(const DayHpa&) const = default;
};

// Scales the first pool of a fleet.
class HpaLoop {
public:
    HpaLoop(unattended::Fleet&, const unattended::Deployment&, const DayHpa&);
    // Call it for each step, from 0 on.
    void step(double now_s);

private:
    unattended::Fleet& fleet_;
    trial::Hpa hpa_;
    std::array<double, static_cast<std::size_t>(unattended::minute_s / unattended::step_s)> last_minute_{};
    std::size_t steps_ = 0;
    std::vector<Event> ignored_;
};

Tally run_hpa(Day, const DayHpa&);

// Searches for settings on one pool of a day. It runs each of them only once.
class HpaTuner {
public:
    static constexpr std::int64_t ample = 128;  // replicas

    explicit HpaTuner(Day day, std::size_t pool = 0, std::int64_t maximum = ample)
        : day_{std::move(day)}, pool_{pool}, maximum_{maximum} {}

    Figures figures_of(const DayHpa&);
    [[nodiscard]] DayHpa static_fleet(std::int64_t replicas) const;
    // The smallest static fleet that reaches `attainment`, or else the largest one.
    DayHpa smallest_static(double attainment);
    // It may be that static fleet.
    DayHpa cheapest(double attainment);

private:
    Day day_;
    std::size_t pool_;
    std::int64_t maximum_;
    std::map<DayHpa, Figures> tried_;
};

// The cheapest pool, utilization, window and minimum that reach `slo_attainment`. If `maximum` replicas
// cannot, it comes close to what they attain.
DayHpa tune_hpa(const Day&, std::optional<std::int64_t> maximum = {});
std::string identity_of(const Day&);

Load load_of(std::string name, const Day&);
// The same with alternatives, which are set on the day's unscored part.
Load second_week_of(std::string name, const Day&);

}  // namespace dynaplan::score
