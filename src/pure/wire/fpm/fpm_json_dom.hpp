// The FPM reader for code that has parsed a line with simdjson already. Internal to .cpp files: no header may
// include this one.
#pragma once

#include <simdjson.h>

#include "core/fpm.hpp"
#include "wire/fpm/fpm_error.hpp"

namespace dynaplan::wire {

// Missing fields take the FPM defaults, unknown keys are skipped, of a repeated key the last one wins; a
// float for an integer is refused, also 17.0. Then the rules of admit hold (a missing worker_id is an empty
// one).
FpmResult read_fpm_json(simdjson::dom::element element, Fpm& out);

}  // namespace dynaplan::wire
