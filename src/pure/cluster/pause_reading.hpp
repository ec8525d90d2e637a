// Tells an operator's edit of the pause annotation from the work of a rollback, a replacement or a sync.
#pragma once

#include <cstdint>

#include "wire/kube/pause_marks.hpp"
#include "wire/kube/pause_stamp.hpp"

namespace dynaplan::cluster {

enum class PauseReading : std::uint8_t {
    ordered,
    probably_ordered,  // doubtful only if it would remove replicas
    doubtful,
    probably_withdrawn,  // from the manifest; doubtful unless the pause keeps a role at 0
    overwritten,         // the remembered order stays
};

// For an annotation whose value differs from the remembered order.
PauseReading read_change(const wire::RememberedPause&, const wire::PauseSighting& now,
                         const wire::PauseWriters&);
// For an object of which nothing is remembered, or whose stamp is newer than what is.
PauseReading read_first_sight(const wire::PauseSighting& now, const wire::PauseWriters&);

}  // namespace dynaplan::cluster
