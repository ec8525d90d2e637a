// The header of an NPY array: `{'descr': '<f8', 'fortran_order': False, 'shape': (17,), }`. Internal to npy.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::wire {

struct NpyHeader {
    std::string descr;
    bool fortran_order = false;  // the first index runs fastest
    std::vector<std::size_t> shape;
};

// All three keys have to be there, once each, and nothing else.
Result<NpyHeader> parse_npy_header(std::string_view text);

}  // namespace dynaplan::wire
