// The arrays of an NPZ file: a ZIP archive with one NPY array per member, stored or deflated, with or without
// ZIP64 fields (specification, traffic and profiles 2.1). libzip reads the archive from memory.
//
// Sizes are those of the central directory and have bounds, so that neither a small file that unpacks to
// gigabytes nor a header that claims them costs more than the limits say.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "wire/profile/named_array.hpp"

namespace dynaplan::wire {

// A profiling sweep has a few kilobytes.
struct NpzLimits {
    std::uint64_t members = 256;
    std::uint64_t member_bytes = std::uint64_t{4} << 20U;  // unpacked
    std::uint64_t total_bytes = std::uint64_t{16} << 20U;  // of all members, unpacked
};

// In the archive's order, names without `.npy`. One line on the first thing that is wrong, with its member.
Result<std::vector<NamedArray>> read_npz(std::string_view bytes, const NpzLimits& limits = {});

}  // namespace dynaplan::wire
