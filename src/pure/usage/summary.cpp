#include "usage/summary.hpp"

#include <algorithm>
#include <cmath>

#include "core/text.hpp"
#include "usage/coarse_hour.hpp"

namespace dynaplan::usage {

namespace {

using backtest::Control;
using backtest::Series;

constexpr double day_s = 86'400.0;
constexpr auto blocks_per_hour = static_cast<std::int64_t>(hour_s / backtest::block_s);
constexpr double marked_share = 0.01;  // of the time with data; a shorter pause changes no figure

Series series_of(const Hours& hours, const backtest::History& history, Control control) {
    constexpr double fine_days = 2.0;  // a longer period has enough peaks in steps of a minute
    const std::size_t merging =
        static_cast<double>(history.size()) * backtest::block_s > fine_days * day_s ? 4 : 1;
    constexpr std::size_t many_hours = 1000;  // their peaks differ more than the minutes of one hour do
    const std::size_t coarse_points = hours.size() > many_hours ? 2 : 12;
    const backtest::Terms last = history.empty() ? backtest::Terms{} : history.rbegin()->second.terms;
    Series series{.points = {}, .attainment = last.attainment, .startup_s = last.startup_s};
    for (const auto& [index, hour] : hours) {
        auto block = history.lower_bound(index * blocks_per_hour);
        const auto end = history.lower_bound((index + 1) * blocks_per_hour);
        if (block == end && control == Control::planner) add_coarse_points(hour, last, coarse_points, series);
        for (; block != end; ++block) series.add(block->second, control, merging);
    }
    return series;
}

Comparison comparison_of(const backtest::Alternative& other, const Totals& totals) {
    return {.gpu_hours = std::max(0.0, totals.gpu_s + other.more_gpu_s) / hour_s,
            .saved_gpu_hours = other.saved_gpu_s / hour_s,
            .cost = totals.priced_s > 0.0 ? std::optional{std::max(0.0, totals.cost + other.more_cost)}
                                          : std::nullopt,
            .saved_cost = other.saved_cost,
            .attainment = other.attainment,
            .requests = totals.requests};
}

Comparison as_it_was(const Totals& totals) {
    Comparison same = comparison_of({}, totals);
    same.requests = totals.judged_requests;
    if (same.requests > 0.0) same.attainment = totals.requests_in_time / totals.judged_requests;
    return same;
}

std::optional<Comparison> sum_of(const Summary& a, const Summary& b,
                                 std::optional<Comparison> Summary::*which) {
    if (!(a.*which) && !(b.*which)) return std::nullopt;
    Comparison sum = (a.*which).value_or(as_it_was(a.totals));
    const Comparison other = (b.*which).value_or(as_it_was(b.totals));
    sum.gpu_hours += other.gpu_hours;
    sum.saved_gpu_hours += other.saved_gpu_hours;
    if (other.cost) sum.cost = sum.cost.value_or(0.0) + *other.cost;
    sum.saved_cost += other.saved_cost;
    sum.requests += other.requests;
    sum.attainment =
        std::lerp(sum.attainment, other.attainment, sum.requests > 0.0 ? other.requests / sum.requests : 1.0);
    return sum;
}

// The first and the last minutes of a day can be missing.
bool is_too_short(double seconds) { return seconds < (1.0 - marked_share) * day_s; }

void mark_saving(Summary& summary, const Series& compared) {
    constexpr double rounding = 2e-5;     // of a stored share
    constexpr double coarse_share = 0.1;  // of the time; the terms of such hours are a guess
    const Totals& totals = summary.totals;
    if (totals.requests_in_time < (compared.attainment - rounding) * totals.judged_requests ||
        compared.missed() > compared.error_budget() + rounding)
        summary.marks.insert(Mark::below_setting);
    if (totals.judged_requests < totals.requests / 2.0) summary.marks.insert(Mark::attainment_unknown);
    if (is_too_short(summary.compared_s)) summary.marks.insert(Mark::too_short);
    double coarse_s = 0.0;
    for (const Series::Point& point : compared.points) coarse_s += point.coarse ? point.step.seconds : 0.0;
    if (coarse_s > coarse_share * summary.compared_s) summary.marks.insert(Mark::coarse);
}

}  // namespace

std::string_view to_string(Mark mark) {
    return enum_name(mark, {"below_setting", "attainment_unknown", "too_short", "coarse",
                            "advice_below_setting", "advice_too_short", "advisory", "paused"});
}

bool Summary::is_reliable() const { return marks.empty() || *marks.begin() > Mark::coarse; }

bool Summary::is_advice_reliable() const {
    return !marks.contains(Mark::advice_below_setting) && !marks.contains(Mark::advice_too_short);
}

void Summary::add(const Summary& other) {
    for (const auto which : {&Summary::fixed, &Summary::hpa, &Summary::advice})
        this->*which = sum_of(*this, other, which);
    totals.add(other.totals);
    priced_tokens += other.priced_tokens;
    compared_s += other.compared_s;
    advised_s += other.advised_s;
    marks.insert(other.marks.begin(), other.marks.end());
}

Summary summarize(const Hours& hours, const backtest::History& history) {
    Summary summary;
    for (const auto& [index, hour] : hours) {
        summary.totals.add(hour.totals);
        if (hour.totals.seconds > 0.0)
            summary.priced_tokens += hour.totals.tokens * hour.totals.priced_s / hour.totals.seconds;
    }
    const Series compared = series_of(hours, history, Control::planner);
    const Series advised = series_of(hours, history, Control::others);
    summary.compared_s = compared.seconds();
    summary.advised_s = advised.seconds();
    if (!history.empty()) summary.setting = compared.attainment;
    if (!compared.points.empty()) {
        const backtest::Baselines& found = summary.baselines.emplace(backtest::baselines_of(compared));
        summary.fixed = comparison_of(found.fixed, summary.totals);
        summary.hpa = comparison_of(found.hpa, summary.totals);
        mark_saving(summary, compared);
    }
    if (!advised.points.empty()) {
        const Comparison& advice =
            summary.advice.emplace(comparison_of(backtest::advice_of(advised), summary.totals));
        if (advice.attainment < advised.attainment) summary.marks.insert(Mark::advice_below_setting);
        if (is_too_short(summary.advised_s)) summary.marks.insert(Mark::advice_too_short);
    }
    const double noticed_s = marked_share * summary.totals.seconds;
    if (summary.advised_s > noticed_s) summary.marks.insert(Mark::advisory);
    if (series_of(hours, history, Control::operator_order).seconds() > noticed_s)
        summary.marks.insert(Mark::paused);
    return summary;
}

}  // namespace dynaplan::usage
