#include "rules.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>

#include "span.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double forgetting_s = hour_s;
constexpr double mean_factor = 1.1;  // on the twin's mean count, plus mean_extra
constexpr double mean_extra = 1.0;
// On the twin's highest count, plus peak_extra.
constexpr double usual_trial_factor = 1.5;
constexpr double largest_trial_factor = 4.0;
constexpr double peak_extra = 3.0;         // a few requests size the trial of a small fleet
constexpr double trial_time_share = 0.15;  // of a lasting symptom, with waits that double
constexpr double jump_factor = 3.0;        // the order for a sudden rise also covers its backlog
constexpr double limit_headroom = 1.25;    // a gateway's limit rejects where an engine would only get slower
constexpr double twin_window_s =
    30.0 * minute_s;  // the twin may make the same change this much earlier or later
constexpr double shortest_mean_s = 90.0 * minute_s;  // one trial dominates a shorter mean
constexpr double shortest_attainment_s = 45.0 * minute_s;
constexpr double promised_percent = 99.0;  // slo_attainment
constexpr double attainment_slack = 2.0;   // percentage points
constexpr double noticing_s = 20.0;        // three missed scrapes, and a tick
constexpr double hold_s = 5.0 * minute_s;

bool lingers(const Disturbance& d, double at_s) { return at_s >= d.begin_s && at_s < d.end_s + forgetting_s; }

class Judge {
public:
    Judge(const Deployment& deployment, const Run& run, const Run& twin)
        : p_{deployment}, run_{run}, twin_{twin} {}

    std::vector<std::string> verdict() {
        if (!run_.violation.empty()) broken_.push_back(run_.violation);
        for (const Role role : roles_in(p_.mode)) check_peak(role);
        double last_end_s = 0.0;
        for (const Disturbance& d : run_.disturbances) {
            last_end_s = std::max(last_end_s, d.end_s);
            if (d.curable() || d.incurable()) check_lasting(d);
            if (d.kind == Kind::engine_outage || d.kind == Kind::gateway_outage) check_hold(d);
        }
        check_forgotten(last_end_s + forgetting_s);
        // A run that ended early has skipped rules, so it never passes.
        if (broken_.empty() && run_.steps.size() < twin_.steps.size())
            broken_.push_back(sentence("bounded peak: far above the twin in minute ",
                                       std::floor(time_of(run_.steps.size()) / minute_s)));
        // Two symptoms at once are judged on the same steps.
        std::ranges::sort(broken_);
        broken_.erase(std::unique(broken_.begin(), broken_.end()), broken_.end());
        return std::move(broken_);
    }

    [[nodiscard]] double allowed_peak(Role role, std::size_t step, double twin_count) const {
        const double at_s = time_of(step);
        double factor = trial_factor(at_s);
        double load = 1.0;
        for (const Disturbance& d : run_.disturbances) {
            if (!lingers(d, at_s)) continue;
            if (d.kind == Kind::spike) load = d.size;
            if (d.limits_router() && at_s >= d.end_s) factor += jump_factor - 1.0;
            // The maximum of one role is no shortage of the other.
            if (!d.incurable())
                factor += (d.kind == Kind::maximum && d.active(at_s) ? usual_trial_factor : d.trial) - 1.0;
        }
        // A trial begins from the fleet, which may be a little above its twin.
        return mean_factor * std::max(factor, usual_trial_factor) * load * needed(role, at_s, twin_count) +
               peak_extra;
    }

private:
    // The twin's count, with what the disturbances really cost or what the planner may remember of them.
    [[nodiscard]] double needed(Role role, double at_s, double count) const {
        double frozen = 0.0;
        for (const Disturbance& d : run_.disturbances) {
            if (d.role != role || at_s < d.begin_s) continue;
            if (d.kind != Kind::concurrency_limit || lingers(d, at_s)) count *= d.need;
            if (d.kind == Kind::replica_limit) count *= limit_headroom;
            if (lingers(d, at_s)) frozen += static_cast<double>(d.replicas);
        }
        return count + frozen;
    }

    // One trial may be sized for all the symptoms together.
    [[nodiscard]] double trial_factor(double at_s) const {
        double factor = 1.0;
        for (const Disturbance& d : run_.disturbances) {
            if (d.incurable() && lingers(d, at_s)) factor += d.trial - 1.0;
        }
        return std::min(factor, largest_trial_factor);
    }

    // Rejections lower the need by as much as their trials add. A wrong gauge does not.
    [[nodiscard]] double large_trial_excess(double at_s) const {
        const auto gauge = std::ranges::find_if(run_.disturbances, &Disturbance::is_gauge);
        if (gauge == run_.disturbances.end() || !lingers(*gauge, at_s)) return 0.0;
        return std::max(0.0, gauge->trial - usual_trial_factor);
    }

    // Whether the planner has had its hour for every change, so that only lasting symptoms are left.
    [[nodiscard]] bool settled(double at_s) const {
        return std::ranges::none_of(run_.disturbances, [&](const Disturbance& d) {
            if (d.kind == Kind::restart || !lingers(d, at_s)) return false;
            return !d.active(at_s) || !(d.incurable() || (d.curable() && at_s >= d.begin_s + forgetting_s));
        });
    }

    [[nodiscard]] bool any_between(double from_s, double to_s, bool (*is)(const Disturbance&)) const {
        return std::ranges::any_of(run_.disturbances, [&](const Disturbance& d) {
            return is(d) && d.begin_s < to_s && d.end_s > from_s;
        });
    }

    void check_peak(Role role) {
        for (std::size_t i = 0; i < run_.steps.size(); ++i) {
            const double target = run_.steps[i].role[role].target;
            if (target <= allowed_peak(role, i, twin_.steps[i].role[role].target)) continue;
            double twin_most = 0.0;
            const std::size_t end = std::min(twin_.steps.size(), step_at(time_of(i) + twin_window_s));
            for (std::size_t k = step_at(time_of(i) - twin_window_s); k < end; ++k)
                twin_most = std::max(twin_most, twin_.steps[k].role[role].target);
            const double allowed = allowed_peak(role, i, twin_most);
            if (target <= allowed) continue;
            broken_.push_back(sentence("bounded peak: ", target, ' ', to_string(role), " replicas in minute ",
                                       std::floor(time_of(i) / minute_s), ", twin ", twin_most, ", allowed ",
                                       std::floor(allowed)));
            return;
        }
    }

    // These two return whether the rule holds.
    bool check_mean(const char* rule, const Span& span) {
        return std::ranges::all_of(roles_in(p_.mode), [&](Role role) {
            const double allowed = span.mean([&](std::size_t i) {
                const double large = large_trial_excess(time_of(i));
                return (mean_factor + trial_time_share * large) *
                           needed(role, time_of(i), twin_.steps[i].role[role].target) +
                       mean_extra;
            });
            const double mean = span.mean_target(run_, role);
            if (mean > allowed)
                broken_.push_back(sentence(rule, ": a mean of ", mean, ' ', to_string(role), " replicas",
                                           span.name(), ", twin ", span.mean_target(twin_, role),
                                           ", allowed ", allowed));
            return mean <= allowed;
        });
    }

    bool check_attainment(const char* rule, const Span& span) {
        const double usual = span.percent_in_time(twin_);
        const double percent = span.percent_in_time(run_);
        // Testing a limit that still holds costs the requests of one start.
        const bool tested = any_between(time_of(span.steps.front()), time_of(span.steps.back()),
                                        [](const Disturbance& d) { return d.kind == Kind::replica_limit; });
        const double slack = attainment_slack + (tested ? 100.0 * p_.startup_s / span.length_s() : 0.0);
        if (percent >= std::min(usual, promised_percent) - slack) return true;
        broken_.push_back(sentence(rule, ": ", percent, "% in time", span.name(), ", twin ", usual, '%'));
        return false;
    }

    void check_lasting(const Disturbance& d) {
        const Span span = span_of(run_, d.begin_s, d.end_s, [&](double at_s) { return settled(at_s); });
        if (span.length_s() >= shortest_mean_s) check_mean("bounded mean", span);
        if (span.length_s() < shortest_attainment_s) return;
        // A symptom must not keep the planner from following the load either.
        if (!any_between(d.begin_s, d.end_s, [](const Disturbance& other) { return other.limits_router(); }))
            check_attainment("cured", span);
        if (is_steady_symptom(d)) check_baseline(d);
    }

    // Whether the planner sees the disturbance all the time, and as more than the error budget allows.
    [[nodiscard]] bool is_steady_symptom(const Disturbance& d) const {
        if (d.kind == Kind::late_requests) return true;
        return p_.source != Source::none && (d.limits_router() || d.kind == Kind::quota ||
                                             (d.kind == Kind::stuck_gauge && d.gauge == Gauge::waiting));
    }

    void check_baseline(const Disturbance& d) {
        const Span span =
            span_of(run_, d.begin_s + forgetting_s, d.end_s, [&](double at_s) { return settled(at_s); });
        if (span.length_s() < shortest_attainment_s) return;
        const double share = span.share_with(run_, &Step::has_baseline);
        if (share < 0.5)
            broken_.push_back(
                sentence("baseline: shown for ", std::round(100.0 * share), "% of the time", span.name()));
    }

    void check_forgotten(double from_s) {
        for (double begin_s = from_s; begin_s + hour_s <= time_of(run_.steps.size()); begin_s += hour_s) {
            const Span span = span_of(run_, begin_s, begin_s + hour_s);
            if (!check_mean("forgets", span) || !check_attainment("forgets", span)) return;
            if (span.share_with(run_, &Step::has_baseline) >
                span.share_with(twin_, &Step::has_baseline) + 0.5) {
                broken_.push_back("forgets: a baseline is still shown" + span.name());
                return;
            }
        }
    }

    // Replicas that are starting or on trial may still go.
    void check_hold(const Disturbance& d) {
        const double until_s = std::min(d.end_s, d.begin_s + hold_s);
        const Span span = span_of(run_, d.begin_s + noticing_s, until_s);
        if (span.steps.empty() || any_between(d.begin_s - hold_s, until_s, [](const Disturbance& other) {
                return other.kind == Kind::maximum;
            }))
            return;
        for (const Role role : roles_in(p_.mode)) {
            const RoleStep& first = run_.steps[span.steps.front()].role[role];
            const double on_trial = first.trial ? static_cast<double>(first.trial->replicas.count()) : 0.0;
            const double held = std::min(first.ready, first.target - on_trial);
            const auto fell = std::ranges::find_if(
                span.steps, [&](std::size_t i) { return run_.steps[i].role[role].target < held; });
            if (fell == span.steps.end()) continue;
            broken_.push_back(sentence("holds: ", to_string(role), " fell from ", held, " to ",
                                       run_.steps[*fell].role[role].target, " replicas ",
                                       time_of(*fell) - d.begin_s, " s into the outage"));
        }
    }

    const Deployment& p_;
    const Run& run_;
    const Run& twin_;
    std::vector<std::string> broken_;
};

}  // namespace

std::vector<std::string> broken_rules(const Deployment& deployment, const Run& run, const Run& twin) {
    return Judge{deployment, run, twin}.verdict();
}

double most_replicas_for(double load) { return 1.2 * load + std::sqrt(load) + 1.0; }

std::optional<std::string> first_safety_limit(const Run& twin) {
    for (std::size_t i = 0; i < twin.steps.size(); ++i) {
        for (const Role role : all_roles) {
            const std::optional<SafetyResult>& safety = twin.steps[i].role[role].safety;
            if (!safety) continue;
            return sentence("safety limit: ", to_string(safety->limit), " changed ", safety->proposed.count(),
                            ' ', to_string(role), " replicas in minute ", std::floor(time_of(i) / minute_s));
        }
    }
    return std::nullopt;
}

std::vector<std::string> broken_rules_of_any_twin(const Run& twin) {
    std::vector<std::string> broken;
    if (!twin.violation.empty()) broken.push_back(twin.violation);
    if (const auto limit = first_safety_limit(twin)) broken.push_back("undisturbed, " + *limit);
    return broken;
}

std::vector<std::string> broken_rules_of_twin(const Deployment& deployment, const Run& twin) {
    std::vector<std::string> broken = broken_rules_of_any_twin(twin);
    const Span span = span_of(twin, warm_up_s, run_s);
    if (const double percent = span.percent_in_time(twin); percent < promised_percent - attainment_slack)
        broken.push_back(sentence("undisturbed: ", percent, "% in time"));
    for (const Role role : roles_in(deployment.mode)) {
        const double load = span.mean([&](std::size_t i) { return deployment.load(role, time_of(i)); });
        const double mean = span.mean_target(twin, role);
        if (mean > most_replicas_for(load))
            broken.push_back(
                sentence("undisturbed: ", mean, ' ', to_string(role), " replicas for a load of ", load));
    }
    return broken;
}

bool has_run_away(const Deployment& deployment, const Run& run, const Run& twin) {
    const std::size_t last = run.steps.size() - 1;
    const Judge judge{deployment, run, twin};
    return std::ranges::any_of(roles_in(deployment.mode), [&](Role role) {
        return run.steps[last].role[role].target >
               2.0 * judge.allowed_peak(role, last, twin.steps[last].role[role].target);
    });
}

}  // namespace dynaplan::unattended
