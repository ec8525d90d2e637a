// An FPM as a JSON object: in trace files, in the step protocol and in the journal's readable form. Same
// keys, order, types and defaults as on the wire (proto/fpm.md). The reader is in
// wire/fpm/fpm_json_dom.hpp (only from .cpp files).
#pragma once

#include <string>

#include "core/fpm.hpp"

namespace dynaplan::wire {

// Appends the object, compact, every field in wire order, numbers in shortest round-trip form. A float is
// always recognisable as one: 0.0, 262144.0, 1e+20. JSON has no NaN and no infinity: they become null, which
// no reader takes for a number; an admitted FPM holds none.
void append_fpm_json(std::string& out, const Fpm& fpm);

// Appends one float in that form.
void append_json_float(std::string& out, double value);

}  // namespace dynaplan::wire
