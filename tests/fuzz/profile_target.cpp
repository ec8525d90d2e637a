#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "profile/sweep.hpp"
#include "support/npz_bytes.hpp"
#include "wire/profile/npy.hpp"
#include "wire/profile/npz.hpp"
#include "wire/profile/pre_swept.hpp"
#include "wire/profile/profile_columns.hpp"

namespace dynaplan::fuzz {

namespace {

using wire::NamedArray;

// Small bounds, so that a small input reaches them.
constexpr wire::NpzLimits limits{16, 1U << 16U, 1U << 17U};

template <class Number>
std::string written(const NamedArray& array, std::string_view descr, const std::vector<Number>& values) {
    std::string shape = "(";
    for (const std::size_t axis : array.shape) shape += std::to_string(axis) + ", ";
    return test::npy(descr, shape + ")", test::raw(values));
}

std::string array_problem(const NamedArray& array) {
    std::size_t count = 1;
    // With a 0 among them the others may be anything.
    for (const std::size_t axis : array.shape) count = count == 0 || axis == 0 ? 0 : count * axis;
    const std::size_t size = std::visit([](const auto& values) { return values.size(); }, array.values);
    if (size != count)
        return "an array of " + std::to_string(size) + " values in a shape for " + std::to_string(count);
    std::string bytes;
    if (const auto* doubles = std::get_if<std::vector<double>>(&array.values))
        bytes = written(array, "<f8", *doubles);
    if (const auto* whole = std::get_if<std::vector<std::int64_t>>(&array.values))
        bytes = written(array, "<i8", *whole);
    if (bytes.empty()) return "";
    const auto again = wire::read_npy(bytes);
    if (!again) return "what was read is refused: " + again.error().message;
    // By bits, since NaN differs from itself.
    return bytes == (std::holds_alternative<std::vector<double>>(again->values)
                         ? written(*again, "<f8", std::get<std::vector<double>>(again->values))
                         : written(*again, "<i8", std::get<std::vector<std::int64_t>>(again->values)))
               ? ""
               : "what was read reads as something else";
}

std::string columns_problem(const std::vector<NamedArray>& arrays) {
    const std::size_t rows = wire::pre_swept_rows(arrays);
    profile::Findings findings;
    for (const std::size_t row : {std::size_t{0}, rows - 1}) {
        const auto prompts = profile::check(wire::prefill_columns(arrays, row), findings);
        if (prompts && !profile::is_sound(*prompts)) return "a checked prefill sweep does not pass the check";
        const auto loads = profile::check(wire::decode_columns(arrays, row), findings);
        if (loads && !profile::is_sound(*loads)) return "a checked decode sweep does not pass the check";
    }
    for (const auto* lines : {&findings.problems, &findings.notes}) {
        for (const std::string& line : *lines) {
            if (std::string problem = one_line_problem(line); !problem.empty()) return problem;
        }
    }
    return "";
}

std::string arrays_problem(const Result<std::vector<NamedArray>>& arrays) {
    if (!arrays) return one_line_problem(arrays.error().message);
    for (const NamedArray& array : *arrays) {
        if (std::string problem = array_problem(array); !problem.empty()) return problem;
    }
    return columns_problem(*arrays);
}

}  // namespace

std::string try_profile(std::string_view bytes) {
    const auto array = wire::read_npy(bytes);
    if (std::string problem = array ? array_problem(*array) : one_line_problem(array.error().message);
        !problem.empty())
        return "NPY: " + problem;
    if (std::string problem = arrays_problem(wire::read_npz(bytes, limits)); !problem.empty())
        return "NPZ: " + problem;
    if (std::string problem = arrays_problem(wire::read_profile_json(bytes)); !problem.empty())
        return "JSON: " + problem;
    return "";
}

}  // namespace dynaplan::fuzz
