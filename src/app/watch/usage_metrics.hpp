// The metrics of a deployment's ledger and of its pause.
#pragma once

#include <optional>

#include "app/usage/usage_meter.hpp"
#include "observe/exposition.hpp"
#include "wire/kube/pause.hpp"

namespace dynaplan::app {

void add_usage_metrics(observe::Exposition&, const UsageMeter&);
void add_pause_metrics(observe::Exposition&, bool paused, const std::optional<wire::Pause>&);

}  // namespace dynaplan::app
