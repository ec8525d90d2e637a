// What a deployment's load, replicas and misses were, in steps of 15 s. Times are Unix seconds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "core/role.hpp"

namespace dynaplan::backtest {

inline constexpr double step_s = 15.0;
inline constexpr std::size_t steps_per_block = 20;
inline constexpr double block_s = step_s * steps_per_block;

// Who sized the fleet. A step that had several gets the last of them in this list.
enum class Control : std::uint8_t { planner, others, operator_order, backlog };

// In replicas. With pools, those of one pool are the unit.
struct RoleLoad {
    double load = 0.0;  // with the requests that were rejected, and without headroom
    double ready = 0.0;
};

// Means over the time in which the load was known.
struct Step {
    double seconds = 0.0;
    Control control = Control::planner;
    std::optional<double> missed{};  // share of the requests
    double gpus = 0.0;
    double cost_per_hour = 0.0;  // without what is paid for anyway
    PerRole<RoleLoad> role{};
};

struct RoleTerms {
    double minimum = 0.0;
    double maximum = 1e9;
    double replica_gpus = 0.0;   // 0 if the deployment does not have this role
    double replica_price = 0.0;  // for an hour, without what is paid for anyway
    double headroom = 0.0;       // the replicas that random arrivals need, over the square root of the load
};

// What any autoscaler of this deployment has to work with.
struct Terms {
    double attainment = 0.99;  // the setting
    double startup_s = 120.0;
    PerRole<RoleTerms> role{};
};

struct Block {
    std::int64_t index = 0;  // blocks since 1970
    double counted_until = 0.0;
    Terms terms{};  // the last ones
    std::array<Step, steps_per_block> steps{};
};
using History = std::map<std::int64_t, Block>;

// RoleTerms::headroom of a role that plans this utilization for this load.
[[nodiscard]] double headroom_of(double load, double utilization);

[[nodiscard]] std::int64_t block_of(double time);

// The mean of both, by their seconds.
[[nodiscard]] Step merged(const Step&, const Step&);

// Adds the part of this time that the history has not counted yet. It must have all existing blocks of that
// time.
void record(History&, double from, double to, const Step&, const Terms&);

}  // namespace dynaplan::backtest
