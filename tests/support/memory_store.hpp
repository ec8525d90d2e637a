// The store in memory, for the tests of adapters, which may not include the layer `decision`.
#pragma once

#include "decision/memory_store.hpp"

namespace dynaplan::port {

using decision::MemoryStore;

}  // namespace dynaplan::port
