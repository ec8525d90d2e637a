// The replicas and the cost of each pool over time.
#pragma once

#include <optional>
#include <vector>

#include "core/effect.hpp"
#include "report/curve.hpp"

namespace dynaplan::report {

// Of the ready replicas, like the GPU-hours. Empty without a price.
[[nodiscard]] std::optional<double> cost_per_hour(const PoolResult&);

struct PoolCurves {
    Role role{};
    PoolResult latest;
    TimePoint latest_at{};
    Curve ready;
    Curve cost_per_hour;
    double replica_hours = 0.0;
    std::optional<double> cost{};  // empty if it never had a price
};

class PoolCurveTable {
public:
    explicit PoolCurveTable(const CurveSettings& settings) : settings_{settings} {}

    void take(const DiagnosticsReport&, TimePoint at);
    // In the order in which they appeared. A pool that was removed from the configuration stays.
    [[nodiscard]] const std::vector<PoolCurves>& pools() const { return pools_; }

private:
    void take(Role, const PoolResult&, TimePoint at);

    CurveSettings settings_;
    std::vector<PoolCurves> pools_;
};

}  // namespace dynaplan::report
