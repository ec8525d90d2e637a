#include "backtest/fleet_rule.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "backtest/baselines.hpp"

namespace dynaplan::backtest {

namespace {

constexpr std::array fitted_windows_s{300.0, 60.0, 600.0, 900.0, 1800.0, 3600.0, 7200.0};
constexpr double lowest_utilization = 0.02;
constexpr double highest_utilization = 2.0;
constexpr int fit_bisections = 10;     // to about 0.5% of the utilization
constexpr double stray_share = 0.002;  // of the time; a crash or a rollout changes the count for that long

// Errors, as in RuleFit.
constexpr double limit_error = 0.005;      // a limit exists if the shadow errs this much more without it
constexpr double steady_error = 0.03;      // a count this close is fixed, unless an HPA explains its changes
constexpr double close_error = 0.05;       // an HPA this close need not explain them
constexpr double largest_error = 0.15;     // of any HPA
constexpr double unexplained_share = 0.6;  // of the fixed count's error, which an HPA may leave

class RuleSearch {
public:
    RuleSearch(const Course& course, const std::vector<double>& replicas)
        : course_{course}, replicas_{replicas} {
        for (std::size_t i = 0; i < replicas.size(); ++i) {
            seconds_ += course.moments[i].seconds;
            replica_s_ += replicas[i] * course.moments[i].seconds;
            by_count_.emplace_back(replicas[i], course.moments[i].seconds);
        }
        std::ranges::sort(by_count_);
    }

    [[nodiscard]] RuleFit fixed_count() const {
        constexpr double parts = 100.0;  // of a replica; only a mix of pools gives a fraction
        const double median = std::round(parts * count_at(0.5)) / parts;
        return {FleetRule::fixed(median), error_of(std::vector<double>(replicas_.size(), median))};
    }

    // Empty if the count never changed.
    [[nodiscard]] std::optional<RuleFit> closest_hpa() const {
        // Limits at the counts that ran do no harm, whether or not the real HPA had them.
        FleetRule hpa{.fewest = std::round(count_at(stray_share)),
                      .most = std::round(count_at(1.0 - stray_share)),
                      .has_maximum = true};
        if (hpa.fewest >= hpa.most) return std::nullopt;
        std::optional<RuleFit> best;
        for (const double window_s : fitted_windows_s) {
            hpa.window_s = window_s;
            const RuleFit own = with_equal_cost(hpa);
            if (!best || own.error < best->error) best = own;
        }
        return best ? std::optional{without_idle_limits(*best)} : std::nullopt;
    }

    // Adds the utilization of an HPA without limits that follows the replicas about as well, if there is one.
    [[nodiscard]] RuleFit with_rival_hpa(RuleFit fixed) const {
        const RuleFit rival = with_equal_cost({.most = fixed.rule.most, .has_minimum = false});
        if (rival.error <= fixed.error + close_error) fixed.rule.utilization = rival.rule.utilization;
        return fixed;
    }

private:
    [[nodiscard]] double count_at(double share_of_time) const {
        double left = share_of_time * seconds_;
        for (const auto& [count, seconds] : by_count_) {
            left -= seconds;
            if (left <= 0.0) return count;
        }
        return by_count_.back().first;
    }

    [[nodiscard]] double error_of(const std::vector<double>& shadow) const {
        double distance = 0.0;
        for (std::size_t i = 0; i < shadow.size(); ++i)
            distance += std::abs(shadow[i] - replicas_[i]) * course_.moments[i].seconds;
        return replica_s_ > 0.0 ? distance / replica_s_ : 0.0;
    }

    // Finds the utilization at which the shadow costs what the real fleet did.
    [[nodiscard]] RuleFit with_equal_cost(FleetRule hpa) const {
        double dearer = lowest_utilization;
        double cheaper = highest_utilization;
        for (int i = 0; i < fit_bisections; ++i) {
            hpa.utilization = std::sqrt(dearer * cheaper);
            (run_rule(course_, hpa).replica_s > replica_s_ ? dearer : cheaper) = hpa.utilization;
        }
        hpa.utilization = cheaper;
        return {hpa, error_of(run_rule(course_, hpa).replicas)};
    }

    [[nodiscard]] RuleFit without_idle_limits(RuleFit fit) const {
        const FleetRule limited = fit.rule;
        for (const auto limit : {&FleetRule::has_minimum, &FleetRule::has_maximum}) {
            FleetRule free = limited;
            free.*limit = false;
            fit.rule.*limit = error_of(run_rule(course_, free).replicas) > fit.error + limit_error;
        }
        return fit;
    }

    const Course& course_;
    const std::vector<double>& replicas_;
    std::vector<std::pair<double, double>> by_count_;  // replicas and seconds, ascending
    double seconds_ = 0.0;
    double replica_s_ = 0.0;
};

}  // namespace

ShadowRun run_rule(Course course, const FleetRule& rule) {
    for (Moment& moment : course.moments) {
        moment.minimum = rule.has_minimum ? rule.fewest : std::min(rule.fewest, 1.0);
        moment.maximum = rule.has_maximum ? rule.most : std::max(rule.most, moment.maximum);
    }
    return rule.is_fixed() ? run_fixed(course, rule.fewest)
                           : run_hpa(course, {.utilization = rule.utilization, .window_s = rule.window_s});
}

std::optional<RuleFit> fit_rule(const Course& course, const std::vector<double>& replicas) {
    if (replicas.empty()) return std::nullopt;
    const RuleSearch search{course, replicas};
    const RuleFit fixed = search.fixed_count();
    const std::optional<RuleFit> hpa = search.closest_hpa();
    if (hpa && hpa->error <= std::min(largest_error, unexplained_share * fixed.error)) return hpa;
    if (fixed.error <= steady_error && fixed.rule.fewest > 0.0) return search.with_rival_hpa(fixed);
    return hpa && hpa->error <= close_error ? hpa : std::nullopt;
}

}  // namespace dynaplan::backtest
