#include "wire/profile/profile_columns.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include "wire/base/json_at_path.hpp"

namespace dynaplan::wire {

namespace {

using nlohmann::json;

std::optional<std::vector<double>> numbers_of(const NamedArray& array) {
    if (const auto* doubles = std::get_if<std::vector<double>>(&array.values)) return *doubles;
    const auto* integers = std::get_if<std::vector<std::int64_t>>(&array.values);
    if (integers == nullptr) return std::nullopt;
    return std::vector<double>(integers->begin(), integers->end());
}

void fill(ProfileColumn& column, std::span<const NamedArray> arrays, std::size_t row) {
    const NamedArray* array = find_array(arrays, column.name);
    if (array == nullptr) {
        column.problem = "is missing";
        return;
    }
    std::optional<std::vector<double>> values = numbers_of(*array);
    if (!values) {
        column.problem = "must contain only numbers";
    } else if (array->shape.size() > 2) {
        column.problem = "has " + std::to_string(array->shape.size()) + " dimensions, expected at most 2";
    } else if (array->shape.size() < 2) {
        column.values = std::move(*values);
    } else if (row >= array->shape[0]) {
        column.problem = "has no row " + std::to_string(row + 1);
    } else {
        const std::size_t width = array->shape[1];
        const auto first = values->begin() + static_cast<std::ptrdiff_t>(row * width);
        column.values.assign(first, first + static_cast<std::ptrdiff_t>(width));
    }
}

bool is_number_or_null(const json& value) { return value.is_number() || value.is_null(); }

// What is neither a number nor a list of them becomes a text, which no column accepts.
NamedArray array_of(const std::string& name, const json& value) {
    const auto number = [](const json& v) { return v.is_null() ? std::nan("") : v.get<double>(); };
    if (is_number_or_null(value)) return {name, {}, std::vector{number(value)}};
    if (!value.is_array() || !std::all_of(value.begin(), value.end(), is_number_or_null))
        return {name, {}, std::vector<std::string>{value.type_name()}};
    std::vector<double> values;
    values.reserve(value.size());
    for (const json& v : value) values.push_back(number(v));
    return {name, {values.size()}, std::move(values)};
}

// Records where parsing stops. Exceptions would not do: the one for a number that overflows has no position.
struct SyntaxErrorFinder final : json::json_sax_t {
    std::size_t offset = std::string_view::npos;

    bool null() override { return true; }
    bool boolean(bool) override { return true; }
    bool number_integer(number_integer_t) override { return true; }
    bool number_unsigned(number_unsigned_t) override { return true; }
    bool number_float(number_float_t, const string_t&) override { return true; }
    bool string(string_t&) override { return true; }
    bool binary(binary_t&) override { return true; }
    bool start_object(std::size_t) override { return true; }
    bool key(string_t&) override { return true; }
    bool end_object() override { return true; }
    bool start_array(std::size_t) override { return true; }
    bool end_array() override { return true; }
    bool parse_error(std::size_t bytes_read, const std::string&, const json::exception&) override {
        offset = bytes_read - 1;
        return false;
    }
};

std::string syntax_error_of(std::string_view text) {
    SyntaxErrorFinder finder;
    json::sax_parse(text, &finder);
    // The parser treats a NUL byte as the end of the input.
    const std::string_view before = text.substr(0, std::min(finder.offset, text.find('\0')));
    std::string message = "has invalid JSON at line " + std::to_string(std::ranges::count(before, '\n') + 1);
    const std::string_view rest = text.substr(before.size());
    if (rest.starts_with("NaN") || rest.starts_with("Infinity"))
        message += ": NaN and Infinity are not allowed; use null for unknown values";
    if ((rest.starts_with('}') || rest.starts_with(']')) &&
        before.substr(0, before.find_last_not_of(" \t\r\n") + 1).ends_with(','))
        message += ": remove the comma after the last value";
    if (rest.starts_with('/') || rest.starts_with('#')) message += ": JSON has no comments";
    return message;
}

}  // namespace

PrefillColumns prefill_columns(std::span<const NamedArray> arrays, std::size_t row) {
    PrefillColumns columns;
    for (ProfileColumn* column : {&columns.isl, &columns.ttft_ms, &columns.throughput_per_gpu})
        fill(*column, arrays, row);
    return columns;
}

DecodeColumns decode_columns(std::span<const NamedArray> arrays, std::size_t row) {
    DecodeColumns columns;
    for (ProfileColumn* column : {&columns.kv_usage, &columns.context_length, &columns.itl_ms,
                                  &columns.throughput_per_gpu, &columns.max_kv_tokens})
        fill(*column, arrays, row);
    return columns;
}

Result<std::vector<NamedArray>> read_profile_json(std::string_view text) {
    const json root = json_of(text);
    if (root.is_discarded()) return failure(syntax_error_of(text));
    if (!root.is_object()) return failure("must be a JSON object of arrays");
    std::vector<NamedArray> arrays;
    for (const auto& [name, value] : root.items()) arrays.push_back(array_of(name, value));
    return arrays;
}

}  // namespace dynaplan::wire
