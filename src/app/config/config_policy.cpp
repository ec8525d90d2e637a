#include "app/config/config_policy.hpp"

#include "app/config/config_pools.hpp"
#include "app/config/config_table.hpp"

namespace dynaplan::app {
namespace {

bool is_in_use(const Row& row, const AppConfig& config) {
    if (row.list != nullptr) return list_text(*row.list, config) != list_text(*row.list, AppConfig{});
    if (row.planner != nullptr) return row.planner->get(config.planner) != row.planner->get(PlannerConfig{});
    const FieldValue value = row.app->get(config);
    return value != row.app->get(AppConfig{}) && value != FieldValue{false};
}

}  // namespace

std::vector<Problem> policy_problems(const AppConfig& config, UnderClassic kind) {
    return default_policy_problems(
        config.planner, kind, [&config](std::string_view name) { return is_in_use(find_row(name), config); });
}

}  // namespace dynaplan::app
