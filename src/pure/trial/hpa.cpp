#include "trial/hpa.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "trial/foresight.hpp"

namespace dynaplan::trial {

namespace {

constexpr double tolerance = 0.1;
constexpr std::size_t metric_window_s = 30;
constexpr double min_target = 0.05;

// The mean of the last `count` values.
double recent_mean(const std::vector<double>& values, std::size_t count) {
    const auto n = static_cast<std::ptrdiff_t>(std::min(count, values.size()));
    return n == 0 ? 0.0 : std::accumulate(values.end() - n, values.end(), 0.0) / static_cast<double>(n);
}

double median(std::vector<double>& values) {
    std::ranges::sort(values);
    return values.empty() ? 0.0 : values[values.size() / 2];
}

HpaSettings bounded(const Setup& setup, const Outcome& ample) {
    HpaSettings settings;
    for (const Role role : all_roles) {
        Hpa::Spec& spec = settings.role[role];
        spec.min_replicas = std::max(setup.planner.minimum(role), Replicas{1});
        spec.max_replicas = std::max(spec.min_replicas, size_of(ample)[role]);
    }
    return settings;
}

// The target is a share of the request rate that a replica carries by `demand`.
HpaSettings rate_settings(double utilization, const Setup& setup, const Demand& demand,
                          const Outcome& ample) {
    const double rate = static_cast<double>(demand.requests()) / setup.length.count();
    HpaSettings settings = bounded(setup, ample);
    for (const Role role : all_roles) {
        const double busy = recent_mean(demand.busy(role), demand.busy(role).size());
        if (busy > 0.0) settings.role[role].target = utilization * rate / busy;
    }
    return settings;
}

class Tuner {
public:
    Tuner(const Setup& setup, std::uint64_t seed, const Outcome& ample)
        : setup_{setup}, seed_{seed}, ample_{ample} {}

    [[nodiscard]] HpaRun tune() const {
        constexpr double first_utilization = 0.8;
        constexpr double coarse = 1.3;
        constexpr double fine = 1.14;
        const Demand demand = demand_of(setup_, seed_, Use{});
        HpaRun best = run_hpa(setup_, rate_settings(first_utilization, setup_, demand, ample_), seed_);
        descend(best, coarse, std::nullopt);

        HpaSettings settings = best.settings;
        settings.metric = HpaMetric::in_flight;
        for (const Role role : all_roles)
            settings.role[role].target = std::max(best.in_flight_per_replica[role], min_target);
        HpaRun other = run_hpa(setup_, settings, seed_);
        descend(other, coarse, std::nullopt);
        if (cost(other) < cost(best)) best = std::move(other);

        // A tight maximum limits the overshoot while a backlog builds up.
        settings = best.settings;
        for (const Role role : all_roles) {
            Hpa::Spec& spec = settings.role[role];
            spec.max_replicas = std::min(spec.max_replicas, demand.quantile(role, 0.99, spec.min_replicas));
        }
        HpaRun capped = run_hpa(setup_, settings, seed_);
        if (cost(capped) < cost(best)) best = std::move(capped);

        for (const Role role : all_roles) {
            if (has_role(setup_.fleet.mode, role)) descend(best, fine, role);
        }
        return best;
    }

private:
    [[nodiscard]] double excess_shortfall(const HpaRun& run) const {
        const double setting = setup_.planner.slo_attainment / 100.0;
        const double most = ample_.card.requests.attainment;
        const double goal = most >= setting ? setting : most - attainment_given_away;
        return std::max(goal - run.outcome.card.requests.attainment, 0.0);
    }

    [[nodiscard]] double cost(const HpaRun& run) const {
        constexpr double penalty = 5.0;
        constexpr double below_goal_factor = 2.0;
        const double shortfall = excess_shortfall(run);
        return run.outcome.card.gpu_hours *
               (shortfall > 0.0 ? below_goal_factor * (1.0 + penalty * shortfall) : 1.0);
    }

    // Multiplies or divides the target of one role, or of both, by `step` until the cost rises.
    void descend(HpaRun& best, double step, std::optional<Role> only) const {
        constexpr int max_steps = 5;
        const double first = excess_shortfall(best) > 0.0 ? 1.0 / step : step;
        const double before = cost(best);
        for (const double factor : {first, 1.0 / first}) {
            HpaSettings settings = best.settings;
            for (int i = 0; i < max_steps; ++i) {
                for (const Role role : all_roles) {
                    if (only.value_or(role) == role) settings.role[role].target *= factor;
                }
                HpaRun next = run_hpa(setup_, settings, seed_);
                if (cost(next) > cost(best)) break;
                if (cost(next) < cost(best)) best = std::move(next);
            }
            // Lower targets only add GPUs once the attainment is good enough.
            if (cost(best) < before || excess_shortfall(best) == 0.0) return;
        }
    }

    const Setup& setup_;
    std::uint64_t seed_;
    const Outcome& ample_;
};

}  // namespace

Replicas Hpa::sync(double metric) {
    const auto current = static_cast<double>(current_.count());
    const double needed = metric / spec_.target;
    const bool tolerated = std::abs(needed - current) <= tolerance * current;
    recommendations_.push_back(tolerated ? current_ : Replicas{std::llround(std::ceil(needed))});
    if (static_cast<double>(recommendations_.size()) > spec_.scale_down_window / sync_period)
        recommendations_.pop_front();

    const auto recent = std::clamp<std::ptrdiff_t>(std::lround(spec_.scale_up_window / sync_period), 1,
                                                   std::ssize(recommendations_));
    const Replicas lowest = *std::min_element(recommendations_.end() - recent, recommendations_.end());
    if (lowest > current_) {
        current_ = std::min(lowest, current_ + std::max(current_, spec_.scale_up_pods));
    } else {
        current_ = std::min(current_, *std::max_element(recommendations_.begin(), recommendations_.end()));
    }
    current_ = std::clamp(current_, spec_.min_replicas, spec_.max_replicas);
    return current_;
}

HpaSettings keda_settings(KedaGuide guide, const Setup& setup, const Outcome& ample) {
    HpaSettings settings = bounded(setup, ample);
    settings.metric = guide == KedaGuide::vllm ? HpaMetric::queue : HpaMetric::in_flight_or_queue;
    for (const Role role : all_roles) {
        Hpa::Spec& spec = settings.role[role];
        spec.target = guide == KedaGuide::vllm ? 5.0 : 16.0;
        if (guide == KedaGuide::vllm) continue;
        spec.scale_up_window = Seconds{300.0};
        spec.scale_up_pods = Replicas{0};
    }
    return settings;
}

HpaSettings utilization_settings(double utilization, const Setup& setup, std::uint64_t seed,
                                 const Outcome& ample) {
    return rate_settings(utilization, setup, demand_of(setup, seed, Use{1.0, 1.0}), ample);
}

HpaRun run_hpa(const Setup& setup, const HpaSettings& settings, std::uint64_t seed) {
    sim::Fleet fleet{unobserved(setup.fleet), seed};
    PerRole<Hpa> hpa{{settings.role.prefill, fleet.target(Role::prefill)},
                     {settings.role.decode, fleet.target(Role::decode)}};
    std::vector<double> rate;  // one sample per second
    PerRole<std::vector<double>> in_flight;
    PerRole<std::vector<double>> per_replica;
    const auto sync = [&](Role role) {
        const double requests = recent_mean(in_flight[role], metric_window_s);
        per_replica[role].push_back(requests /
                                    std::max(static_cast<double>(fleet.serving(role).count()), 1.0));
        const auto queued = static_cast<double>(fleet.queued(role));
        if (settings.metric == HpaMetric::queue) return hpa[role].sync(queued);
        if (settings.metric == HpaMetric::in_flight) return hpa[role].sync(requests);
        if (settings.metric == HpaMetric::request_rate)
            return hpa[role].sync(recent_mean(rate, metric_window_s));
        // The trigger that asks for more replicas wins.
        const double for_queue = queued + static_cast<double>(fleet.unrouted(role));
        return hpa[role].sync(std::max(in_flight[role].back(), for_queue * settings.role[role].target));
    };
    std::vector<Event> ignored;
    DecisionId id = 0;
    const auto remember = [](std::vector<double>& samples, std::int64_t value) {
        if (samples.size() == metric_window_s) samples.erase(samples.begin());
        samples.push_back(static_cast<double>(value));
    };
    Seconds second{1.0};
    Outcome outcome = play(setup, fleet, [&](TimePoint until) {
        for (; second < setup.length && setup.fleet.start + second <= until; ++second) {
            const TimePoint now = setup.fleet.start + second;
            const std::int64_t arrived = fleet.requests_arrived();
            fleet.run_until(now, ignored);
            ignored.clear();
            remember(rate, fleet.requests_arrived() - arrived);
            for (const Role role : all_roles) remember(in_flight[role], fleet.in_flight(role));
            if (std::fmod(second.count(), Hpa::sync_period.count()) != 0.0) continue;
            PerRole<Replicas> targets;
            for (const Role role : roles_in(setup.fleet.mode)) targets[role] = sync(role);
            fleet.apply(decision_for(setup.fleet, targets), now, id++);
        }
        return std::vector<TickNote>{};
    });
    return {settings, std::move(outcome), {median(per_replica.prefill), median(per_replica.decode)}};
}

HpaRun tune_hpa(const Setup& setup, std::uint64_t seed, const Outcome& ample) {
    return Tuner{setup, seed, ample}.tune();
}

}  // namespace dynaplan::trial
