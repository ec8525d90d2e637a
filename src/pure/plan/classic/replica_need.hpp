// How many replicas of a role a forecast needs: by what the fleet's own passes taught the regressions, or by
// a profile that was measured before deployment (`throughput_method`; without a word from the configuration
// the profile is used where there is one for each role of the mode).
//
// Source: specification, traffic and profiles 2.4 (interpolation) and 3 (regression). An aggregated engine
// has no formula of the first kind, and always goes by the second.
#pragma once

#include <optional>

#include "core/config.hpp"
#include "core/reading.hpp"
#include "core/result.hpp"
#include "core/traffic.hpp"
#include "plan/classic/role_facts.hpp"
#include "plan/classic/stored_layouts.hpp"
#include "plan/demand/demand_forecast.hpp"
#include "profile/sizing.hpp"

namespace dynaplan::plan {

struct EngineLoad {
    DemandForecast::Window traffic;
    Seconds duration{0.0};  // of the window
    double kv_hit_rate = 0.0;
    std::optional<double> accept_length;  // as measured
};

struct Need {
    double engine_rps = 0.0;           // what one replica carries; 0: nothing is known yet
    std::optional<Replicas> replicas;  // empty also where the answer is no number that a fleet can have
};

class ReplicaNeed {
public:
    explicit ReplicaNeed(const PlannerConfig&);
    void reconfigure(const PlannerConfig& config) { config_ = config; }

    // Profiles, before anything else; fails where the decode sweep cannot be interpolated.
    Result<void> use(const std::optional<profile::PrefillSweep>&, const std::optional<profile::DecodeSweep>&);
    // The traffic of one window: moves the correction factors of the profile.
    void observe(const Reading<Traffic>&, const RoleFacts& decode);

    [[nodiscard]] Need operator()(Role, const EngineLoad&, const RoleFacts&) const;

    [[nodiscard]] bool interpolates() const;
    // Of the profile that is in use.
    [[nodiscard]] PerRole<std::optional<double>> correction() const;

    template <class Archive>
    void archive(Archive& a) {
        a(profile_, Dropped<StoredLengths>{}, Dropped<StoredLengths>{});
    }

private:
    [[nodiscard]] double regressed_rps(Role, const EngineLoad&, const RoleFacts&) const;
    [[nodiscard]] Need interpolated(Role, const EngineLoad&, const RoleFacts&) const;

    PlannerConfig config_;
    profile::Sizing profile_;
};

// ceil(demand / rps), at least the minimum; nothing where that is not a number a fleet can have (Q15).
[[nodiscard]] std::optional<Replicas> replicas_for(double demand_rps, double engine_rps, Replicas minimum);

}  // namespace dynaplan::plan
