// How the default policy would have scaled one role of a history.
#pragma once

#include <numeric>
#include <optional>
#include <span>
#include <vector>

#include "estimate/late_curve.hpp"

namespace dynaplan::estimate {

struct RoleModel {
    HistoryLoad load{};
    LateCurve late{};

    // The share of the requests that are late on any fleet, such as very long prompts.
    [[nodiscard]] double incurable() const { return late.at(std::min(1.0, load.carried) / 4.0); }
};

struct AdviceTerms {
    double step_s = 0.0;
    double slo_attainment = 0.0;  // in percent
    double startup_s = 0.0;
    double min_replicas = 1.0;
    double max_replicas = 0.0;
    // A replica is full at this load, as by a batch limit that the history does not show.
    std::optional<double> hidden_limit{};
};

struct AdvisedRole {
    std::vector<double> replicas{};  // ready or starting, at each of the given steps
    double attainment = 1.0;

    [[nodiscard]] double replica_steps() const {
        return std::accumulate(replicas.begin(), replicas.end(), 0.0);
    }
};

// `steps` rise, and others are gaps.
[[nodiscard]] AdvisedRole advise_role(const RoleModel&, std::span<const std::size_t> steps,
                                      const AdviceTerms&);

// The sum of the replicas over the steps, had each request been `factor` times as much work.
[[nodiscard]] double scaled_replicas(const RoleModel&, const AdvisedRole&, std::span<const std::size_t> steps,
                                     double factor, double least, double most);

}  // namespace dynaplan::estimate
