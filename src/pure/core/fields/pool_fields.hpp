// The fields of a pool. Among the planner's settings they have the names pools.NAME.FIELD, and the first
// setting of a name adds that pool to the list.
#pragma once

#include "core/fields/config_field.hpp"

namespace dynaplan {

using PoolField = FieldOf<PoolConfig>;

// Without `name`, which is part of each setting's name.
std::span<const PoolField> pool_fields();

struct PoolSetting {
    std::string_view pool;
    const PoolField* field = nullptr;  // null: pools have no such field
};
// Empty unless the name has the form pools.NAME.FIELD. A pool's name may contain dots.
std::optional<PoolSetting> pool_setting(std::string_view dotted_name);
std::string pool_setting_name(std::string_view pool, std::string_view field);

// The parts of set_fields(), values_of() and find_problems() that concern pools.
std::optional<Problem> set_pool_field(PlannerConfig&, const NamedValue&, bool while_running);
std::vector<NamedValue> pool_values(const PlannerConfig&);
std::vector<Problem> find_pool_problems(const PlannerConfig&);

}  // namespace dynaplan
