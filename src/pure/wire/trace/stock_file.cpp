#include "wire/trace/stock_file.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "wire/base/cell_text.hpp"
#include "wire/base/text_normalizer.hpp"

namespace dynaplan::wire {

namespace {

constexpr double stock_most = 1e6;         // replicas
constexpr double first_unix_time_s = 1e9;  // in 2001; smaller numbers count from the start of the run
constexpr double first_unix_time_ms = 1e12;

using StockCells = std::vector<std::string>;

struct StockLine {
    std::size_t number = 0;
    StockCells cells;
};

struct StockTable {
    std::vector<StockLine> lines;
    char separator = ',';
    std::size_t time = 0;  // columns
    std::size_t count = 1;
    std::size_t width = 2;
    double unit_s = 1.0;
};

tl::unexpected<Error> stock_error(std::size_t line, const std::string& what) {
    return failure("line " + std::to_string(line) + ": " + what);
}

// Without the empty cells at the end. A run of spaces is one separator.
StockCells stock_cells(std::string_view line, char separator) {
    StockCells cells(1);
    bool quoted = false;
    for (const char c : line) {
        if (c == '"') {
            quoted = !quoted;
        } else if (c != separator || quoted) {
            cells.back() += c;
        } else if (c != ' ' || !cells.back().empty()) {
            cells.emplace_back();
        }
    }
    for (std::string& cell : cells) cell = std::string{trim_cell(cell)};
    while (!cells.empty() && cells.back().empty()) cells.pop_back();
    return cells;
}

std::optional<double> stock_unit_s(std::string_view name) {
    static const std::map<std::string_view, double> units{
        {"ms", 0.001},    {"s", 1.0},        {"sec", 1.0},     {"second", 1.0},   {"seconds", 1.0},
        {"m", 60.0},      {"min", 60.0},     {"minute", 60.0}, {"minutes", 60.0}, {"h", 3600.0},
        {"hour", 3600.0}, {"hours", 3600.0}, {"d", 86'400.0},  {"day", 86'400.0}, {"days", 86'400.0}};
    const auto found = units.find(name);
    return found == units.end() ? std::nullopt : std::optional{found->second};
}

// The unit of a column of times, such as "time", "Time (min)" or "hours".
std::optional<double> stock_time_column(const std::string& name) {
    for (const std::string_view word :
         {"timestamp", "datetime", "date", "time", "elapsed", "offset", "from", "t", ""}) {
        if (!name.starts_with(word) || name.empty()) continue;
        const std::string_view unit = std::string_view{name}.substr(word.size());
        if (unit.empty() || unit == "utc") return 1.0;
        if (const auto seconds = stock_unit_s(unit)) return seconds;
    }
    return std::nullopt;
}

bool take_stock_header(StockCells names, StockTable& table) {
    constexpr std::array<std::string_view, 7> counts{"replicas",  "count",    "stock", "available",
                                                     "instances", "capacity", "value"};
    for (std::string& name : names) name = fold_name(name);
    const auto time =
        std::ranges::find_if(names, [](const std::string& n) { return stock_time_column(n).has_value(); });
    auto count = std::ranges::find_first_of(names, counts);
    if (time == names.end()) return false;
    if (names.size() == 2) count = time == names.begin() ? time + 1 : names.begin();
    if (count == names.end()) return false;
    table.time = static_cast<std::size_t>(time - names.begin());
    table.count = static_cast<std::size_t>(count - names.begin());
    table.width = names.size();
    table.unit_s = stock_time_column(*time).value_or(1.0);
    return true;
}

// The table begins at its header. Without one, it begins at the first line that starts with a digit.
StockTable stock_table(std::string_view text) {
    std::vector<std::string_view> lines;
    for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
        end = std::min(text.find('\n', at), text.size());
        lines.push_back(text.substr(at, end - at));
    }
    StockTable table;
    constexpr std::string_view separators = "\t;,| ";
    const auto is_header = [&](std::string_view line) {
        return std::ranges::any_of(separators, [&](char c) {
            return take_stock_header(stock_cells(line, table.separator = c), table);
        });
    };
    const auto is_row = [](std::string_view line) {
        take_run(line, " \t\"-+");
        return !take_run(line, "0123456789").empty();
    };
    const auto first_row = std::ranges::find_if(lines, is_row);
    auto line = std::ranges::find_if(lines, is_header);
    std::string_view header;
    if (line != lines.end()) {
        header = *line++;
    } else if (line = first_row; line != lines.end()) {
        table.separator = *std::find_if(separators.begin(), separators.end() - 1,
                                        [&](char c) { return line->find(c) != std::string_view::npos; });
    }
    for (; line != lines.end(); ++line) {
        StockCells cells = stock_cells(*line, table.separator);
        const std::string_view plain = trim_cell(*line);
        const bool rule = plain.find_first_not_of("-|: `") == std::string_view::npos;
        if (cells.empty() || rule || plain == "#" || plain.starts_with("# ") || *line == header) continue;
        table.lines.push_back({static_cast<std::size_t>(line - lines.begin()) + 1, std::move(cells)});
    }
    return table;
}

// Seconds of "90", "1.5h", "1:30" or "1:30:00".
std::optional<double> stock_offset(std::string_view text, double unit_s, char decimal) {
    if (is_time_of_day(text) || (text.size() > 3 && text[3] == ':')) {
        double seconds = 0.0;
        for (double unit = 3600.0; !text.empty(); unit /= 60.0) {
            const auto part = parse_cell_number(take_run(text, "0123456789.,"), decimal);
            if (!part || unit < 1.0 || (unit < 3600.0 && *part >= 60.0) || take_run(text, ":").size() > 1)
                return std::nullopt;
            seconds += *part * unit;
        }
        return seconds;
    }
    const std::size_t letters = text.find_last_not_of("abcdefghijklmnopqrstuvwxyz") + 1;
    const auto unit = stock_unit_s(text.substr(letters));
    const auto number = parse_cell_number(unit ? trim_cell(text.substr(0, letters)) : text, decimal);
    if (!number) return std::nullopt;
    if (const auto date = parse_compact_date(*number)) return date;
    return *number * (*number >= first_unix_time_ms ? 0.001 : unit.value_or(unit_s));
}

Result<StockFile> stock_of_table(const StockTable& table, char decimal, bool day_first) {
    StockFile file;
    for (const auto& [number, cells] : table.lines) {
        if (cells.size() > table.width || cells.size() <= std::max(table.time, table.count))
            return stock_error(number,
                               "expected a time and a count, such as 3600,4; with more columns, add a header "
                               "that names time and replicas");
        auto seconds = stock_offset(cells[table.time], table.unit_s, decimal);
        if (!seconds) seconds = parse_cell_date(cells[table.time], day_first);
        if (!seconds || *seconds < 0.0 || *seconds >= 10.0 * first_unix_time_s)
            return stock_error(
                number, quote_cell(cells[table.time]) +
                            " is not a time; write seconds since the start, 1:30, 90min or 2030-03-01T18:00");
        const auto count = parse_cell_number(cells[table.count], decimal);
        if (!count || *count < 0.0 || *count > stock_most || *count != std::floor(*count))
            return stock_error(number,
                               quote_cell(cells[table.count]) +
                                   " is not a count; write a whole number of replicas from 0 to 1000000");
        const bool dated = *seconds >= first_unix_time_s;
        if (std::exchange(file.dated, dated) != dated && !file.rows.empty())
            return stock_error(number, "dates and times since the start are mixed; use one kind");
        file.rows.push_back({*seconds, std::llround(*count)});
    }
    return file;
}

// Tries each way to read numbers and dates. Those that fit the whole file must agree.
Result<StockFile> agreed_stock(const StockTable& table) {
    Result<StockFile> found = stock_of_table(table, '.', false);
    for (const auto& [decimal, day_first] : {std::pair{'.', true}, {',', false}, {',', true}}) {
        if (found && decimal == table.separator) break;
        Result<StockFile> other = stock_of_table(table, decimal, day_first);
        if (!other) continue;
        if (found && *found != *other) {
            const auto row = std::ranges::mismatch(found->rows, other->rows).in1 - found->rows.begin();
            return stock_error(table.lines.at(static_cast<std::size_t>(row)).number,
                               "can be read in two ways; write dates as 2030-03-01, and numbers without a "
                               "thousands separator");
        }
        found = std::move(other);
    }
    return found;
}

}  // namespace

Result<StockFile> read_stock_file(std::string_view bytes) {
    std::string text{bytes};
    TextNormalizer{}.convert(text, 0);
    if (constexpr std::string_view mark = "\xef\xbb\xbf"; text.starts_with(mark)) text.erase(0, mark.size());
    if (text.find('\0') < text.find('\n'))
        return stock_error(1, "the file is " + std::string{text_with_zeros} + "; save it as UTF-8");
    const StockTable table = stock_table(text);
    if (table.lines.empty())
        return stock_error(1, "the file has no rows; write one time and count on each line, such as 3600,4");
    Result<StockFile> file = agreed_stock(table);
    if (!file) return file;
    std::map<double, std::int64_t> by_time;
    for (std::size_t i = 0; i < file->rows.size(); ++i) {
        const auto& [seconds, replicas] = file->rows[i];
        if (by_time.try_emplace(seconds, replicas).first->second != replicas)
            return stock_error(table.lines[i].number,
                               "an earlier line has another count for this time; use one file for each pool, "
                               "and one count for each time");
    }
    file->rows.clear();
    for (const auto& [seconds, replicas] : by_time) file->rows.push_back({seconds, replicas});
    return file;
}

}  // namespace dynaplan::wire
