// The attainment of a role that metrics, the API and reports may show.
#pragma once

#include <optional>

#include "core/effect.hpp"

namespace dynaplan::explain {

struct RoleAttainment {
    AttainmentSource source = AttainmentSource::estimated;
    std::optional<double> value;      // 0..1, from `source`
    std::optional<double> estimated;  // 0..1, from FPMs
};

// Empty under the classic policy. If the source is unknown, the estimate would mislead and is left out too.
[[nodiscard]] inline std::optional<RoleAttainment> attainment_of(const DiagnosticsReport& report, Role role) {
    const std::optional<RoleWhy>& why = report.why.role[role];
    if (!why || !why->stages) return std::nullopt;
    const CapacityResult& c = why->stages->capacity;
    if (c.attainment_source == AttainmentSource::unknown) return RoleAttainment{c.attainment_source, {}, {}};
    const bool measured = c.attainment_source == AttainmentSource::measured;
    return RoleAttainment{c.attainment_source, c.attainment,
                          measured ? c.estimated_attainment : c.attainment};
}

}  // namespace dynaplan::explain
