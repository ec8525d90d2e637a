// Numbers and dates as spreadsheets, dashboards and logs write them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dynaplan::wire {

// Removes and returns the leading characters that are among `characters`.
std::string_view take_run(std::string_view& text, std::string_view characters);
std::string_view trim_cell(std::string_view text);
// Lower case without spaces or punctuation, so that "Prompt Tokens" equals "prompt_tokens".
std::string fold_name(std::string_view text);
// For messages: in quotes, shortened, and without control characters.
std::string quote_cell(std::string_view text);
// For messages: without trailing zeros.
std::string significant_digits(double value, int digits = 6);
// Empty, NaN, null, n/a and similar.
bool is_missing_value(std::string_view text);

// Accepts digits grouped in threes and suffixes such as "1.2 K". `decimal` is '.' or ','. Always finite.
std::optional<double> parse_cell_number(std::string_view text, char decimal);
// Returns Unix seconds. `day_first` applies to dates such as 04/05/2026.
std::optional<double> parse_cell_date(std::string_view text, bool day_first);
// The same for dates such as 26/04/21 that start with a two-digit year. Empty for all others.
std::optional<double> parse_short_year_date(std::string_view text);
// Tries each order of day, month and year.
std::optional<double> parse_any_cell_date(std::string_view text);
// Unix seconds of a date from 2010 to 2049 that is written as one number: 20260421 to 20260421080000.
std::optional<double> parse_compact_date(double number);
// Whether the text starts like "8:05" or "08:05".
bool is_time_of_day(std::string_view text);
// Removes a unit such as "req/s" and returns its period in seconds; 0 if there is none.
double strip_rate_unit(std::string_view& text);

}  // namespace dynaplan::wire
