// A spool that spills to an unlinked file in TMPDIR.
#pragma once

#include "replay/spool.hpp"

namespace dynaplan::app {

// The file is created at the first spill. A failed write prints a warning, once per process.
replay::Spool temporary_spool();

}  // namespace dynaplan::app
