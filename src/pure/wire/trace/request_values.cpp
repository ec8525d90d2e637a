#include "wire/trace/request_values.hpp"

#include <algorithm>
#include <cmath>

#include "wire/base/cell_text.hpp"
#include "wire/trace/sample_spacing.hpp"

namespace dynaplan::wire {

namespace {

// Spreadsheets count days from 1899-12-30.
constexpr double serial_day_1970 = 25'569.0;
constexpr double serial_day_2010 = 40'179.0;
constexpr double serial_day_2050 = 54'789.0;

// The mean of this many is within a few percent of the trace's, even if lengths vary as much as they are
// long.
constexpr std::size_t request_lengths_kept = 1000;

constexpr std::string_view single_requests_note = "one request per row";

// In any decimal notation.
bool is_zero_text(std::string_view text) {
    return text.starts_with('0') && text.find_first_not_of("0.,") == std::string_view::npos;
}

// Compares two ways to read the same cells.
struct ReadingVotes {
    int first = 0;  // cells that only this reading accepts
    int second = 0;
    const RawRow* disputed = nullptr;  // both accept it, with different results
    TraceColumn column{};
    int disputes = 0;

    // A single typo must not decide how many other cells are read.
    [[nodiscard]] bool undecided() const {
        return disputed != nullptr && (first == second || (first + second == 1 && disputes > 4));
    }

    void add(const RawRow& row, TraceColumn c, std::optional<double> a, std::optional<double> b) {
        if (a && !b) ++first;
        if (b && !a) ++second;
        if (!a || !b || a == b || ++disputes > 1) return;
        disputed = &row;
        column = c;
    }
};

}  // namespace

void KnownLengths::add(double tokens, bool of_period) {
    latest_.push_front(tokens);
    if (latest_.size() > (of_period ? 1 : request_lengths_kept)) latest_.pop_back();
    borrowed_ = 0;
}

double KnownLengths::borrow() { return latest_[borrowed_++ % latest_.size()]; }

void RequestValues::fill(RawRow& row, const CellAt& cell_at, const HasFailed& has_failed) {
    const auto cell = [&cell_at](std::optional<std::size_t> index) {
        return index ? cell_at(*index) : RawCell{};
    };
    std::ranges::transform(layout_.index, row.cells.begin(), cell);
    std::ranges::transform(layout_.cached, row.cached.begin(), cell);
    for (const std::size_t index : layout_.unused) row.unused.push_back(cell_at(index));
    normalize(row);
    // Tools write 0 for the lengths that a failure kept them from measuring.
    for (const TraceColumn c : {isl_column, osl_column}) {
        RawCell& tokens = row.cells[c];
        const bool zero = tokens.number ? *tokens.number == 0.0 : is_zero_text(tokens.text);
        if (zero && !layout_.has_count() && has_failed()) tokens = {};
    }
    fill_reasoning(row, cell_at);
}

void RequestValues::normalize(RawRow& row) {
    RawCell& time = row.cells[time_column];
    const RawCell& date = row.cells[date_column];
    const auto hour = layout_.hour_of_day ? parse_cell_number(time.text, '.') : std::nullopt;
    if (layout_.hour_of_day && (hour || time.number))
        time = {significant_digits(hour.value_or(time.number.value_or(0.0))) + ":00", {}};
    if ((date.number || !date.text.empty()) && is_time_of_day(time.text)) {
        // Spreadsheets and data frames write a date as its midnight. Any other time makes it complete.
        const std::string day = date.text.substr(0, date.text.find("00:00:00"));
        const auto value = date.number ? date.number : parse_cell_number(day, '.');
        const bool complete = value ? *value >= 1e9 : day.find(':') != std::string::npos;
        time = complete ? date : RawCell{day + ' ' + time.text, {}};
        joined_dates_ = true;
    }

    // The first count decides whether the column is a rate. Another unit makes its row invalid.
    RawCell& count = row.cells[count_column];
    ColumnChoice& column = layout_.columns[count_column];
    std::string_view text = count.text;
    const double period = strip_rate_unit(text);
    if (!saw_count_ && period > 0.0) {
        column.derived = true;
        column.per_seconds = period;
        info_.assumptions.emplace_back(period == 1.0 ? "requests per second" : "requests per minute");
    }
    saw_count_ = saw_count_ || count.number || !is_missing_value(count.text);
    if (period == column.per_seconds) count.text.resize(text.size());
}

RequestValues::Inferred RequestValues::infer(Sample& sample) {
    Inferred done;
    if (quiet_.empty()) {
        done = choose_time_column(sample);
        if (done) done = infer_layout(sample);
        infer_reasoning(sample);
        info_.assumptions.emplace(info_.assumptions.begin());
    } else {
        infer_late_totals(sample);
    }
    info_.assumptions.front() = "columns " + layout_.mapping();
    if (quiet_.empty()) layout_.unused.clear();  // later rows need no other cells
    return done;
}

// A doubt is no error here, because it may concern only a few rows of a long trace.
void RequestValues::infer_late_totals(const Sample& sample) {
    Sample all = std::exchange(quiet_, {});
    all.insert(all.end(), sample.begin(), sample.end());
    if (const auto done = choose_totals(all); !done)
        info_.warnings.push_back("assuming that token counts are means per request, but " +
                                 done.error().message);
}

bool RequestValues::is_aggregate(const RawRow& row) const {
    const double count = row.error.empty() ? requests(row).value_or(0.0) : 0.0;
    return count != 0.0 && count != 1.0;
}

void RequestValues::note_aggregates() {
    if (std::exchange(saw_aggregate_, true)) return;
    std::erase(info_.assumptions, single_requests_note);
    info_.assumptions.push_back(significant_digits(info_.row_seconds) + " s per row");
    if (info_.row_seconds == 0.0)
        info_.warnings.push_back("the rows have no duration, so their requests arrive at once; set " +
                                 options_.name("row-seconds"));
}

RequestValues::Inferred RequestValues::infer_layout(const Sample& sample) {
    if (auto done = infer_decimal(sample); !done) return done;
    int dates = 0;
    int numbers = 0;
    for (const RawRow& row : sample) {
        if (number(row, time_column))
            ++numbers;
        else if (parse_any_cell_date(row.cells[time_column].text))
            ++dates;
    }
    if (joined_dates_) {
        info_.assumptions.push_back("date from " + quote_cell(layout_.columns[date_column].name));
    } else if (layout_.columns[date_column].chosen) {
        info_.warnings.emplace_back(
            "the date column has no effect, because the time column has no times of day");
    }
    compact_dates_ = has_compact_dates(sample);
    if (compact_dates_) info_.assumptions.emplace_back("time as YYYYMMDDhhmmss");
    if (auto done = dates >= numbers || compact_dates_ ? infer_date_order(sample) : infer_unit(sample); !done)
        return done;
    if (auto done = check_time_column(sample); !done) return done;
    return infer_rows(sample);
}

bool RequestValues::has_compact_dates(const Sample& sample) const {
    const bool generic = layout_.format == RequestFormat::plain || layout_.format == RequestFormat::json;
    if (!generic || options_.time_unit || layout_.unit != nullptr) return false;
    const auto dates = std::ranges::count_if(sample, [this](const RawRow& row) {
        return parse_compact_date(number(row, time_column).value_or(0.0)).has_value();
    });
    return 10 * dates > 9 * std::ssize(sample);
}

RequestValues::Inferred RequestValues::infer_decimal(const Sample& sample) {
    ReadingVotes votes;
    PerColumn<ReadingVotes> by_column;
    bool commas = false;
    const bool point_is_usual = layout_.separator == ',' || layout_.separator == '\0';
    for (const RawRow& row : sample) {
        for (const TraceColumn c : trace_columns) {
            const std::string& text = row.cells[c].text;
            if (c == date_column || !row.error.empty() || text.find_first_of(".,") == std::string::npos)
                continue;
            // The lengths of a single request are whole numbers.
            const auto read = [&](char decimal) {
                const auto value = parse_cell_number(text, decimal);
                const bool whole = is_length(c) && !layout_.has_count() && !point_is_usual;
                return value && whole && *value != std::floor(*value) ? std::nullopt : value;
            };
            votes.add(row, c, read('.'), read(','));
            by_column[c].add(row, c, read('.'), read(','));
            commas = commas || (text.find(',') != std::string::npos && read('.'));
        }
    }
    if (!options_.decimal && votes.undecided() && (!point_is_usual || votes.second > votes.first))
        return problem(*votes.disputed, votes.column,
                       "is ambiguous: the mark may separate decimals or thousands; set " +
                           options_.name("decimal") + " to point or comma");
    for (const TraceColumn c : trace_columns) {
        const ReadingVotes& own = by_column[c];
        const ReadingVotes& deciding = own.first + own.second > 1 ? own : votes;
        const bool comma = options_.decimal ? options_.decimal == "comma" : deciding.second > deciding.first;
        decimal_[c] = comma ? ',' : '.';
    }
    const bool comma = std::ranges::count(decimal_, ',') > 0;
    if (comma || commas)
        info_.assumptions.emplace_back(comma ? "decimal comma" : "commas separate thousands");
    return {};
}

RequestValues::Inferred RequestValues::infer_date_order(const Sample& sample) {
    ReadingVotes votes;
    for (const RawRow& row : sample) {
        const std::string& text = row.cells[time_column].text;
        votes.add(row, time_column, parse_cell_date(text, true), parse_cell_date(text, false));
    }
    if (!options_.date_order && votes.undecided())
        return problem(*votes.disputed, time_column,
                       "is ambiguous; set " + options_.name("date-order") +
                           " to dmy, mdy or ymd, or write dates as 2026-04-21T08:00:00Z");
    day_first_ = options_.date_order ? options_.date_order == "dmy" : votes.first > votes.second;
    year_first_ = options_.date_order ? options_.date_order == "ymd" : infer_year_first(sample);
    info_.clock = TraceClock::dates;
    info_.assumptions.emplace_back("dates in UTC unless they have an offset");
    if (year_first_) {
        info_.assumptions.emplace_back("year first");
    } else if (votes.first + votes.second > 0 || votes.disputed != nullptr) {
        info_.assumptions.emplace_back(day_first_ ? "day before month" : "month before day");
    }
    if (options_.time_unit) info_.warnings.push_back(options_.name("time-unit") + " has no effect on dates");
    return {};
}

// In 26/04/21 the year may be at either end. The wrong reading puts consecutive days a year apart.
bool RequestValues::infer_year_first(const Sample& sample) {
    std::vector<double> as_first;
    std::vector<double> as_last;
    for (const RawRow& row : sample) {
        const std::string& text = row.cells[time_column].text;
        if (const auto at = parse_short_year_date(text)) as_first.push_back(*at);
        if (const auto at = parse_cell_date(text, day_first_)) as_last.push_back(*at);
    }
    if (as_first.empty() || as_first.size() < as_last.size()) return false;
    if (as_last.empty()) return true;
    const auto span = [](const std::vector<double>& times) {
        return std::ranges::max(times) - std::ranges::min(times);
    };
    if (span(as_first) == span(as_last))
        info_.warnings.push_back("assuming that the two-digit year comes last; if it comes first, set " +
                                 options_.name("date-order") + " ymd");
    return span(as_first) < span(as_last);
}

RequestValues::Inferred RequestValues::infer_unit(const Sample& sample) {
    using enum RequestFormat;
    std::vector<double> values;
    bool aggregated = false;
    for (const RawRow& row : sample) {
        if (const auto value = number(row, time_column)) values.push_back(*value);
        aggregated = aggregated || number(row, count_column).value_or(1.0) != 1.0;
    }
    const SampleSpacing times{std::move(values)};
    const TimeUnit* const by_magnitude = times.unix_unit();
    const TimeUnit* const days = find_time_unit("days");
    const RequestFormat format = layout_.format;
    const bool in_serial_range = times.low > serial_day_2010 && times.high < serial_day_2050;
    constexpr double over_an_hour = 0.05;  // in days
    // Single requests with a count column that span this much are in seconds, such as seconds since midnight.
    const bool counted_seconds = layout_.has_count() && !aggregated && times.high - times.low > 10.0;
    if (options_.time_unit) {
        unit_ = find_time_unit(*options_.time_unit);
    } else if (layout_.unit != nullptr) {
        unit_ = layout_.unit;
        if (by_magnitude != nullptr && by_magnitude != unit_ && times.count > 4)
            info_.warnings.push_back("the column name says " + std::string{unit_->name} +
                                     ", but the values look like Unix " + std::string{by_magnitude->name} +
                                     "; set the unit with " + options_.name("time-unit"));
    } else if (by_magnitude != nullptr) {
        unit_ = by_magnitude;
        if (format == mooncake && unit_ == find_time_unit("s") && !times.fractional) {
            if (times.gap >= 1000.0) unit_ = find_time_unit("ms");
            info_.warnings.push_back("the times may be Unix seconds or relative milliseconds; assuming " +
                                     std::string{unit_->name} + ", set the unit with " +
                                     options_.name("time-unit"));
        }
    } else if (format == bailian || format == vllm_bench || format == burstgpt || format == inference_perf) {
        unit_ = find_time_unit("s");
    } else if (format == aibrix) {
        unit_ = find_time_unit("ms");
    } else if (in_serial_range && times.fractional && times.gap > 0.0 && times.gap < over_an_hour &&
               !counted_seconds) {
        if (format != azure && !aggregated && times.high - times.low > 0.25)
            return problem(sample.front(), time_column,
                           "is ambiguous: it may be seconds or a spreadsheet date; set " +
                               options_.name("time-unit") + " to s or days");
        unit_ = days;
    } else if (auto assumed = assume_default_unit(sample.front(), times); !assumed) {
        return assumed;
    }
    serial_dates_ = unit_ == days && in_serial_range;
    if (unit_ == by_magnitude || serial_dates_ || format == vllm_bench || format == aiperf ||
        format == inference_perf)
        info_.clock = TraceClock::absolute;
    if (format == dynamo) info_.clock = TraceClock::dates;
    info_.time_unit = unit_->symbol;
    info_.assumptions.push_back(serial_dates_ ? "time in spreadsheet days"
                                              : (unit_ == by_magnitude ? "time in Unix " : "time in ") +
                                                    std::string{unit_->name});
    if (options_.date_order)
        info_.warnings.push_back(options_.name("date-order") + " has no effect on numeric times");
    return {};
}

RequestValues::Inferred RequestValues::infer_rows(const Sample& sample) {
    std::vector<double> values;
    for (const RawRow& row : sample) {
        if (const auto at = seconds(row)) values.push_back(*at);
    }
    const SampleSpacing times{std::move(values)};
    constexpr double servegen_seconds = 600.0;
    info_.row_seconds = options_.row_seconds.value_or(
        times.gap == 0.0 && layout_.format == RequestFormat::servegen ? servegen_seconds : times.gap);
    info_.published = layout_.published;
    for (const TraceColumn c : trace_columns) {
        if (layout_.columns[c].per_seconds == 0.0) continue;
        info_.has_rates = true;
        if (info_.row_seconds == 0.0 && times.count > 0)
            return problem(sample.front(), c,
                           "is a rate, but the row has no duration; set " + options_.name("row-seconds"));
    }
    check_counters(sample);
    check_single_requests(sample, times);
    const auto count_of = [this](const RawRow& row) {
        return row.error.empty() ? requests(row).value_or(0.0) : 0.0;
    };
    if (std::ranges::any_of(sample, [this](const RawRow& row) { return is_aggregate(row); })) {
        if (auto done = choose_totals(sample); !done) return done;
        note_aggregates();
    } else {
        info_.assumptions.emplace_back(single_requests_note);
        const bool unsure = layout_.columns[isl_column].unsure || layout_.columns[osl_column].unsure;
        if (layout_.has_count() && unsure) quiet_ = sample;
    }
    // The first rows may lack their lengths, and then take those of the next ones.
    for (auto at = sample.rbegin(); at != sample.rend(); ++at) {
        const RawRow& row = *at;
        for (const TraceColumn c : {isl_column, osl_column}) {
            if (count_of(row) == 0.0) continue;
            if (const auto value = length(row, c, count_of(row)))
                known_lengths_[c].add(*value, layout_.has_count());
        }
    }
    return {};
}

tl::unexpected<RowProblem> RequestValues::problem(const RawRow& row, TraceColumn column,
                                                  const std::string& what, bool outlier) const {
    const RawCell& cell = row.cells[column];
    const std::string shown = cell.number ? significant_digits(*cell.number, 15) : quote_cell(cell.text);
    const std::string detail =
        cell.number || !cell.text.empty() ? ": " + shown + " " + what : " has no value";
    return tl::unexpected{
        RowProblem{row.line, "column " + quote_cell(layout_.columns[column].name) + detail, outlier}};
}

std::optional<double> RequestValues::number(const RawRow& row, TraceColumn column) const {
    const RawCell& cell = row.cells[column];
    return cell.number ? cell.number : parse_cell_number(cell.text, decimal_[column]);
}

tl::expected<double, RowProblem> RequestValues::seconds(const RawRow& row) const {
    const RawCell& cell = row.cells[time_column];
    auto value = unit_ != nullptr || compact_dates_ ? number(row, time_column)
                                                    : parse_cell_date(cell.text, day_first_);
    if (const auto date = year_first_ ? parse_short_year_date(cell.text) : std::nullopt) value = date;
    if (value && compact_dates_) value = parse_compact_date(*value);
    if (!value && unit_ != nullptr) return problem(row, time_column, "is not a number");
    if (!value)
        return problem(row, time_column, "is not a date such as 2026-04-21T08:00:00Z",
                       number(row, time_column).has_value());
    double at = *value;
    if (unit_ != nullptr) at = (at - (serial_dates_ ? serial_day_1970 : 0.0)) * unit_->seconds / unit_->ticks;
    // Day numbers are exported with few digits, which would make even intervals uneven.
    if (serial_dates_) at = layout_.has_count() ? std::round(at) : std::round(at * 100.0) / 100.0;
    if (!(std::abs(at) <= request_time_max_s)) return problem(row, time_column, "is out of range", true);
    return at;
}

tl::expected<double, RowProblem> RequestValues::amount(const RawRow& row, TraceColumn column) const {
    constexpr double amount_max = 1e12;
    const auto value = number(row, column);
    if (!value) return problem(row, column, "is not a number");
    if (*value < 0.0) return problem(row, column, "is negative");
    if (*value > amount_max) return problem(row, column, "is out of range");
    const double period = layout_.columns[column].per_seconds;
    return period > 0.0 ? *value * info_.row_seconds / period : *value;
}

tl::expected<double, RowProblem> RequestValues::requests(const RawRow& row) const {
    if (!layout_.has_count()) return 1.0;
    return amount(row, count_column);
}

tl::expected<double, RowProblem> RequestValues::length(const RawRow& row, TraceColumn column,
                                                       double count) const {
    auto value = amount(row, column);
    if (!value) return value;
    *value += column == isl_column ? cached_tokens(row) : separate_reasoning(row);
    if (layout_.columns[column].derived) *value /= count;
    if (*value > request_length_max) return problem(row, column, "is out of range");
    const bool published =
        layout_.format == RequestFormat::azure || layout_.format == RequestFormat::burstgpt;
    if (!layout_.has_count() && !published && *value != std::floor(*value))
        return problem(row, column, "is not a whole number; mean lengths require a requests or rate column");
    return value;
}

tl::expected<double, RowProblem> RequestValues::any_length(const RawRow& row, TraceColumn column,
                                                           double count, std::optional<RowProblem>& carried) {
    KnownLengths& known = known_lengths_[column];
    auto value = length(row, column, count);
    if (value) known.add(*value, layout_.has_count());
    const RawCell& cell = row.cells[column];
    const bool optional = row.lengths_optional || !layout_.index[column];
    if (value || cell.number || !is_missing_value(cell.text) || !optional) return value;
    if (!known.empty()) {
        carried = value.error();
        return known.borrow();
    }
    const std::string role = column == isl_column ? "isl" : "osl";
    if (!is_supplied(column, options_)) {
        if (options_.supplied) value.error().message += "; give a mean with " + options_.name(role);
        return value;
    }
    if (!std::exchange(saw_supplied_[column], true))
        info_.assumptions.push_back(role + " from " + options_.name(role));
    return 0.0;
}

tl::expected<Arrivals, RowProblem> RequestValues::convert(const RawRow& row) {
    if (!row.error.empty()) return tl::unexpected{RowProblem{row.line, row.error}};
    const auto at = seconds(row);
    if (!at) return tl::unexpected{at.error()};
    const auto missing = [&row](TraceColumn c) {
        return !row.cells[c].number && is_missing_value(row.cells[c].text);
    };
    const auto no_tokens = [&](TraceColumn c) { return missing(c) || number(row, c) == 0.0; };
    auto count = requests(row);
    if (!count && row.lengths_optional && missing(count_column) && no_tokens(isl_column) &&
        no_tokens(osl_column)) {
        info_.empty.add(count.error());
        count = 0.0;
    }
    if (!count) return tl::unexpected{count.error()};
    const bool single = *count == 1.0 && !layout_.columns[count_column].derived;
    Arrivals out{at_seconds(*at), Seconds{single ? 0.0 : info_.row_seconds}, *count, 0.0, 0.0};
    if (*count == 0.0) return out;
    if (*count != 1.0) note_aggregates();
    std::optional<RowProblem> carried;
    for (const TraceColumn c : {isl_column, osl_column}) {
        const auto value = any_length(row, c, *count, carried);
        if (!value) return tl::unexpected{value.error()};
        (c == isl_column ? out.isl : out.osl) = *value;
    }
    note_extra_tokens(row);
    if (carried) info_.carried.add(*carried);
    return out;
}

}  // namespace dynaplan::wire
