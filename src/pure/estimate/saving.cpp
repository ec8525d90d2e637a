#include "estimate/saving.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "core/text.hpp"

namespace dynaplan::estimate {

namespace {

using backtest::Series;
using RoleRuns = PerRole<backtest::ShadowRun>;  // a role that the deployment does not have has no replicas

constexpr double range_share = 0.1;  // of the baseline; a smaller doubt is within the backtest's own error

bool covers(const ledger::Baseline& rules, const Series& series) {
    return std::ranges::all_of(all_roles,
                               [&](Role role) { return rules[role].has_value() == series.has(role); });
}

// Empty if the planner hardly saw an earlier fleet.
std::optional<BaselineMark> why_not_earlier(const ledger::EarlierFleet& earlier) {
    if (earlier.seconds < ledger::hour_s) return std::nullopt;
    if (is_under_a_day(earlier.seconds)) return BaselineMark::seen_too_briefly;
    return earlier.baseline == ledger::Baseline{} ? BaselineMark::no_rule_fits : BaselineMark::roles_changed;
}

ChosenBaseline choose_baseline(const Series& series, const backtest::Baselines& tuned,
                               const ledger::KnownBaselines& known) {
    const ledger::EarlierFleet earlier = known.earlier.value_or(ledger::EarlierFleet{});
    ChosenBaseline chosen{.seen_before_s = earlier.seconds};
    if (known.stated != ledger::Baseline{}) {
        chosen.source = BaselineSource::stated;
        for (const Role role : all_roles)
            chosen.rules[role] = series.has(role) ? known.stated[role] : std::nullopt;
        return chosen;
    }
    if (covers(earlier.baseline, series)) {
        chosen.source = BaselineSource::before;
        chosen.rules = earlier.baseline;
        return chosen;
    }
    if (const auto cause = why_not_earlier(earlier)) chosen.marks.insert(*cause);
    if (is_under_a_day(series.seconds())) return chosen;
    for (const Role role : all_roles) {
        if (const std::optional<double> count = tuned.served_replicas[role])
            chosen.rules[role] = ledger::RoleBaseline{backtest::FleetRule::fixed(*count)};
    }
    if (tuned.served_replicas != tuned.fixed_replicas) chosen.marks.insert(BaselineMark::sized_for_served);
    return chosen;
}

// An outage or an overload.
bool is_shortage(const Series::Point& point) {
    constexpr double failing_share = 0.5;  // of the requests
    return point.step.missed > failing_share || std::ranges::any_of(all_roles, [&point](Role role) {
               const backtest::RoleLoad& own = point.step.role[role];
               return own.ready < own.load ||
                      (!point.coarse && own.ready <= 0.0 && point.role[role].minimum > 0.0);
           });
}

struct Spending {
    double gpu_hours = 0.0;
    double cost = 0.0;
};

enum class Variant : std::uint8_t {
    fitted,
    other_signal,  // an HPA that follows the tokens follows the load, and the reverse
    not_fixed      // a fixed count was an HPA under a steady load
};

// Runs a baseline through the planner's time, and compares it with the real fleet.
class Comparer {
public:
    Comparer(const PeriodSeries& scaled, const backtest::Calibration& calibration,
             const ChosenBaseline& chosen)
        : scaled_{scaled},
          points_{scaled.series().points},
          calibration_{calibration},
          chosen_{chosen},
          runs_{run(Variant::fitted)} {
        // A shortage saves nothing, and excuses nothing.
        for (std::size_t i = 0; i < points_.size(); ++i) {
            const backtest::Step& step = points_[i].step;
            const Spending baseline = hourly(runs_, i);
            if (is_shortage(points_[i]) && baseline.gpu_hours > step.gpus) continue;
            counted_.push_back(i);
            seconds_ += step.seconds;
            real_.gpu_hours += step.gpus * step.seconds / ledger::hour_s;
            real_.cost += step.cost_per_hour * step.seconds / ledger::hour_s;
        }
    }

    [[nodiscard]] double attainment() const {
        return (1.0 - calibration_.incurable) * (1.0 - runs_.prefill.missed) * (1.0 - runs_.decode.missed);
    }

    // Adds the causes of a range to `marks`.
    [[nodiscard]] Saving amounts(std::set<BaselineMark>& marks) const {
        const Spending best = spent(runs_);
        Saving saving{.seconds = seconds_,
                      .gpu_hours = {real_.gpu_hours, best.gpu_hours, best.gpu_hours, best.gpu_hours}};
        Amounts cost{real_.cost, best.cost, best.cost, best.cost};
        for (const auto& [cause, runs] : other_variants()) {
            const Spending other = spent(runs);
            if (std::abs(other.gpu_hours - best.gpu_hours) <= range_share * best.gpu_hours) continue;
            marks.insert(cause);
            include(saving.gpu_hours, other.gpu_hours);
            include(cost, other.cost);
        }
        saving.cost = cost;
        return saving;
    }

private:
    static void include(Amounts& range, double value) {
        range.low = std::min(range.low, value);
        range.high = std::max(range.high, value);
    }

    [[nodiscard]] RoleRuns run(Variant variant) const {
        RoleRuns runs;
        for (const Role role : all_roles) {
            const std::optional<ledger::RoleBaseline>& own = chosen_.rules[role];
            if (!own) continue;
            backtest::FleetRule rule = own->rule;
            if (variant == Variant::not_fixed && rule.is_fixed() && rule.utilization > 0.0)
                rule.has_minimum = rule.has_maximum = false;
            const bool other_signal = variant == Variant::other_signal;
            runs[role] =
                backtest::run_rule(scaled_.course(role, calibration_.load_factor, own->load_per_token,
                                                  own->follows_tokens != other_signal),
                                   rule);
        }
        return runs;
    }

    // As if the fewest, or the most, replicas that the earlier HPA had were its limit.
    [[nodiscard]] RoleRuns limited(bool from_above) const {
        RoleRuns runs = runs_;
        for (const Role role : all_roles) {
            const backtest::FleetRule rule = chosen_.rules[role].value_or(ledger::RoleBaseline{}).rule;
            for (double& count : runs[role].replicas)
                count = from_above ? std::min(count, rule.most) : std::max(count, rule.fewest);
        }
        return runs;
    }

    // The other HPAs that would have run the same replicas before.
    [[nodiscard]] std::vector<std::pair<BaselineMark, RoleRuns>> other_variants() const {
        const bool may_be_hpa = std::ranges::any_of(all_roles, [this](Role role) {
            return chosen_.rules[role].value_or(ledger::RoleBaseline{}).rule.utilization > 0.0;
        });
        if (chosen_.source != BaselineSource::before || !may_be_hpa) return {};
        return {{BaselineMark::limits_unknown, limited(true)},
                {BaselineMark::limits_unknown, limited(false)},
                {BaselineMark::limits_unknown, run(Variant::not_fixed)},
                {BaselineMark::load_revised, run(Variant::other_signal)}};
    }

    [[nodiscard]] Spending hourly(const RoleRuns& runs, std::size_t point) const {
        Spending rate;
        for (const Role role : all_roles) {
            if (runs[role].replicas.empty()) continue;
            rate.gpu_hours += runs[role].replicas[point] * points_[point].role[role].replica_gpus;
            rate.cost += runs[role].replicas[point] * points_[point].role[role].replica_price;
        }
        return rate;
    }

    [[nodiscard]] Spending spent(const RoleRuns& runs) const {
        Spending sum;
        for (const std::size_t i : counted_) {
            const Spending rate = hourly(runs, i);
            sum.gpu_hours += rate.gpu_hours * points_[i].step.seconds / ledger::hour_s;
            sum.cost += rate.cost * points_[i].step.seconds / ledger::hour_s;
        }
        return sum;
    }

    const PeriodSeries& scaled_;
    const std::vector<Series::Point>& points_;
    backtest::Calibration calibration_;
    const ChosenBaseline& chosen_;
    RoleRuns runs_;
    std::vector<std::size_t> counted_;  // the points that both fleets pay for
    double seconds_ = 0.0;
    Spending real_;
};

}  // namespace

std::string_view to_string(BaselineSource source) {
    return enum_name(source, {"stated", "before", "smallest_fixed"});
}

std::string_view to_string(BaselineMark mark) {
    return enum_name(mark, {"seen_too_briefly", "no_rule_fits", "roles_changed", "limits_unknown",
                            "load_revised", "misses_setting", "sized_for_served", "shortage_left_out"});
}

void Amounts::add(const Amounts& other) {
    for (const auto member : {&Amounts::real, &Amounts::baseline, &Amounts::low, &Amounts::high})
        this->*member += other.*member;
}

void Saving::add(const Saving& other) {
    for (const auto member :
         {&Saving::seconds, &Saving::baseline_in_time, &Saving::best_hpa_in_time, &Saving::best_hpa_gpu_s})
        this->*member += other.*member;
    gpu_hours.add(other.gpu_hours);
    if (other.cost) (cost ? *cost : cost.emplace()).add(*other.cost);
    scaled.add(other.scaled);
    reliable = reliable && other.reliable;
}

Judged judge_saving(const PeriodSeries& scaled, const backtest::Baselines& tuned,
                    const ledger::KnownBaselines& known) {
    constexpr double noticed_share = 0.01;  // of the time
    constexpr double rounding = 5e-4;       // of an attainment, as it is shown
    const Series& series = scaled.series();
    ChosenBaseline chosen = choose_baseline(series, tuned, known);
    if (is_under_a_day(series.seconds())) return {chosen};
    const Comparer comparer{scaled, tuned.calibration, chosen};
    Saving saving = comparer.amounts(chosen.marks);
    saving.scaled = scaled.totals();
    if (saving.scaled.priced_s <= 0.0) saving.cost.reset();
    saving.baseline_in_time = comparer.attainment() * saving.scaled.requests;
    saving.best_hpa_in_time = tuned.hpa.attainment * saving.scaled.requests;
    saving.best_hpa_gpu_s = std::max(0.0, saving.scaled.gpu_s + tuned.hpa.more_gpu_s);
    if (comparer.attainment() < series.attainment - rounding)
        chosen.marks.insert(BaselineMark::misses_setting);
    if (saving.seconds < (1.0 - noticed_share) * series.seconds())
        chosen.marks.insert(BaselineMark::shortage_left_out);
    return {chosen, saving};
}

}  // namespace dynaplan::estimate
