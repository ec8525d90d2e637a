#include "wire/profile/pre_swept.hpp"

#include <algorithm>
#include <cstdint>

#include "core/text.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::size_t gpu_type = 0;
constexpr std::size_t model = 1;
constexpr std::size_t framework = 2;
constexpr std::size_t folder_names = 3;  // the keys before this one choose the folder
constexpr std::size_t first_number = 4;  // the keys from here on are numbers

bool is_name(std::string_view text) {
    const auto allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
               c == '_' || c == '-' || c == '+';
    };
    return !text.empty() && text != "." && text != ".." && std::all_of(text.begin(), text.end(), allowed);
}

// Names become folders, so none may lead out of the tree. A model has an owner before a slash.
bool is_path_of_names(std::string_view text) {
    while (true) {
        const std::size_t slash = text.find('/');
        if (!is_name(text.substr(0, slash))) return false;
        if (slash == std::string_view::npos) return true;
        text.remove_prefix(slash + 1);
    }
}

// "" or what is wrong with the value of a key.
std::string problem_of(std::size_t key, std::string_view value) {
    if (value.empty()) return key < folder_names ? "is missing" : "";
    if (key >= first_number)
        return parse_exact<std::int64_t>(value) ? "" : in_quotes(value) + " is not an integer";
    const bool fine = key == model ? is_path_of_names(value) : is_name(value);
    return fine ? "" : in_quotes(value) + " is not a valid name";
}

// The value of a row as text; nothing without the array or the row.
std::optional<std::string> cell(std::span<const NamedArray> arrays, std::string_view key, std::size_t row) {
    const NamedArray* array = find_array(arrays, key);
    if (array == nullptr || array->shape.empty() || row >= array->shape[0]) return std::nullopt;
    const auto at_row = [&](const auto& values) -> std::optional<std::size_t> {
        const std::size_t width = values.size() / array->shape[0];
        return width == 0 ? std::nullopt : std::optional{row * width};
    };
    if (const auto* texts = std::get_if<std::vector<std::string>>(&array->values)) {
        const auto at = at_row(*texts);
        return at ? std::optional{(*texts)[*at]} : std::nullopt;
    }
    if (const auto* numbers = std::get_if<std::vector<std::int64_t>>(&array->values)) {
        const auto at = at_row(*numbers);
        return at ? std::optional{std::to_string((*numbers)[*at])} : std::nullopt;
    }
    return std::nullopt;
}

}  // namespace

std::string PreSweptChoice::folder() const {
    return wanted[gpu_type] + '/' + wanted[framework] + '/' + wanted[model];
}

std::optional<Result<PreSweptChoice>> parse_pre_swept(std::string_view text) {
    const std::size_t marker = text.find(pre_swept_marker);
    if (marker == std::string_view::npos) return std::nullopt;
    const auto refused = [](const std::string& what) {
        return failure(std::string{pre_swept_marker} + ": " + what);
    };
    PreSweptChoice choice;
    choice.root = text.substr(0, marker);
    text.remove_prefix(marker + pre_swept_marker.size());
    if (!text.empty() && text[0] != ':')
        return refused("is followed by " + in_quotes(text) + " instead of ':gpu_type'");
    std::size_t key = 0;
    for (; !text.empty(); ++key) {
        text.remove_prefix(1);  // the colon
        const std::size_t end = std::min(text.find(':'), text.size());
        if (key == pre_swept_keys.size())
            return refused("has more than " + std::to_string(key) + " fields; the last must be gpu_count");
        choice.wanted[key] = text.substr(0, end);
        text.remove_prefix(end);
    }
    std::string problems;
    for (key = 0; key < pre_swept_keys.size(); ++key) {
        const std::string problem = problem_of(key, choice.wanted[key]);
        if (problem.empty()) continue;
        problems += (problems.empty() ? "" : ", ") + std::string{pre_swept_keys[key]} + ' ' + problem;
    }
    if (!problems.empty())
        return refused(problems + "; the order is gpu_type:model:framework:framework_version:tp...");
    // "08" and "8" are the same number.
    for (key = first_number; key < pre_swept_keys.size(); ++key) {
        if (const auto whole = parse_exact<std::int64_t>(choice.wanted[key]))
            choice.wanted[key] = std::to_string(*whole);
    }
    return choice;
}

std::size_t pre_swept_rows(std::span<const NamedArray> arrays) {
    std::size_t rows = 1;
    for (const NamedArray& array : arrays) {
        // Without a second axis there are no values, however many rows are claimed.
        if (array.shape.size() == 2 && array.shape[1] > 0) rows = std::max(rows, array.shape[0]);
    }
    return rows;
}

std::optional<std::size_t> choose_pre_swept(std::span<const NamedArray> arrays,
                                            const PreSweptChoice& choice) {
    const auto has_all = [&](std::size_t row) {
        for (std::size_t key = 0; key < pre_swept_keys.size(); ++key) {
            if (!choice.wanted[key].empty() && cell(arrays, pre_swept_keys[key], row) != choice.wanted[key])
                return false;
        }
        return true;
    };
    for (std::size_t row = 0; row < pre_swept_rows(arrays); ++row) {
        if (has_all(row)) return row;
    }
    return std::nullopt;
}

std::string name_of_pre_swept(std::span<const NamedArray> arrays, std::size_t row) {
    std::string name{pre_swept_marker};
    for (const std::string_view key : pre_swept_keys) name += ':' + cell(arrays, key, row).value_or("");
    return name;
}

}  // namespace dynaplan::wire
