// The sentences of an explanation about schedules. Each begins with a space, and is empty without a range.
#pragma once

#include <optional>
#include <string>

#include "core/stages.hpp"

namespace dynaplan::explain {

[[nodiscard]] std::string schedule_sentence(const std::optional<ScheduleResult>&);
[[nodiscard]] std::string schedule_maximum_sentence(const std::optional<ScheduleResult>&);

}  // namespace dynaplan::explain
