#include "estimate/period_series.hpp"

#include <algorithm>

#include "estimate/coarse_hour.hpp"

namespace dynaplan::estimate {

namespace {

constexpr double day_s = 86'400.0;
constexpr auto blocks_per_hour = static_cast<std::int64_t>(ledger::hour_s / backtest::block_s);

// The time of these hours in which this party sized the fleet, as far as the history has it.
double seconds_under(backtest::Control control, const ledger::Hours& hours,
                     const backtest::History& history) {
    double seconds = 0.0;
    for (const auto& [index, block] : history) {
        if (!hours.contains(index / blocks_per_hour)) continue;
        for (const backtest::Step& step : block.steps)
            seconds += step.control == control ? step.seconds : 0.0;
    }
    return seconds;
}

}  // namespace

bool is_under_a_day(double seconds) {
    constexpr double least_share = 0.99;
    return seconds < least_share * day_s;
}

PeriodSeries::PeriodSeries(const ledger::Hours& hours, const backtest::History& history,
                           backtest::Control control, Detail detail) {
    constexpr double fine_days = 2.0;
    const std::size_t merging =
        detail == Detail::by_length && seconds_under(control, hours, history) > fine_days * day_s ? 4 : 1;
    constexpr std::size_t many_hours = 1000;  // their peaks differ more than the minutes of one hour do
    const std::size_t coarse_points = hours.size() > many_hours ? 2 : 12;
    const backtest::Terms last = history.empty() ? backtest::Terms{} : history.rbegin()->second.terms;
    series_.attainment = last.attainment;
    series_.startup_s = last.startup_s;
    for (const auto& [index, hour] : hours) {
        const std::size_t begin = series_.points.size();
        auto block = history.lower_bound(index * blocks_per_hour);
        const auto end = history.lower_bound((index + 1) * blocks_per_hour);
        if (block == end && control == backtest::Control::planner)
            add_coarse_points(hour, last, coarse_points, series_);
        for (; block != end; ++block) series_.add(block->second, control, merging);
        if (series_.points.size() > begin) close_hour(begin, hour.totals);
    }
}

void PeriodSeries::close_hour(std::size_t begin, const ledger::Totals& whole) {
    HourSpan span{.begin = begin, .end = series_.points.size()};
    double seconds = 0.0;
    for (std::size_t i = span.begin; i < span.end; ++i) {
        const backtest::Step& step = series_.points[i].step;
        seconds += step.seconds;
        for (const Role role : all_roles) span.work[role] += step.role[role].load * step.seconds;
    }
    const double share = seconds < whole.seconds ? seconds / whole.seconds : 1.0;
    for (const auto member : ledger::totals_members) span.totals.*member = share * whole.*member;
    spans_.push_back(span);
}

ledger::Totals PeriodSeries::totals() const {
    ledger::Totals sum;
    for (const HourSpan& span : spans_) sum.add(span.totals);
    return sum;
}

double PeriodSeries::load_per_token(Role role) const {
    double work = 0.0;
    double tokens = 0.0;
    for (const HourSpan& span : spans_) {
        if (span.totals.tokens < 1.0) continue;
        work += span.work[role];
        tokens += span.totals.tokens;
    }
    return tokens > 0.0 ? work / tokens : 0.0;
}

backtest::Course PeriodSeries::course(Role role, double load_factor, double load_per_token,
                                      bool follows_tokens) const {
    backtest::Course course{series_, role, load_factor};
    for (const HourSpan& span : spans_) {
        const double work = load_per_token * span.totals.tokens;
        const bool scaled = follows_tokens || series_.points[span.begin].coarse;
        if (!scaled || work <= 0.0 || span.work[role] <= 0.0) continue;
        constexpr double largest_factor = 20.0;  // more comes only from an hour with hardly any load
        const double factor = std::min(work / span.work[role], largest_factor);
        for (std::size_t i = span.begin; i < span.end; ++i) course.moments[i].seen *= factor;
    }
    return course;
}

}  // namespace dynaplan::estimate
