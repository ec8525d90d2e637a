#include "estimate/coarse_hour.hpp"

#include <algorithm>
#include <vector>

namespace dynaplan::estimate {

namespace {

double need_at(const ledger::RoleUsage& role, double quantile) {
    double left = quantile * role.seconds_with_need();
    const auto found = std::ranges::find_if(
        role.need, [&left](const ledger::NeedLevel& level) { return (left -= level.seconds) <= 0.0; });
    return found != role.need.end() ? found->replicas : role.need.back().replicas;
}

}  // namespace

void add_coarse_points(const ledger::Hour& hour, const backtest::Terms& limits, std::size_t count,
                       backtest::Series& series) {
    const ledger::Totals& totals = hour.totals;
    if (totals.seconds <= 0.0) return;
    backtest::Series::Point mean{.step = {.seconds = totals.seconds, .gpus = totals.gpu_s / totals.seconds},
                                 .role = {},
                                 .coarse = true};
    double gpus = 0.0;  // of one replica of each role, like the next
    double price = 0.0;
    for (const Role role : all_roles) {
        const ledger::RoleUsage& own = hour.role[role];
        if (own.replica_gpu_s <= 0.0) continue;  // the deployment does not have this role
        mean.step.seconds = std::min(mean.step.seconds, own.seconds_with_need());
        // The need includes the headroom.
        mean.role[role] = {.minimum = limits.role[role].minimum,
                           .maximum = limits.role[role].replica_gpus > 0.0 ? limits.role[role].maximum
                                                                           : backtest::RoleTerms{}.maximum,
                           .replica_gpus = own.replica_gpu_s / totals.seconds,
                           .replica_price = own.replica_cost * ledger::hour_s / totals.seconds};
        gpus += mean.role[role].replica_gpus;
        price += mean.role[role].replica_price;
    }
    // The record does not say when the GPUs were in use, so most of its time must have a need.
    constexpr double least_known_share = 0.9;
    if (mean.step.seconds < least_known_share * totals.seconds || gpus <= 0.0) return;
    // The record does not say how much of its cost was paid for anyway, but its price of a replica leaves
    // that out.
    mean.step.cost_per_hour =
        std::min(totals.cost * ledger::hour_s / totals.seconds, mean.step.gpus * price / gpus);
    mean.step.seconds /= static_cast<double>(count);

    // From the highest need down. The real fleet is taken to have been short there.
    std::vector<backtest::Series::Point> points(count);
    PerRole<double> shortfall{hour.role.prefill.shortfall, hour.role.decode.shortfall};
    for (std::size_t rank = 0; rank < count; ++rank) {
        const std::size_t middle = count / 2;
        backtest::Series::Point& point = points[rank % 2 == 0 ? middle + rank / 2 : middle - 1 - rank / 2] =
            mean;
        for (const Role role : all_roles) {
            if (mean.role[role].replica_gpus <= 0.0) continue;
            const double need = need_at(hour.role[role],
                                        1.0 - (static_cast<double>(rank) + 0.5) / static_cast<double>(count));
            point.step.role[role] = {need, shortfall[role] > 0.0 ? 0.0 : need};
            // At least the replicas that it had on average were ready.
            shortfall[role] -= std::max(need - mean.step.gpus / gpus, 1.0) * mean.step.seconds;
        }
    }
    series.points.insert(series.points.end(), points.begin(), points.end());
}

}  // namespace dynaplan::estimate
