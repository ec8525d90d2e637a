// The checks of RequestValues that look for a wrong choice of columns.
#include <algorithm>
#include <cmath>
#include <functional>
#include <map>

#include "wire/base/cell_text.hpp"
#include "wire/trace/request_values.hpp"
#include "wire/trace/sample_spacing.hpp"

namespace dynaplan::wire {

namespace {

bool is_midnight(double at) { return std::fmod(at, 86'400.0) == 0.0; }

// Compares the time column with another column that holds dates or times of day.
struct RivalTimes {
    std::vector<double> times;
    std::vector<double> dates;  // of the same rows
    std::size_t times_of_day = 0;
    bool named_as_time = false;

    void add(double time, const RawCell& cell) {
        auto date = parse_any_cell_date(cell.text);
        // Any large number could pass for Unix time, so the name must agree.
        if (!date && named_as_time) date = cell.number ? cell.number : parse_cell_number(cell.text, '.');
        if (is_time_of_day(cell.text)) ++times_of_day;
        if (date.value_or(0.0) < 1e9) return;
        times.push_back(time);
        dates.push_back(date.value_or(0.0));
    }

    [[nodiscard]] bool orders_differently() const {
        int steps = 0;
        int opposed = 0;
        for (std::size_t i = 1; i < times.size(); ++i) {
            const double product = (times[i] - times[i - 1]) * (dates[i] - dates[i - 1]);
            steps += product != 0.0 ? 1 : 0;
            opposed += product < 0.0 ? 1 : 0;
        }
        return 4 * opposed > steps;
    }

    // The end times of the same requests would cover about the same period.
    [[nodiscard]] bool lasts_much_longer() const {
        const auto span = [](const auto& values) {
            return std::ranges::max(values) - std::ranges::min(values);
        };
        return span(dates) > 2.0 * span(times);
    }

    [[nodiscard]] bool has_varying_dates() const {
        return !std::ranges::all_of(dates, is_midnight) &&
               std::ranges::adjacent_find(dates, std::not_equal_to{}) != dates.end();
    }
};

std::string unused_numeric_columns(const RequestValues::Sample& sample) {
    constexpr std::size_t shown = 10;
    std::vector<std::string> names;
    for (const RawRow& row : sample) {
        for (const auto& [name, cell] : row.unused) {
            const bool numeric =
                cell.number || parse_cell_number(cell.text, '.') || parse_cell_number(cell.text, ',');
            if (numeric && names.size() < shown && std::ranges::count(names, name) == 0)
                names.push_back(name);
        }
    }
    return names.empty() ? "" : list_names(names);
}

}  // namespace

// A column named "time" may be a latency, and one named "date" may lack the time that another column has.
RequestValues::Inferred RequestValues::check_time_column(const Sample& sample) {
    if (layout_.columns[time_column].chosen) return {};
    std::map<std::string, RivalTimes> rivals;
    bool only_days = info_.clock == TraceClock::dates && !layout_.has_count();
    if (info_.clock != TraceClock::relative && !only_days) return {};
    RivalTimes& named = rivals[layout_.columns[date_column].name];
    named.named_as_time = true;
    for (const RawRow& row : sample) {
        const auto at = seconds(row);
        if (!at) continue;
        only_days = only_days && is_midnight(*at);
        named.add(*at, row.cells[date_column]);
        for (const auto& [name, cell] : row.unused) rivals[name].add(*at, cell);
    }
    const std::string set = "; set " + options_.name("columns") + " ";
    const std::string& own = layout_.columns[time_column].name;
    for (const auto& [name, rival] : rivals) {
        std::string what;
        bool certain = !layout_.published;
        if (info_.clock == TraceClock::relative && rival.orders_differently()) {
            what = "may not be an arrival time: " + quote_cell(name) + " orders the rows differently" + set;
            certain = certain && (rival.named_as_time || rival.lasts_much_longer());
        } else if (only_days && (rival.times_of_day > 0 || rival.has_varying_dates())) {
            what = "has no time of day, but " + quote_cell(name) + " has" + set;
            if (rival.times_of_day > 0) what += "date=" + own + ",";
        } else {
            continue;
        }
        what.append("time=").append(name).append(", or time=").append(own).append(" to keep it");
        auto doubt = problem(sample.front(), time_column, what);
        if (certain) return doubt;
        info_.warnings.push_back(doubt.value().message);
        break;
    }
    return {};
}

// A cumulative counter falls only at a restart.
void RequestValues::check_counters(const Sample& sample) {
    const auto accumulates = [&](TraceColumn c, int rises_min) {
        int rises = 0;
        int falls = 0;
        for (std::size_t i = 1; i < sample.size(); ++i) {
            const double change = number(sample[i], c).value_or(0.0) - number(sample[i - 1], c).value_or(0.0);
            const double elapsed = seconds(sample[i]).value_or(0.0) - seconds(sample[i - 1]).value_or(0.0);
            const double growth = elapsed < 0.0 ? -change : change;
            rises += growth > 0.0 ? 1 : 0;
            falls += growth < 0.0 ? 1 : 0;
        }
        return layout_.columns[c].per_seconds == 0.0 && rises >= rises_min * (1 + 2 * falls);
    };
    const ColumnChoice& count = layout_.columns[count_column];
    const ColumnChoice& isl = layout_.columns[isl_column];
    // A load ramp rises too, so a count needs more evidence unless it is named like a Prometheus counter.
    const bool counter_name = fold_name(count.name).find("total") != std::string::npos;
    const bool counts = layout_.has_count() && accumulates(count_column, counter_name ? 10 : 30);
    if (counts || ((isl.derived || layout_.possible_totals) && accumulates(isl_column, 10) &&
                   accumulates(osl_column, 10)))
        info_.warnings.push_back(
            quote_cell(counts ? count.name : isl.name) +
            " keeps growing like a cumulative counter; if it is one, export its increase per row instead");
}

// Real requests arrive at irregular times. Rows on a grid are more likely to be periods.
void RequestValues::check_single_requests(const Sample& sample, const SampleSpacing& times) {
    if (!layout_.count_unknown) return;
    const bool minutes = times.whole_minutes && times.distinct >= 3;
    if (!minutes && !(times.regular && times.gap >= 1.0)) return;
    const std::string unused = unused_numeric_columns(sample);
    // A busy log fills every tick of its clock.
    const bool shared = 10 * times.distinct < 9 * times.count;
    if (shared && (unused.empty() || times.gap < 10.0)) return;
    info_.warnings.push_back(std::string{"assuming one request per row, but the times are "} +
                             (times.regular ? "evenly spaced" : "whole minutes") +
                             "; if a row covers several requests, set " + options_.name("columns") +
                             " requests=NAME or rate=NAME" +
                             (unused.empty() ? "" : "; unused numeric columns: " + unused));
}

}  // namespace dynaplan::wire
