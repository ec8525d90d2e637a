// What a running planner's fleet holds, costs and serves now.
#pragma once

#include <optional>

#include "app/config/config_app.hpp"
#include "runtime/service.hpp"
#include "usage/usage.hpp"

namespace dynaplan::app {

// Replicas count from their order until they are gone, unless they cannot start. Empty while the size of the
// fleet is unknown.
[[nodiscard]] std::optional<usage::Rates> rates_of(const runtime::Service&, const PriceConfig&);

}  // namespace dynaplan::app
