#include "wire/trace/row_timing.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <optional>

#include "wire/base/cell_text.hpp"
#include "wire/base/date_time.hpp"

namespace dynaplan::wire {

namespace {

std::string seconds_text(double seconds) { return significant_digits(seconds, 9) + " s"; }

std::string trace_time_text(double at, TraceClock clock) {
    return clock == TraceClock::relative || at < 0.0 ? seconds_text(at) : utc_text(std::llround(at));
}

// Periods with one kind of problem, added in order of time.
class TimeRanges {
public:
    void add(double from, double to, bool continues_last = false) {
        if (!continues_last && ++count_ <= shown) first_.emplace_back(from, to);
        if (count_ <= shown) first_.back().second = to;
    }
    [[nodiscard]] bool empty() const { return count_ == 0; }
    [[nodiscard]] std::string text(TraceClock clock) const {
        std::string out;
        for (const auto& [from, to] : first_)
            out.append(out.empty() ? "" : ", ")
                .append(trace_time_text(from, clock) + " to " + trace_time_text(to, clock));
        return count_ > shown ? out + " and " + std::to_string(count_ - shown) + " more" : out;
    }

private:
    static constexpr std::size_t shown = 3;
    std::size_t count_ = 0;
    std::vector<std::pair<double, double>> first_;
};

bool differs_by(double share, double value, double reference) {
    return std::abs(value - reference) > share * reference;
}

std::uint64_t rows_in(TimeGrid::Points points) {
    std::uint64_t rows = 0;
    for (const TimeGrid::Point& point : points) rows += point.rows;
    return rows;
}

double median_gap(std::vector<double> gaps) {
    const auto middle = gaps.begin() + (std::ssize(gaps) - 1) / 2;
    std::ranges::nth_element(gaps, middle);
    return *middle;
}

// The start of the first run of equal gaps that are not the step.
std::optional<std::size_t> find_other_step(const std::vector<double>& gaps, double step) {
    constexpr std::size_t run_min = 8;
    for (std::size_t start = 0, i = 0; i < gaps.size(); ++i) {
        if (differs_by(0.05, gaps[i], gaps[start])) start = i;
        if (i + 1 - start >= run_min && differs_by(0.1, gaps[start], step)) return start;
    }
    return std::nullopt;
}

// Empty if one step fits the rows. Tables of counts often omit idle rows, so only short gaps count in them.
std::string describe_unevenness(TimeGrid& times, const std::vector<double>& gaps, double step,
                                const RequestTraceInfo& info) {
    const TimeGrid::Points points = times.points();
    if (const auto start = find_other_step(gaps, step))
        return "rows from " + trace_time_text(points[*start].at, info.clock) + " are " +
               seconds_text(gaps[*start]) + " apart instead of " + seconds_text(step);
    const auto shorter = std::ranges::count_if(gaps, [step](double gap) { return gap < 0.75 * step; });
    const auto longer = std::ranges::count_if(gaps, [step](double gap) { return gap > 1.25 * step; });
    if (shorter > std::max<std::ptrdiff_t>(2, std::ssize(gaps) / 100) ||
        (info.has_rates && longer > std::max<std::ptrdiff_t>(2, std::ssize(gaps) / 4)))
        return "the rows are unevenly spaced: " + std::to_string(shorter + longer) + " of " +
               std::to_string(gaps.size()) + " intervals differ from the median of " + seconds_text(step);
    return {};
}

// Compares the density of the rows that the grid only counted with that of the others.
bool later_rows_differ(TimeGrid& times) {
    const TimeGrid::Points points = times.points();
    const double per_row = (points.back().at - points.front().at) / static_cast<double>(rows_in(points));
    const double expected = per_row * static_cast<double>(times.later_rows());
    return times.later_rows() > 100 && differs_by(0.05, times.latest() - points.back().at, expected);
}

// The step of a grid of a minute or more on which all times lie; 0 if there is none.
double coarse_step(TimeGrid::Points points) {
    constexpr std::int64_t minute = 60;
    constexpr std::int64_t day = 86'400;
    const std::int64_t first = std::llround(points.front().at);
    std::int64_t step = 0;
    for (const TimeGrid::Point& point : points) {
        if (point.at != std::round(point.at)) return 0.0;
        step = std::gcd(step, std::llround(point.at) - first);
    }
    return std::gcd(step, first) < minute ? 0.0 : static_cast<double>(std::min(step, day));
}

}  // namespace

RowTiming find_row_duration(TimeGrid& times, const RequestTraceInfo& info, const RequestTraceOptions& options,
                            bool can_reread) {
    const TimeGrid::Points points = times.points();
    RowTiming out{info.row_seconds};
    if (options.row_seconds || points.size() < 2) return out;
    std::vector<double> gaps;
    for (std::size_t i = 1; i < points.size(); ++i) gaps.push_back(points[i].at - points[i - 1].at);
    const double step = median_gap(gaps);
    const bool misjudged = differs_by(0.01, info.row_seconds, step);
    if (misjudged && can_reread) out.seconds = step;

    const std::string option = options.name("row-seconds");
    // The duration multiplies a rate, but only spreads a count.
    const bool scales_load = info.has_rates && info.format != RequestFormat::servegen;
    if (const std::string uneven = describe_unevenness(times, gaps, step, info); !uneven.empty()) {
        out.refused = scales_load;
        out.doubt = uneven + "; set " + option + " to the duration of a row, or write one file per step";
        if (scales_load)
            out.doubt += "; if each row is one request, set " + options.name("columns") + " requests=";
    } else if (misjudged && !can_reread) {
        out.refused = scales_load;
        out.doubt = "the first rows are " + seconds_text(info.row_seconds) + " apart, but most are " +
                    seconds_text(step) + " apart; sort the rows by time, or set " + option + " " +
                    significant_digits(step);
    } else if (later_rows_differ(times)) {
        out.doubt = "rows after " + trace_time_text(points.back().at, info.clock) +
                    " have gaps or another step; assuming " + seconds_text(out.seconds) + " per row, set " +
                    option + " or write one file per step";
    }
    return out;
}

std::vector<std::string> check_coverage(TimeGrid::Points points, TraceClock clock) {
    std::vector<std::string> warnings;
    if (points.empty()) return warnings;
    const std::uint32_t rows_min = std::ranges::min(points, {}, &TimeGrid::Point::rows).rows;
    TimeRanges gaps;
    TimeRanges repeats;
    double missing = 0.0;
    std::optional<double> covered;  // the end of the rows so far; unknown after a row without a duration
    bool repeating = false;
    for (const TimeGrid::Point& point : points) {
        const double seconds = point.seconds;
        if (seconds == 0.0) {
            covered.reset();
            continue;
        }
        if (covered && point.at - *covered > 0.5 * seconds) {
            gaps.add(*covered, point.at);
            missing += point.at - *covered;
        }
        covered = std::max(covered.value_or(point.at), point.at + seconds);
        if (point.rows > rows_min) repeats.add(point.at, point.at + seconds, repeating);
        repeating = point.rows > rows_min;
    }
    if (!gaps.empty())
        warnings.push_back("assuming no traffic for " + significant_digits(missing / 60.0) +
                           " min without valid rows: " + gaps.text(clock));
    if (!repeats.empty())
        warnings.push_back(
            "some times have more rows than others, and their requests are added up: " + repeats.text(clock) +
            "; check for overlapping exports or a daylight saving change");
    return warnings;
}

RowTiming find_request_spread(TimeGrid::Points points, const RequestTraceInfo& info,
                              const RequestTraceOptions& options) {
    constexpr std::uint64_t rows_min = 20;
    if (options.row_seconds) return {*options.row_seconds};
    const std::uint64_t rows = rows_in(points);
    if (rows < rows_min || 10 * points.size() > 9 * rows) return {};
    const std::string advice = "export exact times, or set " + options.name("row-seconds");
    // Load generators write bursts on purpose.
    const bool logged =
        info.clock != TraceClock::relative && (!info.published || info.format == RequestFormat::azure);
    if (points.size() == 1)
        return {0.0,
                "all " + std::to_string(rows) + " requests have the same time, " +
                    trace_time_text(points.front().at, info.clock) + "; " + advice + " to spread them",
                logged && !info.published};
    const double step = coarse_step(points);
    if (step == 0.0) return {};
    const std::string shared = "requests share times that are multiples of " + seconds_text(step) + " apart";
    if (!logged) return {0.0, shared + ", so they arrive in bursts; " + advice + " to spread them"};
    return {step, shared + "; spreading them evenly over that period, which hides bursts; " + advice};
}

Seconds spread_offset(std::uint64_t index, Seconds spread) {
    constexpr double golden_ratio = 0.6180339887498949;
    return spread * std::fmod(static_cast<double>(index) * golden_ratio, 1.0);
}

}  // namespace dynaplan::wire
