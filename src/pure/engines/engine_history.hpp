// What the engines of one model did in each step of a period, as a Prometheus server has recorded it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/evidence.hpp"
#include "core/role.hpp"

namespace dynaplan::engines {

// Sums over the engines of a role. Rates are per second.
struct EngineStep {
    double replicas = 0.0;  // that were scraped; without any, the step is unknown
    double starting = 0.0;  // further replicas that held GPUs
    double requests = 0.0;
    double prompt_tokens = 0.0;
    double cached_tokens = 0.0;  // of those
    double decodes = 0.0;        // times that a request got further tokens
    double decoding = 0.0;       // the mean number of requests that wait for their next token
    double prefilling = 0.0;     // the same for the first token, without the queue; only if none decode
    double waiting = 0.0;
    double kv_share = 0.0;
};

struct RoleHistory {
    std::vector<EngineStep> steps{};  // empty if the model does not have this role
    std::optional<double> replica_gpus{};
    std::size_t replica_pods = 1;
    std::size_t replica_ranks = 1;
    // Starts of replicas whose pods are not recorded, and so not in `starting`.
    std::size_t unseen_starts = 0;
};

// The latencies of some consecutive steps.
struct LatencyWindow {
    LatencyHistogram rates{};   // empty if they are unknown; only the shares of its counts mean something
    bool is_per_token = false;  // otherwise each observation is a request
};

struct EngineHistory {
    std::int64_t start = 0;  // Unix seconds
    std::int64_t step_s = 0;
    PerRole<RoleHistory> role{};  // an aggregated engine counts as decode
    std::size_t window_steps = 1;
    std::vector<LatencyWindow> ttft{};
    std::vector<LatencyWindow> itl{};
    std::optional<double> startup_s{};
    std::string replica_label{};
    bool has_copies = false;              // of the same series, which count once
    std::vector<std::string> warnings{};  // each says how the data may mislead
};

}  // namespace dynaplan::engines
