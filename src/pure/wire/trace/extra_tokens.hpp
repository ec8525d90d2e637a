// Tokens that a trace may count apart from a request's lengths: cached input, and reasoning.
#pragma once

#include <string_view>

#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

// Whether a nested field counts only some of the tokens, as "usage.reasoning.output_tokens" does.
bool is_part_of_length(std::string_view name);

// Finds the columns of these tokens. Appends the names that later JSON records may have, although the first
// one lacks them. A length that an option names is taken as it is.
void find_extra_tokens(RequestLayout& layout);

}  // namespace dynaplan::wire
