#include "estimate/summary.hpp"

#include <algorithm>
#include <cmath>

#include "core/text.hpp"
#include "estimate/observed_startup.hpp"

namespace dynaplan::estimate {

namespace {

using backtest::Control;
using backtest::Series;

constexpr double marked_share = 0.01;  // of the time with data; a shorter pause changes no figure

Comparison comparison_of(const backtest::Alternative& other, const ledger::Totals& totals) {
    return {.gpu_hours = std::max(0.0, totals.gpu_s + other.more_gpu_s) / ledger::hour_s,
            .saved_gpu_hours = other.saved_gpu_s / ledger::hour_s,
            .cost = totals.priced_s > 0.0 ? std::optional{std::max(0.0, totals.cost + other.more_cost)}
                                          : std::nullopt,
            .saved_cost = other.saved_cost,
            .attainment = other.attainment,
            .requests = totals.requests};
}

Comparison as_it_was(const ledger::Totals& totals) {
    Comparison same = comparison_of({}, totals);
    same.requests = totals.judged_requests;
    if (same.requests > 0.0) same.attainment = totals.requests_in_time / totals.judged_requests;
    return same;
}

Comparison sum_of(Comparison sum, const Comparison& other) {
    sum.gpu_hours += other.gpu_hours;
    sum.saved_gpu_hours += other.saved_gpu_hours;
    if (other.cost) sum.cost = sum.cost.value_or(0.0) + *other.cost;
    sum.saved_cost += other.saved_cost;
    sum.requests += other.requests;
    sum.attainment =
        std::lerp(sum.attainment, other.attainment, sum.requests > 0.0 ? other.requests / sum.requests : 1.0);
    return sum;
}

std::optional<Comparison> sum_of(const Summary& a, const Summary& b,
                                 std::optional<Comparison> Summary::*which) {
    if (!(a.*which) && !(b.*which)) return std::nullopt;
    return sum_of((a.*which).value_or(as_it_was(a.totals)), (b.*which).value_or(as_it_was(b.totals)));
}

// Where the planner scaled, the backtest gives only the difference from its own run with the real settings.
// So its error cancels.
std::vector<Comparison> comparisons_if(const std::vector<WhatIf>& what_ifs, const Series& compared,
                                       const Series& advised, const ledger::Totals& totals) {
    const double seconds = compared.seconds() + advised.seconds();
    if (seconds <= 0.0) return std::vector<Comparison>(what_ifs.size(), as_it_was(totals));
    std::vector<backtest::Alternative> sums(what_ifs.size());
    for (const Series* real : {&compared, &advised}) {
        if (real->points.empty()) continue;
        const backtest::Calibration calibration = backtest::calibrate(*real);
        const backtest::Alternative base =
            real == &compared ? backtest::advise(*real, calibration).sums : backtest::Alternative{};
        Series changed = *real;
        for (std::size_t i = 0; i < what_ifs.size(); ++i) {
            changed.attainment = what_ifs[i].slo_attainment.value_or(100.0 * real->attainment) / 100.0;
            changed.startup_s = what_ifs[i].startup_s.value_or(real->startup_s);
            const backtest::Alternative other = backtest::advise(changed, calibration).sums;
            sums[i].more_gpu_s += other.more_gpu_s - base.more_gpu_s;
            sums[i].more_cost += other.more_cost - base.more_cost;
            sums[i].attainment += other.attainment * real->seconds() / seconds;
        }
    }
    std::vector<Comparison> all(sums.size());
    std::ranges::transform(sums, all.begin(), [&totals](const backtest::Alternative& sum) {
        return comparison_of(sum, totals);
    });
    return all;
}

void mark_saving(Summary& summary, const Series& compared) {
    constexpr double rounding = 2e-5;     // of a stored share
    constexpr double coarse_share = 0.1;  // of the time; the terms of such hours are a guess
    const ledger::Totals& totals = summary.totals;
    if (totals.requests_in_time < (compared.attainment - rounding) * totals.judged_requests ||
        compared.missed() > compared.error_budget() + rounding)
        summary.marks.insert(Mark::below_setting);
    if (totals.judged_requests < totals.requests / 2.0) summary.marks.insert(Mark::attainment_unknown);
    if (is_under_a_day(summary.compared_s)) summary.marks.insert(Mark::too_short);
    double coarse_s = 0.0;
    for (const Series::Point& point : compared.points) coarse_s += point.coarse ? point.step.seconds : 0.0;
    if (coarse_s > coarse_share * summary.compared_s) summary.marks.insert(Mark::coarse);
}

}  // namespace

std::string_view to_string(Mark mark) {
    return enum_name(mark, {"below_setting", "attainment_unknown", "too_short", "coarse",
                            "advice_below_setting", "advice_too_short", "advisory", "paused", "backlog"});
}

bool Summary::is_reliable() const { return marks.empty() || *marks.begin() > Mark::coarse; }

bool Summary::is_advice_reliable() const {
    return !marks.contains(Mark::advice_below_setting) && !marks.contains(Mark::advice_too_short);
}

void Summary::add(const Summary& other) {
    for (const auto which : {&Summary::fixed, &Summary::hpa, &Summary::advice})
        this->*which = sum_of(*this, other, which);
    what_ifs.resize(other.what_ifs.size());
    for (std::size_t i = 0; i < what_ifs.size(); ++i) what_ifs[i] = sum_of(what_ifs[i], other.what_ifs[i]);
    if (other.saving) (saving ? *saving : saving.emplace()).add(*other.saving);
    totals.add(other.totals);
    priced_tokens += other.priced_tokens;
    compared_s += other.compared_s;
    advised_s += other.advised_s;
    marks.insert(other.marks.begin(), other.marks.end());
}

Summary summarize(const ledger::Hours& hours, const backtest::History& history,
                  const std::vector<WhatIf>& what_ifs, const ledger::KnownBaselines& known) {
    Summary summary;
    for (const auto& [index, hour] : hours) {
        summary.totals.add(hour.totals);
        if (hour.totals.seconds > 0.0)
            summary.priced_tokens += hour.totals.tokens * hour.totals.priced_s / hour.totals.seconds;
    }
    const PeriodSeries scaled{hours, history, Control::planner};
    const Series& compared = scaled.series();
    Series advised = PeriodSeries{hours, history, Control::others, Detail::every_step}.series();
    summary.compared_s = compared.seconds();
    summary.advised_s = advised.seconds();
    if (!history.empty()) summary.setting = compared.attainment;
    if (!compared.points.empty()) {
        const backtest::Baselines& found = summary.baselines.emplace(backtest::baselines_of(compared));
        summary.fixed = comparison_of(found.fixed, summary.totals);
        summary.hpa = comparison_of(found.hpa, summary.totals);
        mark_saving(summary, compared);
        const Judged judged = judge_saving(scaled, found, known);
        summary.chosen = judged.chosen;
        summary.saving = judged.saving;
        if (summary.saving) summary.saving->reliable = summary.is_reliable();
    }
    if (!advised.points.empty()) {
        const std::optional<double> observed_s = observed_startup_s(advised);
        advised.startup_s = observed_s.value_or(advised.startup_s);
        summary.advised_startup = {advised.startup_s, observed_s.has_value()};
        Comparison& advice =
            summary.advice.emplace(comparison_of(backtest::advice_of(advised), summary.totals));
        if (summary.compared_s > 0.0)
            advice.attainment = std::lerp(advice.attainment, 1.0 - compared.missed(),
                                          summary.compared_s / (summary.compared_s + summary.advised_s));
        if (advice.attainment < advised.attainment) summary.marks.insert(Mark::advice_below_setting);
        if (is_under_a_day(summary.advised_s)) summary.marks.insert(Mark::advice_too_short);
    }
    if (!what_ifs.empty())
        summary.what_ifs = comparisons_if(
            what_ifs, PeriodSeries{hours, history, Control::planner, Detail::every_step}.series(), advised,
            summary.totals);
    const double noticed_s = marked_share * summary.totals.seconds;
    if (summary.advised_s > noticed_s) summary.marks.insert(Mark::advisory);
    if (PeriodSeries{hours, history, Control::operator_order}.series().seconds() > noticed_s)
        summary.marks.insert(Mark::paused);
    if (summary.totals.batch_tokens > 0.0 &&
        PeriodSeries{hours, history, Control::backlog}.series().seconds() > noticed_s)
        summary.marks.insert(Mark::backlog);
    return summary;
}

}  // namespace dynaplan::estimate
