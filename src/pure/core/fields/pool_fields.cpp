#include "core/fields/pool_fields.hpp"

#include <algorithm>
#include <cmath>

#include "core/algorithm_choice.hpp"
#include "core/fields/config_field_row.hpp"
#include "core/role_name.hpp"

namespace dynaplan {

namespace fields {
DYNAPLAN_NAMES(Role, "prefill", "decode");
}

namespace {

constexpr std::string_view pools_prefix = "pools.";

std::vector<PoolField> pool_rows() {
    using fields::row_of;
    using P = PoolConfig;
    constexpr double most_replicas = 1e6;  // keeps sums far from overflow
    constexpr double highest_price = 1e12;
    return {
        row_of<P, &P::role>("pools[]", "role", {},
                            "Role of the pool's engines. Aggregated engines count as decode."),
        row_of<P, &P::price>(
            "pools[]", "price", {.minimum = 0, .maximum = highest_price, .while_running = true},
            "Price of one replica for an hour, in any currency. Set it for all pools of a role, "
            "or for none: then earlier pools are preferred."),
        row_of<P, &P::min_replicas>(
            "pools[]", "min_replicas",
            {.unit = "replicas", .minimum = 0, .maximum = most_replicas, .while_running = true},
            "Replicas that the pool keeps, whatever they cost."),
        row_of<P, &P::max_replicas>(
            "pools[]", "max_replicas",
            {.unit = "replicas", .minimum = 0, .maximum = most_replicas, .while_running = true},
            "Most replicas of the pool. 0 empties it."),
        row_of<P, &P::gpus>(
            "pools[]", "gpus", {.unit = "GPUs", .minimum = 1, .maximum = most_replicas},
            "GPUs of one replica. Defaults to what the workload requests, or else to the role's count."),
    };
}

bool is_pool_name(std::string_view name) {
    constexpr unsigned char del = 0x7f;
    const auto control = [](unsigned char c) { return c < ' ' || c == del; };
    return !name.empty() && name.size() <= PoolConfig::max_name_bytes && std::ranges::none_of(name, control);
}

void check_pool(const PoolConfig& pool, const PlannerConfig& c, std::vector<Problem>& out) {
    const auto add = [&](std::string_view field, std::string message) {
        out.push_back({pool_setting_name(pool.name, field), std::move(message)});
    };
    if (!has_role(c.mode, pool.role))
        add("role", "is " + std::string{to_string(pool.role)} + ", which mode " +
                        std::string{to_string(c.mode)} + " does not scale; change the role or the mode");
    if (pool.max_replicas && *pool.max_replicas < pool.min_replicas)
        add("max_replicas", "is " + std::to_string(*pool.max_replicas) + ", below min_replicas (" +
                                std::to_string(pool.min_replicas) + "); raise it or lower the minimum");
    const auto priced = [&](const PoolConfig& other) { return other.role == pool.role && other.price; };
    if (!pool.price && std::ranges::any_of(c.pools, priced))
        add("price", "is missing; give every pool of the role a price, or none");
}

// Returns the GPUs of the role's minimum, if the smallest replicas make it up.
double check_role(Role role, const PlannerConfig& c, std::vector<Problem>& out) {
    double least = 0.0;
    double most = 0.0;

    for (const PoolConfig& pool : c.pools) {
        if (pool.role != role) continue;
        least += static_cast<double>(pool.min_replicas);
        most += pool.max_replicas ? static_cast<double>(*pool.max_replicas) : HUGE_VAL;
    }
    const std::string name{to_string(role)};
    if (std::ranges::count(c.pools, role, &PoolConfig::role) == 0) {
        out.push_back({"pools", "has no pool for " + name + "; add one with role: " + name});
        return 0.0;
    }
    const std::string pools = RoleName{c.mode, role}.with("pools");
    const auto minimum = static_cast<double>(c.minimum(role).count());
    if (most < minimum)
        out.push_back({"pools", "the max_replicas of the " + pools + " add up to " + text_of(most) +
                                    ", below the role's minimum; raise one or lower min_endpoint"});
    if (const auto maximum = c.maximum(role); maximum && least > static_cast<double>(maximum->count()))
        out.push_back({"pools", "the min_replicas of the " + pools + " add up to " + text_of(least) +
                                    ", above the role's maximum; lower one or raise max_endpoint"});
    return minimum_gpus_of(c.pools, role, c.minimum(role), c.gpus(role).value_or(Gpus{1}));
}

}  // namespace

std::span<const PoolField> pool_fields() {
    static const std::vector<PoolField> rows = pool_rows();
    return rows;
}

std::optional<PoolSetting> pool_setting(std::string_view name) {
    const std::size_t dot = name.rfind('.');
    if (!name.starts_with(pools_prefix) || dot < pools_prefix.size()) return std::nullopt;
    const auto field = std::ranges::find(pool_fields(), name.substr(dot + 1), &PoolField::name);
    return PoolSetting{name.substr(pools_prefix.size(), dot - pools_prefix.size()),
                       field == pool_fields().end() ? nullptr : &*field};
}

std::string pool_setting_name(std::string_view pool, std::string_view field) {
    return std::string{pools_prefix}.append(pool).append(".").append(field);
}

std::optional<Problem> set_pool_field(PlannerConfig& c, const NamedValue& given, bool while_running) {
    const std::string& name = given.first;
    const PoolSetting setting = pool_setting(name).value_or(PoolSetting{});
    if (setting.field == nullptr)
        return Problem{name, "no such field; a pool has role, price, min_replicas, max_replicas and gpus"};
    auto pool = std::ranges::find(c.pools, setting.pool, &PoolConfig::name);
    if (pool == c.pools.end()) {
        if (while_running) return Problem{name, "no such pool; restart to add one"};
        if (!is_pool_name(setting.pool))
            return Problem{name, "a pool's name must have 1 to 63 bytes and no control characters"};
        if (c.pools.size() >= PoolConfig::max_pools) return Problem{name, "at most 256 pools are allowed"};
        pool = c.pools.insert(pool, {std::string{setting.pool}});
    }
    const Result<FieldValue> value = coerce(*setting.field, given.second);
    if (!value) return Problem{name, value.error().message};
    if (while_running && !setting.field->while_running && setting.field->get(*pool) != *value)
        return Problem{name, "may not change while running: restart with the new value"};
    setting.field->set(*pool, *value);
    return std::nullopt;
}

std::vector<NamedValue> pool_values(const PlannerConfig& c) {
    std::vector<NamedValue> values;
    for (const PoolConfig& pool : c.pools) {
        for (const PoolField& f : pool_fields())
            values.emplace_back(pool_setting_name(pool.name, f.name), f.get(pool));
    }
    return values;
}

std::vector<Problem> find_pool_problems(const PlannerConfig& c) {
    if (c.pools.empty()) return {};
    std::vector<Problem> out = default_policy_problems(c, UnderClassic::invalid,
                                                       [](std::string_view name) { return name == "pools"; });
    for (const PoolConfig& pool : c.pools) check_pool(pool, c, out);
    double gpus = 0.0;
    for (const Role role : roles_in(c.mode)) gpus += check_role(role, c, out);
    if (c.max_gpu_budget >= 0 && gpus > static_cast<double>(c.max_gpu_budget))
        out.push_back({"pools", "the minimums need " + text_of(gpus) + " GPUs, and max_gpu_budget is " +
                                    std::to_string(c.max_gpu_budget) +
                                    "; lower a min_replicas or raise the budget"});
    return out;
}

}  // namespace dynaplan
