// The columns of a profiling sweep, out of the arrays of an NPZ file or of the JSON form (specification,
// traffic and profiles 2.1). A column that is missing or holds no numbers says so in its place; whether the
// numbers make a sweep is for profile/sweep to say.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "core/profile_columns.hpp"
#include "core/result.hpp"
#include "wire/profile/named_array.hpp"

namespace dynaplan::wire {

// Arrays with two axes hold several configurations, one in a row; `row` is the wanted one.
PrefillColumns prefill_columns(std::span<const NamedArray>, std::size_t row = 0);
DecodeColumns decode_columns(std::span<const NamedArray>, std::size_t row = 0);

// `prefill_raw_data.json`, `decode_raw_data.json`: one object of lists and numbers. null reads as NaN.
Result<std::vector<NamedArray>> read_profile_json(std::string_view text);

}  // namespace dynaplan::wire
