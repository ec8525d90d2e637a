// What the engines of one model did in each step of a period, as a Prometheus server has recorded it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/role.hpp"

namespace dynaplan::wire {

// Rates are per second, as sums over the engines.
struct EngineStep {
    double replicas = 0.0;  // that were scraped; without any, the step is unknown
    double requests = 0.0;
    double prompt_tokens = 0.0;  // that were not in the prefix cache
    double output_tokens = 0.0;
    double decoding = 0.0;  // the mean number of requests that wait for their next token
    double waiting = 0.0;   // the mean of the engines, like the next
    double kv_share = 0.0;
    std::optional<double> late{};  // the share of the requests that missed a target
};

// In seconds. Each is empty if the engines have no histogram of it.
struct LatencyTarget {
    std::optional<double> target{};
    std::optional<double> delivered{};  // the bound of a bucket that nearly all requests were within
};

struct RoleHistory {
    std::vector<EngineStep> steps{};  // empty if the model does not have this role
    std::optional<double> replica_gpus{};
};

struct EngineHistory {
    std::int64_t start = 0;  // Unix seconds
    std::int64_t step_s = 0;
    PerRole<RoleHistory> role{};  // an aggregated engine counts as decode
    LatencyTarget ttft{};
    LatencyTarget itl{};
    std::optional<double> startup_s{};
    std::vector<std::string> warnings{};
};

}  // namespace dynaplan::wire
