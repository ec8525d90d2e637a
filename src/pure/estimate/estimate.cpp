#include "estimate/estimate.hpp"

#include <algorithm>
#include <cmath>

#include "backtest/baselines.hpp"
#include "core/config.hpp"
#include "core/text.hpp"
#include "estimate/replica_capacity.hpp"
#include "usage/usage.hpp"

namespace dynaplan::estimate {

namespace {

// The history of one model, and the steps in which all of its roles were scraped.
class MeasuredModel {
public:
    MeasuredModel(const wire::EngineHistory& history, const EstimateSettings& settings)
        : history_{history},
          settings_{settings},
          roles_{roles_in(history.role.prefill.steps.empty() ? Mode::agg : Mode::disagg)} {
        for (std::size_t i = 0; i < history.role.decode.steps.size(); ++i) {
            if (std::ranges::all_of(roles_, [&](Role role) { return step(role, i).replicas > 0.0; }))
                known_.push_back(i);
        }
    }

    // What the fleet did, and the doubts that follow from that alone.
    [[nodiscard]] Estimate measured() const {
        Estimate e{.warnings = history_.warnings,
                   .hours = static_cast<double>(known_.size()) * step_s() / usage::hour_s,
                   .ttft_s = history_.ttft.target,
                   .itl_s = history_.itl.target,
                   .startup_s = startup_s()};
        double gpu_s = 0.0;
        double judged = 0.0;
        double in_time = 0.0;
        double overloaded = 0.0;
        for (const std::size_t i : known_) {
            const double requests = step(Role::decode, i).requests * step_s();
            e.requests += requests;
            for (const Role role : roles_) gpu_s += step(role, i).replicas * gpus(role) * step_s();
            if (const std::optional<double> share = late(i)) {
                judged += requests;
                in_time += requests * (1.0 - *share);
            }
            if (std::ranges::any_of(roles_, [&](Role role) { return is_overloaded(step(role, i)); }))
                overloaded += requests;
        }
        if (!known_.empty())
            e.actual = {gpu_s / usage::hour_s, judged > 0.0 ? std::optional{in_time / judged} : std::nullopt};
        e.doubts = doubts_of(e, judged, overloaded);
        return e;
    }

    struct Advised {
        FleetFigures figures;
        PerRole<ReplicaCapacity> capacity;
        backtest::Series series;
        backtest::Advice advice;
    };
    [[nodiscard]] std::optional<Advised> advised(const usage::WhatIf& what_if,
                                                 std::optional<double> attained) const {
        Advised a;
        a.series.attainment = what_if.slo_attainment.value_or(settings_.slo_attainment) / 100.0;
        a.series.startup_s = what_if.startup_s.value_or(startup_s());
        double in_time = 1.0;
        for (const Role role : roles_) {
            const auto found =
                capacity_of(history_.role[role].steps,
                            a.series.error_budget() / static_cast<double>(roles_.size()), slack());
            if (!found) return std::nullopt;
            a.capacity[role] = *found;
            in_time *= 1.0 - found->usual_late;
        }
        add_points(a.capacity, a.series);
        if (attained >= a.series.attainment) in_time *= 1.0 - keep_largest_fleet(a.series);
        a.advice = backtest::advise(a.series, {.incurable = 1.0 - in_time});
        double gpu_s = a.advice.sums.more_gpu_s;
        for (const backtest::Series::Point& point : a.series.points)
            gpu_s += point.step.gpus * point.step.seconds;
        a.figures = {gpu_s / usage::hour_s, history_.ttft.target || history_.itl.target
                                                ? std::optional{a.advice.sums.attainment}
                                                : std::nullopt};
        return a;
    }

    void draw(const Advised& a, Estimate& e) const {
        constexpr std::size_t most_points = 700;
        const std::size_t merged = (known_.back() - known_.front()) / most_points + 1;
        e.chart_start = history_.start + static_cast<std::int64_t>(known_.front()) * history_.step_s;
        e.chart_step_s = static_cast<std::int64_t>(merged) * history_.step_s;
        e.chart.resize((known_.back() - known_.front()) / merged + 1);
        for (std::size_t i = 0; i < known_.size(); ++i) {
            ChartPoint sum;
            for (const Role role : roles_) {
                const backtest::RoleLoad& own = a.series.points[i].step.role[role];
                sum = {sum.load + own.load, sum.replicas + own.ready,
                       sum.advised + a.advice.replicas[role][i]};
            }
            std::optional<ChartPoint>& point = e.chart[(known_[i] - known_.front()) / merged];
            const ChartPoint most = point.value_or(sum);
            point = {std::max(most.load, sum.load), std::max(most.replicas, sum.replicas),
                     std::max(most.advised, sum.advised)};
        }
    }

private:
    [[nodiscard]] const wire::EngineStep& step(Role role, std::size_t i) const {
        return history_.role[role].steps[i];
    }
    [[nodiscard]] double step_s() const { return static_cast<double>(history_.step_s); }
    [[nodiscard]] double gpus(Role role) const {
        return settings_.replica_gpus.value_or(history_.role[role].replica_gpus.value_or(1.0));
    }
    [[nodiscard]] double startup_s() const {
        return settings_.startup_s.value_or(
            history_.startup_s.value_or(PlannerConfig{}.startup_time.count()));
    }
    [[nodiscard]] std::optional<double> late(std::size_t i) const {
        std::optional<double> share;
        for (const Role role : roles_) {
            if (const std::optional<double> own = step(role, i).late)
                share = 1.0 - (1.0 - share.value_or(0.0)) * (1.0 - *own);
        }
        return share;
    }
    // The factor by which both latencies may grow.
    [[nodiscard]] double slack() const {
        const auto of = [](const wire::LatencyTarget& t) {
            return t.target && t.delivered ? *t.target / *t.delivered : 1.0;
        };
        return settings_.has_targets ? std::min(of(history_.ttft), of(history_.itl)) : 1.0;
    }

    [[nodiscard]] std::set<Doubt> doubts_of(const Estimate& e, double judged, double overloaded) const {
        constexpr double least_requests = 100.0;
        constexpr double noticed_share = 0.02;  // of the requests
        constexpr double whole_share = 0.9;     // of a time
        constexpr double day_h = 24.0;
        if (known_.empty()) return {Doubt::no_engines};
        if (e.requests < least_requests) return {Doubt::idle};
        if (overloaded > e.requests / 2.0) return {Doubt::always_late};
        const auto span = static_cast<double>(known_.back() - known_.front() + 1);
        const bool gpus_known = settings_.replica_gpus || std::ranges::all_of(roles_, [&](Role role) {
                                    return history_.role[role].replica_gpus.has_value();
                                });
        std::set<Doubt> doubts;
        for (const auto& [doubt, holds] :
             {std::pair{Doubt::too_short, e.hours < whole_share * day_h},
              {Doubt::under_a_week, e.hours >= whole_share * day_h && e.hours < whole_share * 7.0 * day_h},
              {Doubt::latency_unknown, judged < e.requests / 2.0 || !e.ttft_s || !e.itl_s},
              {Doubt::overloaded, overloaded > noticed_share * e.requests},
              {Doubt::gaps, static_cast<double>(known_.size()) < whole_share * span},
              {Doubt::startup_assumed, !settings_.startup_s && !history_.startup_s},
              {Doubt::gpus_assumed, !gpus_known}}) {
            if (holds) doubts.insert(doubt);
        }
        return doubts;
    }

    // For a fleet that has reached the setting, its largest size is the maximum. A replica is known to carry
    // only what it has carried, so a margin on top of that would buy replicas that nothing has asked for.
    // Returns the share of the requests that were late while the load was above that size.
    double keep_largest_fleet(backtest::Series& series) const {
        PerRole<double> most;
        for (const Role role : roles_)
            most[role] = std::max(
                settings_.min_replicas,
                std::ranges::max(history_.role[role].steps, {}, &wire::EngineStep::replicas).replicas);
        double requests = 0.0;
        double late_requests = 0.0;
        for (std::size_t i = 0; i < known_.size(); ++i) {
            backtest::Series::Point& point = series.points[i];
            bool above = false;
            for (const Role role : roles_) {
                point.role[role].maximum = most[role];
                above = above || point.step.role[role].load > most[role];
                point.step.role[role].load = std::min(point.step.role[role].load, most[role]);
            }
            const double own = step(Role::decode, known_[i]).requests;
            requests += own;
            if (above) late_requests += own * late(known_[i]).value_or(0.0);
        }
        return late_requests / requests;
    }

    void add_points(const PerRole<ReplicaCapacity>& capacity, backtest::Series& series) const {
        series.points.reserve(known_.size());
        std::size_t last = known_.front();
        for (const std::size_t i : known_) {
            backtest::Series::Point point{.step = {.seconds = step_s()}, .role = {}};
            point.gap_s = i > last ? static_cast<double>(i - last - 1) * step_s() : 0.0;
            for (const Role role : roles_) {
                point.step.role[role] = {capacity[role].load_of(step(role, i)), step(role, i).replicas};
                point.step.gpus += step(role, i).replicas * gpus(role);
                point.role[role] = {.minimum = settings_.min_replicas, .replica_gpus = gpus(role)};
                // A step does not show its beginning, so an autoscaler gets only the one before it.
                point.first_load[role] = capacity[role].load_of(step(role, last));
            }
            series.points.push_back(point);
            last = i;
        }
    }

    const wire::EngineHistory& history_;
    const EstimateSettings& settings_;
    std::span<const Role> roles_;
    std::vector<std::size_t> known_;
};

void add_doubts(const MeasuredModel::Advised& a, Estimate& e) {
    constexpr double near_factor = 1.25;
    constexpr double tolerated_budgets = 1.25;
    e.over_seen = std::max(a.capacity.prefill.over_seen, a.capacity.decode.over_seen);
    if (e.over_seen > 1.0)
        e.doubts.insert(e.over_seen > near_factor ? Doubt::far_beyond_seen : Doubt::beyond_seen);
    if (a.capacity.decode.speed_changed) e.doubts.insert(Doubt::speed_changed);
    if (1.0 - a.figures.attainment.value_or(1.0) > tolerated_budgets * a.series.error_budget())
        e.doubts.insert(Doubt::below_setting);
}

}  // namespace

std::string_view to_string(Doubt doubt) {
    return enum_name(
        doubt, {"unreadable", "no_engines", "idle", "always_late", "too_short", "latency_unknown",
                "overloaded", "speed_changed", "far_beyond_seen", "below_setting", "beyond_seen", "gaps",
                "under_a_week", "startup_assumed", "gpus_assumed"});
}

std::string_view to_string(Confidence confidence) {
    return enum_name(confidence, {"none", "low", "medium", "high"});
}

Confidence Estimate::confidence() const {
    const Doubt worst = doubts.empty() ? Doubt::gpus_assumed : *doubts.begin();
    if (worst <= Doubt::always_late) return Confidence::none;
    if (worst <= Doubt::below_setting) return Confidence::low;
    return worst <= Doubt::startup_assumed ? Confidence::medium : Confidence::high;
}

Estimate estimate_of(const wire::EngineHistory& history, const EstimateSettings& settings) {
    const MeasuredModel model{history, settings};
    Estimate e = model.measured();
    if (e.confidence() == Confidence::none) return e;
    const std::optional<double> attained = e.actual.value_or(FleetFigures{}).attainment;
    const auto advised = model.advised({}, attained);
    if (!advised) {
        e.doubts = {Doubt::always_late};
        return e;
    }
    e.advised = advised->figures;
    add_doubts(*advised, e);
    model.draw(*advised, e);
    for (const usage::WhatIf& what_if : settings.what_ifs) {
        const auto other = model.advised(what_if, attained);
        e.what_ifs.push_back(other ? std::optional{other->figures} : std::nullopt);
    }
    return e;
}

}  // namespace dynaplan::estimate
