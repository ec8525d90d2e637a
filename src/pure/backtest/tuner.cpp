#include "backtest/tuner.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace dynaplan::backtest {

namespace {

constexpr double round_s = 29.0;                   // about 30 s, whatever the jitter of the intervals
constexpr double tuning_memory_s = 72.0 * 3600.0;  // outlasts a weekend
constexpr double prior_s = 1800.0;                 // the usual tuning counts as much as this time of evidence

// What a candidate is charged for differing from the usual tuning, as a share of the load.
double unusual_share(const Candidate& c, const Conditions& conditions) {
    // A trend, a period that has been found, and last week count until they have clearly failed. Last week
    // is preferred to yesterday, because it knows about weekends.
    constexpr std::array<double, forecast_kinds> by_forecast{2.0, 0.5, 0.0, 1.0, 0.02};
    constexpr double per_window = 0.3;
    constexpr double per_missing_margin = 4.0;
    constexpr double per_extra_margin = 5.0;
    const double extra = candidate_margins.at(c.margin) - conditions.usual_margin;
    return by_forecast.at(c.forecast) +
           per_window * std::abs(static_cast<double>(c.window) - static_cast<double>(usual_window)) +
           std::max(per_extra_margin * extra, -per_missing_margin * extra);
}

template <class Visit>
void for_each_rule(const Visit& visit) {
    for (std::size_t forecast = 0; forecast < forecast_kinds; ++forecast) {
        for (std::size_t window = 0; window < candidate_windows.size(); ++window) {
            for (std::size_t margin = 0; margin < candidate_margins.size(); ++margin)
                visit(Candidate{forecast, window, margin, 0});
        }
    }
}

bool has_wide_margin(const Candidate& c, const Conditions& conditions) {
    return c.margin > ample.margin && candidate_margins.at(c.margin - 1) > conditions.usual_margin;
}

double mean_load(const Totals& totals) {
    return std::max(totals.seconds > 0.0 ? totals.work / totals.seconds : 0.0, forecast::negligible_load);
}

double rounded(double value, double parts) { return std::round(value * parts) / parts; }

}  // namespace

Tuning usual_tuning(double usual_margin, double startup_s) {
    return {.margin = usual_margin, .window = Seconds{window_s_of(usual_window, startup_s)}};
}

void Tuner::add(const Interval& interval, const Conditions& conditions) {
    if (!(interval.seconds > 0.0)) return;
    if (must_relearn_) relearn(conditions);
    record_.add(interval.end, interval.seconds, interval.load);
    if (interval.outcomes) relief_.add(*interval.outcomes, interval.seconds, conditions.error_budget);
    const bool withdrawn = tuning_ && tuning_->headroom_relief && relief_.share() <= 0.0;
    if (withdrawn) tuning_->headroom_relief.reset();
    if (run_when_due(interval, conditions)) choose_tuning(conditions);
}

bool Tuner::run_when_due(const Interval& interval, const Conditions& conditions) {
    const double gap_s = std::max(0.0, interval.end - interval.seconds - last_end_.value_or(interval.end));
    if (gap_s > longest_gap_s || !last_end_) open_ = {.fresh = true, .aged_s = open_.aged_s};
    last_end_ = interval.end;
    open_.aged_s += gap_s + interval.seconds;
    open_.seconds += interval.seconds;
    open_.work += interval.load * interval.seconds;
    open_.ready += interval.ready * interval.seconds;
    open_.judged_s += interval.missed ? interval.seconds : 0.0;
    open_.missed += interval.missed.value_or(0.0) * interval.seconds;
    for (std::size_t i = 0; i < forecast_kinds; ++i)
        open_.highest.loads.at(i) = std::max(open_.highest.loads.at(i), interval.forecasts.loads.at(i));
    follow_cost(interval);
    if (open_.seconds < round_s) return false;
    run(std::exchange(open_, {}), conditions);
    return true;
}

void Tuner::choose_tuning(const Conditions& conditions) {
    const Evidence evidence = candidates_.evidence(all_);
    choose(evidence, conditions);
    tuning_ = describe(evidence, conditions);
    describe_reserve(*tuning_, conditions);
    describe_corrections(*tuning_, conditions);
}

// The forecasts have followed the load already. The minimums and the sums are still of the earlier cost.
void Tuner::follow_cost(const Interval& interval) {
    const double factor =
        cost_.add(interval.requests, interval.served * interval.seconds, interval.seconds, mean_load(all_));
    if (factor == 1.0) return;
    candidates_.shift_minimums(factor);
    record_.scale_before(UsualCost::sample_s * UsualCost::lasting_samples, factor);
    chosen_.minimum = 0;
    highest_ *= factor;
    rescaled_ *= factor;
}

void Tuner::run(const Open& open, const Conditions& conditions) {
    const double kept = std::exp(-open.aged_s / tuning_memory_s);
    const double rescaled = std::exchange(rescaled_, 1.0);
    const double load = open.work / open.seconds;
    now_ += open.aged_s;
    if (open.fresh) fresh_at_ = now_;
    // The measured load needs time to settle, and until then the shadow fleets could not have ordered for it.
    const bool begins = now_ - fresh_at_ <= forecast::level_window_s + conditions.startup_s;
    // A time that says nothing about misses counts as on budget.
    const double real_missed =
        load * (open.missed + conditions.error_budget * (open.seconds - open.judged_s));
    const Round round{.now = now_,
                      .seconds = open.seconds,
                      .kept = kept * rescaled,
                      .rescaled = rescaled,
                      .fresh = open.fresh,
                      .sets_aside = incidents_.sets_aside(),
                      .overloaded = open.work > open.ready,
                      .inherited = begins ? open.ready / open.seconds : 0.0,
                      .load = load,
                      .demand = demand_of(load, load_factor_, conditions.headroom),
                      .load_factor = load_factor_,
                      .forecasts = open.highest,
                      .totals = {open.seconds, open.work, real_missed}};
    highest_ = std::max(kept * highest_, open.highest[ForecastKind::level]);
    candidates_.fit_minimums(highest_, all_.seconds / rescaled);
    chosen_.minimum = std::min(chosen_.minimum, candidates_.minimums() - 1);
    all_.fade(kept, rescaled);
    all_.add(round.totals);
    candidates_.settle(round.seconds / all_.seconds);
    calibrate(open, round, conditions);

    const double missed_before = round.kept * candidates_.sums_of(ample).missed;
    candidates_.run(round, conditions);
    const double missed = std::max(0.0, candidates_.sums_of(ample).missed - missed_before);
    incidents_.add(missed, round, mean_load(all_), conditions.startup_s, candidates_);
}

// One slow factor on the load makes the shadow of the real fleet miss as often as the real fleet does.
void Tuner::calibrate(const Open& open, const Round& round, const Conditions& conditions) {
    constexpr double change_per_budget_s = 0.01 / 3600.0;
    constexpr double most_budgets = 10.0;    // a larger surprise is an incident, and counts as this much
    constexpr double most_weight = 2.0;      // of a high load
    constexpr double longest_wait_s = 10.0;  // behind a longer queue, all requests miss on any factor
    constexpr double least_factor = 0.75;
    constexpr double most_factor = 1.4;
    if (round.fresh) real_ = {};
    const double ready = open.ready / open.seconds;
    const double expected = real_.serve(round.demand, ready, round.seconds);
    if (open.judged_s <= 0.0 || real_.waiting >= longest_wait_s * ready) return;
    const double surprise = std::clamp((open.missed / open.judged_s - expected) / conditions.error_budget,
                                       -most_budgets, most_budgets);
    const double weight = std::min(most_weight, round.load / mean_load(all_));
    load_factor_ =
        std::clamp(load_factor_ * std::exp(change_per_budget_s * surprise * weight * open.judged_s),
                   least_factor, most_factor);
}

// The misses that a candidate may have had, in replica-seconds of the load.
double Tuner::allowed_misses(const Evidence& evidence, const Conditions& conditions) const {
    constexpr double planned_share =
        0.8;  // of the budget; the best of the past does a little worse in the future
    // The real fleet does better than its candidates where it reacts to a breach, and worse where they fit
    // the past by luck. What it leaves of the budget, or overspends, is passed on as the evidence grows.
    constexpr double most_taken = 0.5;
    constexpr double passed_factor = 1.5;
    constexpr double half_evidence_s = 12.0 * 3600.0;
    const double seconds = evidence.totals.seconds;
    const double excused = incidents_.excused(mean_load(all_), all_.seconds);
    const double planned = planned_share * conditions.error_budget * mean_load(evidence.totals);
    const double unspent = 1.0 - std::max(0.0, evidence.totals.real_missed - excused) / (planned * seconds);
    const double passed =
        std::clamp(passed_factor * unspent * seconds / (seconds + half_evidence_s), -most_taken, 1.0);
    return (1.0 + passed) * planned * (seconds + prior_s);
}

// The score is in replica-seconds: those that were paid for, and a price on misses. The price is finite, so a
// hopeless load does not buy the whole budget.
void Tuner::choose(Evidence evidence, const Conditions& conditions) {
    constexpr double start_cost = 0.5;     // start-up times, on top of the start itself
    constexpr double minimum_share = 0.1;  // of a minimum is charged for the time of the prior
    constexpr double change_s = 30.0;      // of the mean load; a smaller advantage changes nothing
    // Misses within the budget cost a small share of the price, which decides between candidates of equal
    // cost. So do those without the minimum, because the margin must serve when the load outgrows that.
    constexpr double small_share = 0.015;
    constexpr double first_bare_share = 0.3;
    // The budget is for surprises. It is no reason to miss a peak that comes on time.
    constexpr double foreseen_share = 0.2;
    const double bare_share = small_share + first_bare_share * prior_s / (prior_s + evidence.totals.seconds);

    const double price = 1.0 / conditions.error_budget;
    const double prior = prior_s * mean_load(evidence.totals);
    const double allowed = allowed_misses(evidence, conditions);
    const double advantage = tuning_ ? change_s * mean_load(evidence.totals) : 0.0;
    // The starts are not known by load, so they are taken to go with the work.
    const double start_s =
        start_cost * conditions.startup_s * (evidence.ceiling ? evidence.totals.work / all_.work : 1.0);
    evidence.aside_share = incidents_.counted_share(mean_load(all_), all_.seconds);
    const Candidate last = chosen_;
    constexpr double never = std::numeric_limits<double>::infinity();
    double least = never;
    std::vector<double> minimum_costs(candidates_.minimums());
    for (std::size_t i = 0; i < minimum_costs.size(); ++i)
        minimum_costs[i] =
            candidates_.is_called_for(i, now_) ? minimum_share * prior_s * candidates_.minimum_of(i) : never;
    // A wide margin is for incidents too, so it ends with the last minimum.
    const bool incidents_go_on = std::ranges::count(minimum_costs, never) + 1 < std::ssize(minimum_costs);
    for_each_rule([&](Candidate c) {
        if (!incidents_go_on && has_wide_margin(c, conditions)) return;
        const Candidates::Sums bare = candidates_.sums_of(c, evidence);
        const auto missed_with = [&](ForecastKind kind) {
            return candidates_
                .sums_of({static_cast<std::size_t>(kind), c.window, c.margin, 0}, {evidence.aside_share})
                .missed;
        };
        // What a period or the calendar has seen coming, also at loads that have stayed away for a holiday.
        const double foreseen =
            c.forecast == static_cast<std::size_t>(ForecastKind::level)
                ? std::max({0.0, missed_with(ForecastKind::level) - missed_with(ForecastKind::period),
                            missed_with(ForecastKind::trend) - missed_with(ForecastKind::yesterday)})
                : 0.0;
        const double common = prior * unusual_share(c, conditions) + start_s * bare.starts +
                              price * (bare_share * bare.missed + foreseen_share * foreseen);
        for (; c.minimum < minimum_costs.size(); ++c.minimum) {
            const Candidates::Sums sums = candidates_.sums_of(c, evidence);
            const double score = common + sums.paid + minimum_costs[c.minimum] -
                                 (c == last ? advantage : 0.0) +
                                 price * (small_share * sums.missed + std::max(0.0, sums.missed - allowed));
            if (score >= least) continue;
            least = score;
            chosen_ = c;
        }
    });
}

Tuning Tuner::describe(const Evidence& evidence, const Conditions& conditions) const {
    const Candidates::Sums sums = candidates_.sums_of(chosen_, evidence);
    const double seconds = evidence.totals.seconds;
    const double work = evidence.totals.work;
    const double allowed = conditions.error_budget * work;
    const double minimum = candidates_.minimum_of(chosen_.minimum);
    Tuning tuning{
        .forecast = static_cast<ForecastKind>(chosen_.forecast),
        .margin = rounded(Candidates::margin_of(chosen_.margin, load_factor_, conditions), 1000.0),
        .window = Seconds{conditions.fixed_window_s.value_or(
            std::round(window_s_of(chosen_.window, conditions.startup_s)))},
        .minimum = Replicas{std::llround(std::min(minimum, conditions.maximum))},
        .tested = Seconds{std::round(seconds)},
        .attainment = work > 0.0 ? rounded(std::clamp(1.0 - sums.missed / work, 0.0, 1.0), 10'000.0) : 1.0,
        .replicas = rounded(sums.paid / seconds, 100.0),
        .reaches_setting = sums.missed <= allowed};
    if (tuning.reaches_setting) return tuning;
    for_each_rule([&](Candidate c) {
        for (; c.minimum < candidates_.minimums(); ++c.minimum) {
            const Candidates::Sums other = candidates_.sums_of(c, evidence);
            if (other.missed > allowed) continue;
            const double replicas = rounded(other.paid / seconds, 100.0);
            tuning.replicas_to_reach = std::min(tuning.replicas_to_reach.value_or(replicas), replicas);
            return;
        }
    });
    return tuning;
}

// A wide margin ends with the last minimum.
void Tuner::describe_reserve(Tuning& tuning, const Conditions& conditions) const {
    const bool by_margin =
        chosen_.minimum == 0 && has_wide_margin(chosen_, conditions) && !conditions.fixed_margin;
    const auto in_minutes = [](double seconds) { return Seconds{60.0 * std::ceil(seconds / 60.0)}; };
    for (std::size_t minimum = 1; minimum < candidates_.minimums(); ++minimum) {
        if (!(by_margin || minimum == chosen_.minimum) || !candidates_.is_called_for(minimum, now_)) continue;
        const Candidates::Reserve reserve = candidates_.reserve_of(minimum, now_);
        if (in_minutes(reserve.lasts_s) <= tuning.reserve_lasts) continue;
        tuning.since_burst = in_minutes(reserve.since_needed_s);
        tuning.reserve_lasts = in_minutes(reserve.lasts_s);
    }
}

void Tuner::describe_corrections(Tuning& tuning, const Conditions& conditions) const {
    const auto unless = [](double usual, double value) {
        return rounded(value, 100.0) == usual ? std::nullopt : std::optional{rounded(value, 100.0)};
    };
    tuning.load_factor = conditions.fixed_margin ? std::nullopt : unless(1.0, load_factor_);
    tuning.headroom_relief = conditions.utilization ? std::nullopt : unless(0.0, relief_.share());
}

void Tuner::scale(double factor) {
    if (factor == 1.0) return;
    candidates_.scale(factor);
    cost_.scale(factor);
    record_.scale(factor);
    open_.work *= factor;
    for (double& load : open_.highest.loads) load *= factor;
    highest_ *= factor;
    rescaled_ *= factor;
}

bool Tuner::is_sound() const {
    return chosen_.forecast < forecast_kinds && chosen_.window < candidate_windows.size() &&
           chosen_.margin < candidate_margins.size() && chosen_.minimum < candidates_.minimums() &&
           rescaled_ > 0.0 && load_factor_ > 0.0 && all_.seconds >= 0.0 &&
           (!tuning_ || tuning_->forecast <= ForecastKind::last_week);
}

}  // namespace dynaplan::backtest
