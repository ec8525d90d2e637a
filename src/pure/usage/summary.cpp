#include "usage/summary.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::usage {

namespace {

// The fewest replicas that leave no more of the need uncovered than the real fleet did.
std::int64_t smallest_fixed_fleet(const RoleUsage& role) {
    constexpr double rounding = 1.0001;  // levels are stored in single precision
    constexpr double most_replicas = 1e9;
    const auto suffices = [&role](std::int64_t replicas) {
        double shortfall = 0.0;
        for (const NeedLevel& level : role.need)
            shortfall += std::max(0.0, level.replicas - static_cast<double>(replicas)) * level.seconds;
        return shortfall <= rounding * role.shortfall;
    };
    const double peak = std::ranges::max(role.need, {}, &NeedLevel::replicas).replicas;
    std::int64_t low = 0;
    std::int64_t high = std::llround(std::ceil(std::min(peak, most_replicas)));
    while (low < high) {
        const std::int64_t middle = (low + high) / 2;
        if (suffices(middle)) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

RoleUsage role_sum(const Hours& hours, Role role) {
    RoleUsage sum;
    for (const auto& [index, hour] : hours) {
        const RoleUsage& own = hour.role[role];
        sum.shortfall += own.shortfall;
        sum.replica_gpu_s += own.replica_gpu_s;
        sum.replica_cost += own.replica_cost;
        sum.need.insert(sum.need.end(), own.need.begin(), own.need.end());
    }
    return sum;
}

void add_comparison(std::optional<Comparison>& sum, const std::optional<Comparison>& other) {
    const Comparison before = sum.value_or(Comparison{});
    if (other) sum = Comparison{before.used + other->used, before.fixed + other->fixed};
}

}  // namespace

void Summary::add(const Summary& other) {
    totals.add(other.totals);
    priced_tokens += other.priced_tokens;
    add_comparison(gpu_hours, other.gpu_hours);
    add_comparison(cost, other.cost);
}

Summary summarize(const Hours& hours) {
    Summary summary;
    for (const auto& [index, hour] : hours) {
        summary.totals.add(hour.totals);
        if (hour.totals.seconds > 0.0)
            summary.priced_tokens += hour.totals.tokens * hour.totals.priced_s / hour.totals.seconds;
    }
    if (hours.empty()) return summary;
    Comparison gpu_hours{summary.totals.gpu_s / hour_s};
    Comparison cost{summary.totals.cost};
    PerRole<std::optional<std::int64_t>> fixed;
    for (const Role role : all_roles) {
        const RoleUsage sum = role_sum(hours, role);
        if (sum.replica_gpu_s <= 0.0) continue;  // the deployment does not have this role
        if (sum.need.empty()) return summary;
        const std::int64_t replicas = smallest_fixed_fleet(sum);
        fixed[role] = replicas;
        gpu_hours.fixed += static_cast<double>(replicas) * sum.replica_gpu_s / hour_s;
        cost.fixed += static_cast<double>(replicas) * sum.replica_cost;
    }
    summary.fixed_replicas = fixed;
    summary.gpu_hours = gpu_hours;
    if (summary.totals.priced_s > 0.0) summary.cost = cost;
    return summary;
}

}  // namespace dynaplan::usage
