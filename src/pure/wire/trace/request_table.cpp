#include "wire/trace/request_table.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "wire/base/date_time.hpp"

namespace dynaplan::wire {

namespace {

using Cause = RequestLineCause;

struct TableFormat {
    RequestFormat format;
    std::array<std::string_view, 4> columns;  // time, count, ISL, OSL; without a count each line is a request
};
constexpr std::array<TableFormat, 4> table_formats{{
    {RequestFormat::azure, {"TIMESTAMP", "", "ContextTokens", "GeneratedTokens"}},
    {RequestFormat::burstgpt, {"Timestamp", "", "Request tokens", "Response tokens"}},
    {RequestFormat::servegen, {"t_s", "rate_rps", "isl_mean", "osl_mean"}},
    {RequestFormat::plain, {"time", "requests", "isl", "osl"}},
}};

std::string_view trimmed(std::string_view text) {
    const auto is_space = [](char c) { return c == ' ' || c == '\t' || c == '\r'; };
    while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
    while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
    return text;
}

// The first cell of a line, without its quotes; the line goes on behind it.
std::string_view take_cell(std::string_view& line) {
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    if (!line.starts_with('"')) {
        const std::size_t end = std::min(line.find(','), line.size());
        const std::string_view cell = trimmed(line.substr(0, end));
        line.remove_prefix(std::min(end + 1, line.size()));
        return cell;
    }
    std::size_t end = line.find('"', 1);  // two together stand for one inside the cell
    while (end != std::string_view::npos && line.substr(end).starts_with("\"\""))
        end = line.find('"', end + 2);
    const std::string_view cell = trimmed(line.substr(1, end == std::string_view::npos ? end : end - 1));
    const std::size_t comma = line.find(',', std::min(end, line.size()));
    line.remove_prefix(std::min(comma == std::string_view::npos ? comma : comma + 1, line.size()));
    return cell;
}

bool same_name(std::string_view a, std::string_view b) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [lower](char x, char y) { return lower(x) == lower(y); });
}

std::optional<double> number_of(std::string_view text) {
    double value = 0.0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return value;
}

std::optional<RequestLineError> read_amount(std::string_view text, std::string_view name, double most,
                                            double& out) {
    if (text.empty()) return RequestLineError{Cause::missing_field, name};
    const std::optional<double> value = number_of(text);
    if (!value) return RequestLineError{Cause::wrong_type, name};
    if (*value < 0.0) return RequestLineError{Cause::negative, name};
    if (!(*value <= most)) return RequestLineError{Cause::out_of_range, name};
    out = *value;
    return std::nullopt;
}

}  // namespace

std::optional<RequestTable> RequestTable::open(std::string_view header) {
    for (const TableFormat& known : table_formats) {
        RequestTable table;
        table.format_ = known.format;
        table.name_ = known.columns;
        std::string_view rest = header;
        for (std::size_t column = 0; !rest.empty(); ++column) {
            const std::string_view cell = take_cell(rest);
            for (std::size_t i = 0; i < cells; ++i) {
                if (!known.columns[i].empty() && same_name(cell, known.columns[i])) table.column_[i] = column;
            }
        }
        const auto complete = [&](std::size_t i) { return known.columns[i].empty() || table.column_[i]; };
        if (complete(time) && complete(count) && complete(isl) && complete(osl)) return table;
    }
    return std::nullopt;
}

// A number of seconds, or a date.
std::optional<RequestLineError> RequestTable::read_time(std::string_view text, TimePoint& out) {
    if (text.empty()) return RequestLineError{Cause::missing_field, name_[time]};
    const std::optional<double> seconds = number_of(text);
    const std::optional<TimePoint> date = seconds ? std::nullopt : read_date_time(text);
    if (!seconds && !date) return RequestLineError{Cause::wrong_type, name_[time]};
    const TimePoint at = seconds ? at_seconds(*seconds) : *date;
    if (!(std::abs(seconds_of(at)) <= request_time_max_s))
        return RequestLineError{Cause::out_of_range, name_[time]};
    if (!dated_) dated_ = date.has_value();
    if (*dated_ != date.has_value()) return RequestLineError{Cause::wrong_type, name_[time]};
    out = at;
    return std::nullopt;
}

RequestLineResult RequestTable::parse(std::string_view line, Arrivals& out) {
    std::array<std::string_view, cells> found{};
    for (std::size_t column = 0; !line.empty(); ++column) {
        const std::string_view cell = take_cell(line);
        for (std::size_t i = 0; i < cells; ++i) {
            if (column_[i] == column) found[i] = cell;
        }
    }
    out = Arrivals{};
    constexpr double requests_max = 1e12;  // of a window
    if (const auto wrong = read_time(found[time], out.at)) return tl::unexpected{*wrong};
    if (!single()) {
        if (const auto wrong = read_amount(found[count], name_[count], requests_max, out.requests))
            return tl::unexpected{*wrong};
    }
    if (out.requests == 0.0) return true;  // nobody came, so there are no lengths
    if (const auto wrong = read_amount(found[isl], name_[isl], request_length_max, out.isl))
        return tl::unexpected{*wrong};
    if (const auto wrong = read_amount(found[osl], name_[osl], request_length_max, out.osl))
        return tl::unexpected{*wrong};
    return true;
}

}  // namespace dynaplan::wire
