#include "backtest/baselines.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <utility>

#include "backtest/advice.hpp"

namespace dynaplan::backtest {

namespace {

constexpr std::array hpa_windows_s{300.0, 1800.0, 7200.0};
constexpr std::array hpa_minimum_shares{0.0, 0.3, 0.55, 0.8};  // of the fixed fleet
constexpr double hpa_tolerance = 0.1;
constexpr int hpa_bisections = 6;            // to about 1.5 points of utilization
constexpr double least_curable_share = 0.5;  // of the error budget, however many requests miss on any fleet

// The fewest replicas that miss at most `allowed`, or else the most that are of any use.
double smallest_fixed(const Course& course, double allowed) {
    const double peak = std::ranges::max(course.moments, {}, &Moment::demand).demand;
    double missing = std::ranges::min(course.moments, {}, &Moment::minimum).minimum - 1.0;
    const double most = std::ranges::max(course.moments, {}, &Moment::maximum).maximum;
    double reaching = std::max(missing + 1.0, std::min(std::ceil(peak), most));
    for (double middle = std::ceil(std::midpoint(missing, reaching)); missing < middle && middle < reaching;
         middle = std::ceil(std::midpoint(missing, reaching)))
        (run_fixed(course, middle).missed <= allowed ? reaching : missing) = middle;
    return reaching;
}

struct TunedRun {
    ShadowRun run;
    std::optional<HpaSettings> settings;
};

// Searches for the highest utilization that misses at most `allowed`. Up to the utilization `costly`, the HPA
// is known to cost no less than the best. Returns that bound with what the search has added.
double tune_utilization(const Course& course, HpaSettings hpa, double allowed, double costly,
                        TunedRun& best) {
    double missing = 1.0;
    double reaching = 0.1;
    for (int i = 0; i < hpa_bisections; ++i) {
        hpa.utilization = std::midpoint(missing, reaching);
        if (hpa.utilization <= costly) {
            reaching = hpa.utilization;
            continue;
        }
        ShadowRun run = run_hpa(course, hpa);
        const bool reached = run.missed <= allowed;
        const bool cheaper = run.replica_s < best.run.replica_s;
        if ((1.0 - hpa_tolerance) * run.replica_s >= best.run.replica_s) costly = hpa.utilization;
        if (!reached && !cheaper) break;  // a lower utilization only costs more
        (reached ? reaching : missing) = hpa.utilization;
        if (reached && cheaper) best = {std::move(run), hpa};
    }
    return costly;
}

TunedRun cheapest_hpa(const Course& course, const ShadowRun& fixed, double fixed_replicas, double allowed) {
    TunedRun best{fixed, std::nullopt};
    // A longer window or a higher minimum saves at most the tolerance, so a search inherits the earlier
    // bounds.
    std::array<double, hpa_minimum_shares.size()> costly{};
    for (const double window_s : hpa_windows_s) {
        double last_minimum = -1.0;
        double bound = 0.0;
        for (std::size_t i = 0; i < costly.size(); ++i) {
            const double minimum = std::ceil(hpa_minimum_shares.at(i) * fixed_replicas);
            if (std::exchange(last_minimum, minimum) == minimum) continue;
            bound = costly.at(i) = tune_utilization(course, {.window_s = window_s, .minimum = minimum},
                                                    allowed, std::max(bound, costly.at(i)), best);
        }
    }
    return best;
}

// A role that the deployment does not have has no replicas.
Alternative alternative_of(const Series& series, const PerRole<ShadowRun>& runs,
                           const Calibration& calibration) {
    constexpr double hour_s = 3600.0;
    Alternative sum{.attainment = (1.0 - calibration.incurable) * (1.0 - runs.prefill.missed) *
                                  (1.0 - runs.decode.missed)};
    for (std::size_t i = 0; i < series.points.size(); ++i) {
        const Step& step = series.points[i].step;
        const PerRole<RoleTerms>& terms = series.points[i].role;
        double gpus = -step.gpus;
        double price = -step.cost_per_hour;
        bool was_short = false;
        for (const Role role : all_roles) {
            if (runs[role].replicas.empty()) continue;
            gpus += runs[role].replicas[i] * terms[role].replica_gpus;
            price += runs[role].replicas[i] * terms[role].replica_price;
            was_short = was_short || step.role[role].ready < step.role[role].load;
        }
        sum.more_gpu_s += gpus * step.seconds;
        sum.more_cost += price * step.seconds / hour_s;
        sum.saved_gpu_s += (was_short ? std::min(0.0, gpus) : gpus) * step.seconds;
        sum.saved_cost += (was_short ? std::min(0.0, price) : price) * step.seconds / hour_s;
    }
    return sum;
}

// The share of its work that each role may miss.
double allowed_misses(const Series& series, const Calibration& calibration) {
    const double budget = series.error_budget();
    const double roles = series.has(Role::prefill) && series.has(Role::decode) ? 2.0 : 1.0;
    return std::max(budget - calibration.incurable, least_curable_share * budget) / roles;
}

Baselines tuned_baselines(const Series& series, const Calibration& calibration) {
    Baselines found;
    found.calibration = calibration;
    const double allowed = allowed_misses(series, found.calibration);
    PerRole<ShadowRun> fixed;
    PerRole<ShadowRun> tuned;
    for (const Role role : all_roles) {
        if (!series.has(role)) continue;
        const Course course{series, role, found.calibration.load_factor};
        const double replicas = smallest_fixed(course, allowed);
        fixed[role] = run_fixed(course, replicas);
        // Where a maximum puts the setting out of reach, an HPA may miss a little more than the fixed fleet.
        const double goal = fixed[role].missed <= allowed ? allowed : fixed[role].missed + allowed;
        TunedRun best = cheapest_hpa(course, fixed[role], replicas, goal);
        tuned[role] = std::move(best.run);
        found.fixed_replicas[role] = found.served_replicas[role] = replicas;
        found.hpa_settings[role] = best.settings;
    }
    found.fixed = alternative_of(series, fixed, found.calibration);
    found.hpa = alternative_of(series, tuned, found.calibration);
    return found;
}

// The points in which the real fleet had room for its load.
Series served_part(Series series, double load_factor) {
    double gap_s = 0.0;
    for (Series::Point& point : std::exchange(series.points, {})) {
        const bool was_short = std::ranges::any_of(all_roles, [&](Role role) {
            const RoleLoad& own = point.step.role[role];
            return own.ready <
                   (point.coarse ? own.load : demand_of(own.load, load_factor, point.role[role].headroom));
        });
        point.gap_s += gap_s;
        gap_s = was_short ? point.gap_s + point.step.seconds : 0.0;
        if (!was_short) series.points.push_back(point);
    }
    return series;
}

void limit_saving(Alternative& whole, const Alternative& served) {
    whole.saved_gpu_s = std::min(whole.saved_gpu_s, std::max(0.0, served.saved_gpu_s));
    whole.saved_cost = std::min(whole.saved_cost, std::max(0.0, served.saved_cost));
}

}  // namespace

ShadowRun run_fixed(const Course& course, double replicas) {
    return run_shadow(course, [replicas](const Situation&) { return replicas; });
}

// With Kubernetes' defaults for the tolerance and for the size of a scale-up.
ShadowRun run_hpa(const Course& course, const HpaSettings& hpa) {
    constexpr double least_scale_up = 4.0;  // replicas in 15 s, or as many as there are
    SlidingExtreme<std::greater<>> wishes;
    return run_shadow(course, [&](const Situation& s) {
        const double exact = s.moment.seen / hpa.utilization;
        const double wish =
            std::abs(exact - s.replicas) <= hpa_tolerance * s.replicas ? s.replicas : std::ceil(exact);
        const double highest = wishes.add(wish, s.now, s.now - hpa.window_s);
        const bool free = s.moment.fresh || s.moment.seconds > step_s;
        const double most = free ? wish : s.replicas + std::max(s.replicas, least_scale_up);
        return std::max(hpa.minimum,
                        wish > s.replicas ? std::min(wish, most) : std::min(s.replicas, highest));
    });
}

Baselines baselines_of(const Series& series) {
    Baselines found = tuned_baselines(series, calibrate(series));
    if (series.missed() <= series.error_budget()) return found;
    // A load that the real fleet failed, such as the retries of an outage, enlarges the baselines at other
    // times too. That is no saving.
    const Series served = served_part(series, found.calibration.load_factor);
    if (served.points.size() == series.points.size()) return found;
    const Baselines smaller =
        served.points.empty() ? Baselines{} : tuned_baselines(served, found.calibration);
    limit_saving(found.fixed, smaller.fixed);
    limit_saving(found.hpa, smaller.hpa);
    for (const Role role : all_roles) {
        if (smaller.fixed_replicas[role])
            found.served_replicas[role] = std::min(found.fixed_replicas[role], smaller.fixed_replicas[role]);
    }
    return found;
}

Advice advise(const Series& series, const Calibration& calibration) {
    PerRole<ShadowRun> runs;
    for (const Role role : all_roles) {
        if (series.has(role))
            runs[role] = run_default_policy({series, role, calibration.load_factor},
                                            allowed_misses(series, calibration));
    }
    const Alternative sums = alternative_of(series, runs, calibration);
    return {sums, {std::move(runs.prefill.replicas), std::move(runs.decode.replicas)}};
}

}  // namespace dynaplan::backtest
