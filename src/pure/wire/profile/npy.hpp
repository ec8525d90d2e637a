// One array in NumPy's NPY format, versions 1.0 and 2.0: magic, a header that is the text of a Python
// dictionary, then the raw values (specification, traffic and profiles 2.1). Little-endian numbers of four
// and eight bytes and fixed-width texts are read, in either order of the axes. Everything else is an error
// that says what it met; a header can claim anything without costing memory.
#pragma once

#include <string_view>

#include "core/result.hpp"
#include "wire/profile/named_array.hpp"

namespace dynaplan::wire {

// The whole member of an NPZ file. The array's name stays empty.
Result<NamedArray> read_npy(std::string_view bytes);

}  // namespace dynaplan::wire
