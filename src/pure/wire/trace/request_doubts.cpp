// The checks of RequestValues that settle what a column holds, where its name leaves doubt.
#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>

#include "wire/base/cell_text.hpp"
#include "wire/trace/request_values.hpp"
#include "wire/trace/sample_spacing.hpp"

namespace dynaplan::wire {

namespace {

bool is_midnight(double at) { return std::fmod(at, 86'400.0) == 0.0; }

// A date or a Unix time in any unit, in seconds.
std::optional<double> absolute_time(const RawCell& cell) {
    const auto number = cell.number ? cell.number : parse_cell_number(cell.text, '.');
    if (!number) return parse_any_cell_date(cell.text);
    const TimeUnit* unit = SampleSpacing{{*number}}.unix_unit();
    return unit != nullptr ? std::optional{*number / unit->ticks} : std::nullopt;
}

// Rows that could not be split have no cells.
RawCell unused_cell(const RawRow& row, std::size_t position) {
    return position < row.unused.size() ? row.unused[position] : RawCell{};
}

// Whether an unused column is a better arrival time than the time column: it is up to `lead_max` seconds
// earlier. The start of a session or of a minute is earlier too, but many rows share it.
bool is_earlier_time(const RequestValues::Sample& sample, std::size_t position, double lead_max,
                     bool any_will_do) {
    std::set<double> times;
    std::set<double> others;
    std::size_t rows = 0;
    std::size_t earlier = 0;
    for (const RawRow& row : sample) {
        const auto time = absolute_time(row.cells[time_column]);
        const auto other = absolute_time(unused_cell(row, position));
        if (time) times.insert(*time);
        if (other) others.insert(*other);
        if (!time || !other) continue;
        ++rows;
        if (*other < *time && *time - *other <= lead_max) ++earlier;
    }
    if (times.empty()) return any_will_do && !others.empty();
    return 2 * earlier > rows && others.size() > 1 && 10 * others.size() >= 9 * times.size();
}

// How long before another time of the same row its arrival can be.
double lead_max_s(const RequestLayout& layout) { return layout.has_count() ? 86'400.0 : 3600.0; }

// Whether most rows have a date in an unused column, and these could be arrivals. The date of an export or of
// a model's version does not vary, and single requests have a time of day.
bool has_arrival_dates(const RequestValues::Sample& sample, std::size_t position,
                       const RequestLayout& layout) {
    std::vector<double> dates;
    for (const RawRow& row : sample) {
        if (const auto date = parse_any_cell_date(unused_cell(row, position).text)) dates.push_back(*date);
    }
    return 2 * dates.size() > sample.size() &&
           std::ranges::adjacent_find(dates, std::not_equal_to{}) != dates.end() &&
           (layout.has_count() || !std::ranges::all_of(dates, is_midnight));
}

// Whether in nearly all rows, one unused column is at most `lead_max` seconds before another, and not after
// it.
bool mostly_leads(const RequestValues::Sample& sample, std::size_t one, std::size_t other, double lead_max) {
    std::size_t rows = 0;
    std::size_t leads = 0;
    for (const RawRow& row : sample) {
        const auto first = absolute_time(unused_cell(row, one));
        const auto second = absolute_time(unused_cell(row, other));
        if (!first || !second) continue;
        ++rows;
        if (*first <= *second && *second - *first <= lead_max) ++leads;
    }
    return 10 * leads >= 9 * rows;
}

// The unused columns in which most rows have a date, or a number that could be a Unix time.
std::vector<std::string> columns_with_times(const RequestValues::Sample& sample,
                                            const RequestLayout& layout) {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < layout.unused.size(); ++i) {
        const auto has_time = [i](const RawRow& row) {
            return absolute_time(unused_cell(row, i)).has_value();
        };
        if (2 * std::ranges::count_if(sample, has_time) > std::ssize(sample))
            names.push_back(layout.names[layout.unused[i]]);
    }
    return names;
}

std::string describe_times(const std::vector<std::string>& columns) {
    return columns.empty() ? "no column has dates or Unix times"
                           : "there are dates or Unix times in " + list_names(columns);
}

// The texts that tell the series of an export apart, such as model and project.
std::string series_of(const RawRow& row) {
    std::string labels;
    for (const RawCell& cell : row.unused) {
        const bool number =
            cell.number || parse_cell_number(cell.text, '.') || parse_cell_number(cell.text, ',');
        if (!number && !parse_any_cell_date(cell.text)) labels.append(cell.text).append("\n");
    }
    return labels;
}

// Tests the slope of y over x.
struct SlopeTest {
    double n = 0.0, x = 0.0, y = 0.0, xx = 0.0, xy = 0.0, yy = 0.0;  // sums

    void add(double a, double b) {
        n += 1.0;
        x += a;
        y += b;
        xx += a * a;
        xy += a * b;
        yy += b * b;
    }

    // Whether the slope is near `slope`, and more than 3 standard errors from `other`.
    [[nodiscard]] bool is(double slope, double other) const {
        const double spread = n * xx - x * x;
        if (n < 5.0 || spread < 1e-6 * n * n) return false;
        const double found = (n * xy - x * y) / spread;
        const double variance = std::max((n * yy - y * y) / spread - found * found, 0.0) / (n - 2.0);
        return std::abs(found - slope) < 0.5 && std::abs(found - other) > 3.0 * std::sqrt(variance);
    }
};

// Compares the time column with another column that holds dates or times of day.
struct RivalTimes {
    std::vector<double> times{};
    std::vector<double> dates{};  // of the same rows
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

// Requests are rarely this far apart in a trace.
constexpr double slow_request_gap_s = 100.0;
// With fewer times, one stray row can decide their quartiles and their order.
constexpr std::size_t distinct_times_min = 5;

// Names each unit below `assumed` in which a gap of this many ticks is usual between rows.
std::string advise_finer_units(double gap, const TimeUnit& assumed, bool periods,
                               const RequestTraceOptions& options) {
    const double shortest_s = periods ? 1.0 : 1e-3;
    const double longest_s = periods ? 86'400.0 : slow_request_gap_s;
    std::string choices;
    for (const char* symbol : {"ms", "us", "ns"}) {
        const double ticks = find_time_unit(symbol)->ticks;
        const double gap_s = gap / ticks;
        if (ticks <= assumed.ticks || gap_s < shortest_s || gap_s > longest_s) continue;
        choices.append(choices.empty() ? "" : ", or ")
            .append(options.name("time-unit") + " " + symbol + " if they are " +
                    significant_digits(gap_s, 3) + " s apart");
    }
    return "set " + (choices.empty() ? "the unit with " + options.name("time-unit") : choices);
}

// Durations fall about as often as they rise. Arrivals that were logged at their end fall now and then.
bool mostly_rises(const std::vector<double>& times) {
    std::size_t rises = 0;
    std::size_t falls = 0;
    for (std::size_t i = 1; i < times.size(); ++i) {
        rises += times[i] > times[i - 1] ? 1 : 0;
        falls += times[i] < times[i - 1] ? 1 : 0;
    }
    return rises >= distinct_times_min && rises > 4 * falls;
}

std::string unused_numeric_columns(const RequestValues::Sample& sample, const RequestLayout& layout) {
    constexpr std::size_t shown = 10;
    std::vector<std::string> names;
    for (std::size_t i = 0; i < layout.unused.size() && names.size() < shown; ++i) {
        const auto numeric = [i](const RawRow& row) {
            const RawCell cell = unused_cell(row, i);
            return cell.number || parse_cell_number(cell.text, '.') || parse_cell_number(cell.text, ',');
        };
        if (std::ranges::any_of(sample, numeric)) names.push_back(layout.names[layout.unused[i]]);
    }
    return names.empty() ? "" : list_names(names);
}

}  // namespace

// Nothing states the unit of these relative times. An unlikely pace under the default gets a warning, and an
// impossible one an error.
RequestValues::Inferred RequestValues::assume_default_unit(const RawRow& first, const SampleSpacing& times) {
    constexpr double request_gap_max_s = 7 * 86'400.0;  // no service that is worth scaling is that idle
    const bool milliseconds = layout_.format == RequestFormat::mooncake;
    unit_ = find_time_unit(milliseconds ? "ms" : "s");
    const double gap_s = times.gap / unit_->ticks;
    const std::string pace = "rows are " + significant_digits(gap_s) + " s apart";
    const std::string finer = advise_finer_units(times.gap, *unit_, layout_.has_count(), options_);
    const bool impossible =
        times.low / unit_->ticks > request_time_max_s || (!layout_.has_count() && gap_s > request_gap_max_s);
    if (impossible && times.distinct >= distinct_times_min)
        return problem(first, time_column,
                       "cannot be in " + std::string{unit_->name} + ", in which " + pace + "; " + finer);
    bool unlikely = times.count >= 10 && gap_s >= slow_request_gap_s;
    std::string advice = finer;
    if (milliseconds && !unlikely) {
        unlikely = times.count >= 20 && (times.fractional || times.high - times.low < 5000.0);
        advice = "if the unit is seconds, set " + options_.name("time-unit") + " s";
    } else if (layout_.has_count()) {
        unlikely = gap_s >= 1000.0 && (std::fmod(gap_s, 300.0) != 0.0 || std::fmod(gap_s, 1000.0) == 0.0);
    }
    info_.unit_assumed = !unlikely;
    if (unlikely)
        info_.warnings.push_back("assuming time in " + std::string{unit_->name} + ", " + pace + "; " +
                                 advice);
    return {};
}

void RequestValues::use_time_column(Sample& sample, std::size_t position) {
    layout_.columns[time_column].name = layout_.names[layout_.unused[position]];
    layout_.index[time_column] = layout_.unused[position];
    layout_.unit = nullptr;  // the magnitude gives it
    layout_.hour_of_day = layout_.time_unnamed = false;
    for (RawRow& row : sample) row.cells[time_column] = unused_cell(row, position);
}

// Of several times of a request, the earliest is its arrival. Times in other JSON objects are about something
// else.
RequestValues::Inferred RequestValues::choose_time_column(Sample& sample) {
    const ColumnChoice& time = layout_.columns[time_column];
    if (time.chosen || layout_.published || joined_dates_) return {};
    const auto object_of = [](const std::string& name) { return name.substr(0, name.rfind('.') + 1); };
    for (std::size_t i = 0; i < layout_.unused.size() && !layout_.time_unnamed; ++i) {
        const std::string& name = layout_.names[layout_.unused[i]];
        const bool named = is_time_name(name);
        if ((named || has_arrival_dates(sample, i, layout_)) && object_of(name) == object_of(time.name) &&
            is_earlier_time(sample, i, lead_max_s(layout_), named && time.unsure))
            use_time_column(sample, i);
    }
    const auto is_absolute = [](const RawRow& row) {
        return absolute_time(row.cells[time_column]).has_value();
    };
    const bool may_be_duration =
        time.unsure && !is_instant_name(time.name) && std::ranges::none_of(sample, is_absolute);
    return layout_.time_unnamed || may_be_duration ? choose_unnamed_time(sample) : Inferred{};
}

// Dates are times under any name. Several such columns must be about the same requests.
RequestValues::Inferred RequestValues::choose_unnamed_time(Sample& sample) {
    std::vector<std::size_t> dated;
    for (std::size_t i = 0; i < layout_.unused.size(); ++i) {
        if (has_arrival_dates(sample, i, layout_)) dated.push_back(i);
    }
    const auto first = std::ranges::find_if(dated, [&](std::size_t one) {
        return std::ranges::all_of(
            dated, [&](std::size_t other) { return mostly_leads(sample, one, other, lead_max_s(layout_)); });
    });
    if (first != dated.end()) {
        use_time_column(sample, *first);
        return {};
    }
    if (!layout_.time_unnamed) return {};
    const std::vector<std::string> names = columns_with_times(sample, layout_);
    layout_.time_unnamed = names.empty();
    return tl::unexpected{RowProblem{sample.front().line, "no column is clearly the arrival time, but " +
                                                              describe_times(names) + "; set " +
                                                              options_.name("columns") + " time=NAME"}};
}

// Beside a count, a column such as "prompt_tokens" has totals if it grows in proportion to the count. If the
// count hardly varies, only one reading may give lengths that requests usually have.
RequestValues::Inferred RequestValues::choose_totals(const Sample& sample) {
    constexpr PerColumn<std::pair<double, double>> usual_lengths{
        {{}, {}, {16.0, 200'000.0}, {4.0, 16'000.0}}};
    const TraceColumn c = layout_.columns[isl_column].unsure ? isl_column : osl_column;
    const ColumnChoice& other = layout_.columns[c == isl_column ? osl_column : isl_column];
    const bool beside_means = !other.unsure && !other.derived;
    if (!layout_.columns[c].unsure || beside_means) return {};
    bool whole = true;
    PerColumn<SlopeTest> growths{};
    PerColumn<std::map<std::string, std::pair<double, double>>> first_rows;  // series differ in their lengths
    PerColumn<double> sums{};
    for (const RawRow& row : sample) {
        const double count = requests(row).value_or(0.0);
        if (count == 0.0 || length(row, c, count).value_or(0.0) == 0.0) continue;
        sums[count_column] += count;
        for (const TraceColumn each : {isl_column, osl_column}) {
            const double tokens = length(row, each, count).value_or(0.0);
            if (tokens == 0.0) continue;
            const auto first = first_rows[each].try_emplace(series_of(row), count, tokens).first->second;
            growths[each].add(std::log(count / first.first), std::log(tokens / first.second));
            whole = whole && (each != c || tokens == std::floor(tokens));
            sums[each] += tokens;
        }
    }
    const SlopeTest& growth = growths[c];
    const auto usual = [&](double divisor) {
        return std::ranges::all_of(std::array{isl_column, osl_column}, [&](TraceColumn each) {
            const double mean = sums[each] / divisor;
            return !layout_.columns[each].unsure ||
                   (mean >= usual_lengths[each].first && mean <= usual_lengths[each].second);
        });
    };
    if (growth.n == 0.0) return {};
    // Prompts may be longer at busy times, so the outputs must not contradict them.
    const bool level_outputs = layout_.columns[osl_column].unsure && growths[osl_column].is(0.0, 1.0);
    bool totals = growth.is(1.0, 0.0) && !level_outputs && (whole || usual(sums[count_column]));
    bool means = growth.is(0.0, 1.0);
    if (!totals && !means) {
        totals = usual(sums[count_column]);
        means = usual(growth.n);
    }
    const auto mapping = [this](const std::string& suffix) {
        return options_.name("columns") + " isl" + suffix + "=" + layout_.columns[isl_column].name + ",osl" +
               suffix + "=" + layout_.columns[osl_column].name;
    };
    // Beside a rate, the tokens may be a rate too.
    const double period = layout_.columns[count_column].per_seconds;
    if (totals == means || (totals && period > 0.0 && period != info_.row_seconds)) {
        return tl::unexpected{RowProblem{sample.front().line,
                                         "column " + quote_cell(layout_.columns[c].name) +
                                             " is ambiguous; for totals per row, set " + mapping("_total") +
                                             "; for means per request, set " + mapping("")}};
    }
    for (const TraceColumn each : {isl_column, osl_column})
        layout_.columns[each].derived =
            layout_.columns[each].derived || (totals && layout_.columns[each].unsure);
    if (means && usual(sums[count_column]))
        info_.warnings.push_back(
            "assuming that token counts are means per request, as they do not grow with the count; if they "
            "are totals per row, set " +
            mapping("_total"));
    info_.assumptions.emplace_back(totals ? "tokens are totals per row" : "tokens are means per request");
    return {};
}

// A column named "time" may be a latency, and one named "date" may lack the time that another column has.
RequestValues::Inferred RequestValues::check_time_column(const Sample& sample) {
    if (layout_.columns[time_column].chosen) return {};
    const std::string set = "; set " + options_.name("columns") + " ";
    const std::string& own = layout_.columns[time_column].name;
    if (layout_.columns[time_column].unsure && !joined_dates_ && info_.clock == TraceClock::relative) {
        std::vector<double> times;
        for (const RawRow& row : sample) {
            if (const auto at = seconds(row)) times.push_back(*at);
        }
        if (!is_instant_name(own) || !mostly_rises(times))
            return problem(sample.front(), time_column,
                           "may be a duration, and " + describe_times(columns_with_times(sample, layout_)) +
                               set + "time=NAME to name the arrival time");
    }
    bool only_days = info_.clock == TraceClock::dates && !layout_.has_count();
    for (const RawRow& row : sample) only_days = only_days && is_midnight(seconds(row).value_or(0.0));
    if (info_.clock != TraceClock::relative && !only_days) return {};
    for (std::size_t i = 0; i < layout_.unused.size(); ++i) {
        const std::string& name = layout_.names[layout_.unused[i]];
        RivalTimes rival{.named_as_time = layout_.unused[i] == layout_.index[date_column]};
        for (const RawRow& row : sample) {
            if (const auto at = seconds(row)) rival.add(*at, unused_cell(row, i));
        }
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
    if (counts || ((isl.derived || isl.unsure) && accumulates(isl_column, 10) && accumulates(osl_column, 10)))
        info_.warnings.push_back(
            quote_cell(counts ? count.name : isl.name) +
            " keeps growing like a cumulative counter; if it is one, export its increase per row instead");
}

// Real requests arrive at irregular times. Rows on a grid are more likely to be periods.
void RequestValues::check_single_requests(const Sample& sample, const SampleSpacing& times) {
    if (!layout_.count_unknown) return;
    const bool minutes = times.whole_minutes && times.distinct >= 3;
    if (!minutes && !(times.regular && times.gap >= 1.0)) return;
    const std::string unused = unused_numeric_columns(sample, layout_);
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
