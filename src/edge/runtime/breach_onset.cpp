#include "runtime/breach_onset.hpp"

#include <algorithm>
#include <cstddef>

namespace dynaplan::runtime {

namespace {

constexpr std::size_t sampled_engines = 16;
// The two shares are far apart, so that noise rarely leads from one to the other.
constexpr double calm_share = 0.125;
constexpr double onset_share = 0.5;
constexpr Seconds onset_window{1.0};  // bounds the CPU that one onset costs

// Empty if no sampled engine is reporting.
std::optional<double> share_in_breach(const plan::Planner& planner, Role role, TimePoint now) {
    const auto engines = planner.engines().reported(role);
    const std::size_t count = std::min(engines.size(), sampled_engines);
    double heard = 0.0;
    double in_breach = 0.0;
    for (std::size_t i = 0; i < count; ++i) {
        const EngineObservation& engine = engines[i * engines.size() / count];
        if (now - engine.heard_at >= planner.config().policy.engine_silent) continue;
        heard += 1.0;
        if (planner.policy().in_breach(role, engine, now)) in_breach += 1.0;
    }
    return heard > 0.0 ? std::optional{in_breach / heard} : std::nullopt;
}

}  // namespace

bool BreachOnset::observe(const plan::Planner& planner, TimePoint now) {
    if (planner.config().policy.trigger != Trigger::event) return false;
    bool onset = false;
    for (const Role role : all_roles) {
        const std::optional<double> share = share_in_breach(planner, role, now);
        if (!share) continue;
        std::optional<TimePoint>& calm_at = calm_at_[role];
        if (*share <= calm_share) calm_at = now;
        onset = onset || (*share > onset_share && calm_at && now - *calm_at < onset_window);
    }
    return onset;
}

}  // namespace dynaplan::runtime
