// Numbers and dates as spreadsheets, dashboards and logs write them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace dynaplan::wire {

std::string_view trim_cell(std::string_view text);
// Lower case without spaces or punctuation, so that "Prompt Tokens" equals "prompt_tokens".
std::string fold_name(std::string_view text);
// For messages: in quotes, shortened, and without control characters.
std::string quote_cell(std::string_view text);
// Empty, NaN, null, n/a and similar.
bool is_missing_value(std::string_view text);

// Accepts digits grouped in threes and suffixes such as "1.2 K". `decimal` is '.' or ','. Always finite.
std::optional<double> parse_cell_number(std::string_view text, char decimal);
// Returns Unix seconds. `day_first` applies to dates such as 04/05/2026.
std::optional<double> parse_cell_date(std::string_view text, bool day_first);

}  // namespace dynaplan::wire
